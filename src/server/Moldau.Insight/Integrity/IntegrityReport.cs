namespace Moldau.Insight;

/// <summary>Represents the damage that one node knows of, and the progress of its scrubber.</summary>
public sealed record IntegrityReport
{
    /// <summary>Gets or sets the damage that is still there, the most urgent first, and then the latest that has ended.</summary>
    public IReadOnlyList<DamageEntry> Damage { get; set; } = [];

    /// <summary>Gets or sets the number of damaged ranges that are left out to bound the report.</summary>
    public int OmittedRanges { get; set; }

    /// <summary>Gets or sets the current or last pass over each log directory.</summary>
    public IReadOnlyList<DirectoryPass> Passes { get; set; } = [];
}
