namespace Moldau.Storage.Integrity;

/// <summary>Describes damage in a file that is not the segment of a partition, such as an index, a checkpoint or the journal.</summary>
/// <param name="Path">The file.</param>
/// <param name="Problem">What is wrong, in lower case and without a full stop.</param>
/// <param name="IsRepaired">Whether the file is intact again, or no longer needed.</param>
/// <param name="Remedy">What the node has done, or what it or the operator is to do; in the style of <paramref name="Problem"/>.</param>
public sealed record DamagedFile(string Path, string Problem, bool IsRepaired, string Remedy)
{
    /// <summary>Gets whether the damage is a state whose end will be reported. No scrub would find it again, so it is never forgotten.</summary>
    public bool IsTracked { get; init; }

    /// <summary>Gets the partition that is held back, if <see cref="Path"/> is its folder; otherwise null.</summary>
    public string? HeldPartition { get; init; }

    /// <summary>Gets whether <see cref="Path"/> is the key of an object in tiered storage.</summary>
    public bool IsInTier { get; init; }
}
