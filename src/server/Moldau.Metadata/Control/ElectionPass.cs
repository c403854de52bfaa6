namespace Moldau.Metadata.Control;

/// <summary>Visits a set of partitions over several ticks and elects leaders, so that each tick stays short.</summary>
internal sealed class ElectionPass
{
    private TopicIdPartition? last;

    /// <summary>Continues the pass, or begins the next one. Returns whether partitions are left for the next tick.</summary>
    /// <param name="partitions">The set. It may change between ticks.</param>
    /// <param name="elect">Returns the record of an election; null if there is none.</param>
    /// <param name="records">The list to which the records are appended.</param>
    internal bool Continue(
        SortedSet<TopicIdPartition> partitions,
        Func<TopicIdPartition, MetadataRecord?> elect,
        List<MetadataRecord> records
    )
    {
        int visited = 0;
        foreach (TopicIdPartition partition in Rest(partitions))
        {
            if (records.Count >= Limits.ElectionsPerTick || visited++ >= Limits.PartitionsPerTick)
                return true;
            if (elect(partition) is { } record)
                records.Add(record);
            last = partition;
        }

        last = null;
        return false;
    }

    /// <summary>Ends the pass.</summary>
    internal void Reset() => last = null;

    private IEnumerable<TopicIdPartition> Rest(SortedSet<TopicIdPartition> partitions)
    {
        if (last is not { } done)
            return partitions;
        return partitions.Count == 0 || partitions.Max.CompareTo(done) <= 0
            ? []
            : partitions.GetViewBetween(done, partitions.Max).Where(partition => partition != done);
    }
}
