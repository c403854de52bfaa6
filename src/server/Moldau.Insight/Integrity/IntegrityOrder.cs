namespace Moldau.Insight;

/// <summary>Represents what an operator tells one node to do about damage. Exactly one property is set.</summary>
public sealed record IntegrityOrder
{
    /// <summary>Gets or sets the pass of the scrubber to start.</summary>
    public ScrubOrder? Scrub { get; set; }

    /// <summary>Gets or sets the gap to accept.</summary>
    public GapOrder? Gap { get; set; }
}

/// <summary>Starts a pass of the scrubber over all log directories of a node.</summary>
public sealed record ScrubOrder
{
    /// <summary>Gets or sets the rate for each directory; null for the configured one, 0 for no limit.</summary>
    public long? BytesPerSecond { get; set; }

    /// <summary>Gets or sets whether the node first forgets the damaged files that it has not repaired.</summary>
    public bool ForgetsFiles { get; set; }
}

/// <summary>Gives up the damaged records of a replica between two offsets, as far as no intact copy of them is found.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The number of the partition.</param>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last one.</param>
/// <param name="IsForced">Whether to do so also while a place that may have a copy does not answer.</param>
public sealed record GapOrder(string Topic, int Partition = 0, long From = 0, long To = 0, bool IsForced = false)
{
    /// <summary>Gets or sets whether the records are those of a <see cref="HeldBackup"/>, and not damaged ones.</summary>
    public bool IsInBackup { get; set; }
}
