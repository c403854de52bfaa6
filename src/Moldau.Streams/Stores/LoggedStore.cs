using Moldau.Client.Producing;
using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Stores;

/// <summary>A store of a task, whose writes also go to its changelog.</summary>
internal sealed class LoggedStore(TaskContext task, StoreDefinition definition)
{
    private readonly IOrderedStore store = task.Host.OpenStore(definition);
    private long expiredSegment;
    private RecordHeader[]? expiry;

    public IOrderedReader Reader => store;

    public bool TryGet(ReadOnlySpan<byte> key, out StoredValue value) => definition.Entries.TryGet(store, key, out value);

    /// <summary>Writes an entry, or deletes it if the value is null.</summary>
    public void Write(ReadOnlyMemory<byte> key, NullableBytes value, long timeMs)
    {
        definition.Entries.Apply(store, key.Span, value, timeMs);
        var record = new ProducerRecord(definition.Topic, key, value)
        {
            Partition = task.Id.Partition,
            Timestamp = EpochTime.ToTime(timeMs),
            Headers = expiry,
        };
        expiry = null;
        task.Host.Send(record, definition);
        task.Counters.ChangelogRecords++;
        task.NeedsCommit = true;
    }

    /// <summary>Allows to drop the windows before a time. They go when their whole segment has expired.</summary>
    public void Expire(long beforeMs)
    {
        var layout = (WindowLayout)definition.Entries;
        if (beforeMs / layout.SegmentMs <= expiredSegment)
            return;
        expiredSegment = beforeMs / layout.SegmentMs;
        layout.Expire(store, beforeMs);
        expiry = [new RecordHeader(StoreDefinition.ExpiredHeader, new ByteWriter().Int64(beforeMs).Memory)];
        task.NeedsCommit = true;
    }
}
