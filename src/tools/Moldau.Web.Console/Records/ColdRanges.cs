using Moldau.Protocol;

namespace Moldau.Web.Records;

/// <summary>
/// Knows which records of a scan are only in the object store. When that has failed to answer once, the scan does not wait for it again.
/// </summary>
/// <param name="localStarts">The first local offsets of the partitions, as far as they are known.</param>
internal sealed class ColdRanges(Dictionary<TopicPartition, long> localStarts)
{
    private readonly HashSet<TopicPartition> missed = [];

    /// <summary>Gets whether the store has failed to answer.</summary>
    public bool IsStoreSilent => missed.Count > 0;

    /// <summary>Returns the offset from which the records of a partition are on the disk; 0 if that is unknown.</summary>
    public long LocalStartOf(TopicPartition partition) => localStarts.GetValueOrDefault(partition);

    /// <summary>Notes that the records of a partition in the store are not read.</summary>
    public void Miss(TopicPartition partition) => missed.Add(partition);

    /// <summary>Returns whether the store is why a partition is not read.</summary>
    public bool IsMissed(TopicPartition partition) => missed.Contains(partition);
}
