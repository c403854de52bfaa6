using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Instances;

/// <summary>Reads committed records of changelogs and global topics into their stores. Used by the <see cref="StateKeeper"/> only.</summary>
internal sealed class ChangelogReader(InstanceContext context) : IAsyncDisposable
{
    private const int RecordsPerPoll = 4096;
    private const int UnsettledMax = 10_000;

    private readonly Consumer consumer = new(context.Client, context.Clients.Reader with { PollRecordsMax = RecordsPerPoll });
    private readonly Dictionary<TopicPartition, (KeptStore Store, int Index)> followed = [];
    private readonly List<KeptStore> unpositioned = [];
    private bool hasChanged;

    /// <summary>Ends the current or next poll. Thread-safe.</summary>
    public void Wake() => consumer.Wake();

    /// <summary>Follows the partitions of a store from its checkpoint on.</summary>
    public void Follow(KeptStore store)
    {
        foreach ((int index, TopicPartition partition) in store.Partitions.Index())
            followed[partition] = (store, index);
        unpositioned.Add(store);
        hasChanged = store.IsFollowed = true;
    }

    public void Unfollow(KeptStore store)
    {
        foreach (TopicPartition partition in store.Partitions)
            followed.Remove(partition);
        unpositioned.Remove(store);
        (store.IsFollowed, store.Ends, store.FirstEnds, hasChanged) = (false, null, null, true);
    }

    /// <summary>
    /// Returns whether a store has all records below an offset. The position also moves over markers, aborted records and the gaps of compaction,
    /// so it reaches the high watermark of any topic once its transactions have ended.
    /// </summary>
    public bool HasReached(KeptStore store, int index, long end)
    {
        long offset = store.Disk.Checkpoint.OffsetOf(index);
        // Beyond the end, the broker has to confirm that the log has grown, and was not cut.
        return offset == end || (offset > end && !hasChanged && consumer.EndOffset(store.Partitions[index]) >= offset);
    }

    /// <summary>Applies the next records. Sets <see cref="KeptStore.Failure"/> of stores that cannot take them.</summary>
    /// <returns>A store whose checkpoint is not in its topic, and which is no longer followed; otherwise null.</returns>
    public async Task<KeptStore?> ReadAsync(TimeSpan timeout, CancellationToken stop)
    {
        ApplyChanges();
        IReadOnlyList<ConsumedRecord> records;
        try
        {
            records = await consumer.PollAsync(timeout, CancellationToken.None);
        }
        catch (OffsetOutOfRangeException e) when (followed.ContainsKey(e.Partition))
        {
            KeptStore store = followed[e.Partition].Store;
            store.IsOutOfRange = true;
            Unfollow(store);
            return store;
        }

        if (context.Topology.GlobalStores.Any(static store => store.RewritesKeys))
            records = await WithOwnKeysAsync(records, stop);
        for (int next = 0; next < records.Count; )
            next = Apply(records, next);
        StreamsTelemetry.Restored.Add(records.Count, context.Tag);
        foreach ((TopicPartition partition, (KeptStore store, int index)) in followed)
        {
            if (store.Failure is null && consumer.Position(partition) is { } position && position != store.Disk.Checkpoint.OffsetOf(index))
                store.Disk.Checkpoint = store.Disk.Checkpoint.With(index, position);
            if (store.Partitions.Length == 1 && consumer.EndOffset(partition) is { } end && end > (store.Ends?[0] ?? -1))
                store.Ends = [end];
            if (store is { Unsettled: >= UnsettledMax, Failure: null } && index == 0 && Array.TrueForAll(store.Partitions, IsAtEnd))
                Settle(store);
        }

        return null;
    }

    public ValueTask DisposeAsync() => consumer.DisposeAsync();

    private static void Settle(KeptStore store)
    {
        using Lock.Scope writing = store.Disk.Gate.EnterScope();
        store.Unsettled = 0;
        store.Description.Settle(store.Disk);
    }

    private async Task<List<ConsumedRecord>> WithOwnKeysAsync(IReadOnlyList<ConsumedRecord> records, CancellationToken stop)
    {
        List<ConsumedRecord> rewritten = new(records.Count);
        try
        {
            foreach (ConsumedRecord record in records)
                rewritten.Add(await followed[record.Partition].Store.Description.WithOwnKeyAsync(record, stop));
            return rewritten;
        }
        catch (KafkaException)
        {
            // The positions become checkpoints, and none of these records is applied.
            foreach (ConsumedRecord first in records.DistinctBy(static record => record.Partition))
                consumer.Seek(first.Partition, first.Offset);
            throw;
        }
    }

    private bool IsAtEnd(TopicPartition partition) => consumer.Position(partition) >= consumer.EndOffset(partition);

    private void ApplyChanges()
    {
        if (!hasChanged)
            return;
        // A partition that is followed again must not keep its former end.
        consumer.Assign(followed.Keys.Except(unpositioned.SelectMany(static store => store.Partitions)).ToList());
        consumer.Assign(followed.Keys);
        foreach (KeptStore store in unpositioned)
        {
            foreach ((int index, TopicPartition partition) in store.Partitions.Index())
            {
                if (store.Disk.Checkpoint.OffsetOf(index) is > 0 and long offset)
                    consumer.Seek(partition, offset);
                else
                    consumer.Seek(partition, OffsetSpec.Earliest);
            }
        }

        unpositioned.Clear();
        hasChanged = false;
    }

    // Applies the records of one partition, and returns the index of the first one of the next.
    private int Apply(IReadOnlyList<ConsumedRecord> records, int next)
    {
        TopicPartition partition = records[next].Partition;
        KeptStore store = followed[partition].Store;
        using Lock.Scope writing = store.Disk.Gate.EnterScope();
        for (; next < records.Count && records[next].Partition == partition; next++, store.Unsettled++)
        {
            try
            {
                if (store.Failure is null)
                    store.Description.Restore(store.Disk, records[next]);
            }
            catch (StoreDamagedException e)
            {
                store.Failure = e.Message;
            }
            catch (InvalidDataException e)
            {
                throw new TopologyException(
                    $"the record at offset {records[next].Offset} of {partition} does not fit the store '{store.Description.Name}': {e.Message}. Give the store another name, or reset the application (StreamsInstance.ResetAsync)"
                );
            }
        }

        return next;
    }
}
