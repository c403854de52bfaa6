using Moldau.Client.Producing;
using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Stores;

/// <summary>A store of a task, whose writes also go to its changelog.</summary>
internal sealed class LoggedStore(TaskContext task, StoreDefinition definition)
{
    // The framing of a record, and the two headers that a changelog can add.
    private const int OverheadBytes = 96;

    private readonly IOrderedStore store = task.OpenStore(definition);
    private readonly int bytesMax = task.Host.RecordBytesMax(definition.Topic);
    private long expiredSegment;
    private RecordHeader[]? expiry;

    public IOrderedReader Reader => store;

    /// <summary>Gets the store without its changelog, for entries outside of its layout that no other instance needs.</summary>
    public IOrderedStore Local => store;

    public bool TryGet(ReadOnlySpan<byte> key, out StoredValue value) => definition.Entries.TryGet(store, key, out value);

    /// <summary>Returns the failure of an entry that the changelog does not take; null if it fits.</summary>
    public RecordTooLargeException? Refusal(ReadOnlyMemory<byte> key, int valueBytes) =>
        (long)OverheadBytes + key.Length + valueBytes is var bytes && bytes > bytesMax
            ? RecordSize.TooLarge(definition.Topic, key, bytes, bytesMax)
            : null;

    /// <summary>Writes an entry, or deletes it if the value is null.</summary>
    /// <exception cref="RecordTooLargeException">The changelog does not take it. Nothing has changed.</exception>
    public void Write(ReadOnlyMemory<byte> key, NullableBytes value, long timeMs)
    {
        if (Refusal(key, value.Length) is { } refusal)
            throw refusal;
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
        task.Host.Expire(definition, beforeMs);
        expiry = [new RecordHeader(StoreDefinition.ExpiredHeader, new ByteWriter().Int64(beforeMs).Memory)];
        task.NeedsCommit = true;
    }
}
