using Moldau.Protocol.Batches;
using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Stores;

/// <summary>
/// Keeps the rows that a table has replaced, for as long as a record that was delayed by a call or a repartition topic may need them. An entry
/// has the key of the row and the time at which it was replaced; its value is a 1 and the row, or a 0 if there was none.
/// </summary>
internal sealed class TableHistory
{
    private const long RetentionMs = 3_600_000;

    private readonly TaskContext task;
    private readonly LoggedStore store;
    private readonly WindowLayout layout;
    private readonly EventClock clock;
    private readonly ByteWriter entry = new();
    private readonly ByteWriter value = new();
    private byte[]? found;

    public TableHistory(TaskContext task, StoreDefinition definition)
    {
        (this.task, store, layout) = (task, new LoggedStore(task, definition), (WindowLayout)definition.Entries);
        clock = new EventClock(task, definition.Name, task.Time.Of(definition));
    }

    public static WindowLayout NewLayout() => new(WindowOrder.ByTime | WindowOrder.ByKey, isSession: false, RetentionMs);

    /// <summary>Gets when the row was replaced that <see cref="TryFind"/> has found last.</summary>
    public long ReplacedAtMs { get; private set; }

    /// <summary>Keeps the stored row of a key, before a change at a time.</summary>
    public void Keep(LoggedStore table, ReadOnlySpan<byte> key, long timeMs)
    {
        clock.Observe(timeMs);
        if (timeMs <= clock.Value || store.TryGet(layout.AppendWindow(entry.Reset().Bytes(key), timeMs, 0).Span, out _))
            return;
        store.Expire(clock.Value);
        bool exists = table.TryGet(key, out StoredValue old);
        store.Write(entry.Memory, exists ? value.Reset().Byte(1).Bytes(old.Value.Span).Memory : value.Reset().Byte(0).Memory, timeMs);
    }

    /// <summary>Finds the row that a key had at the time of the current lookup. Returns false if that is its current one.</summary>
    public bool TryFind(ReadOnlySpan<byte> key, out NullableBytes row)
    {
        found = null;
        (long, long) later = (Math.Max(task.LookupTimeMs, clock.Value) + 1, clock.SeenMs);
        layout.ReadKey(
            store.Reader,
            key,
            later,
            this,
            static (self, _, stored) => (self.found, self.ReplacedAtMs) = (stored.Value.ToArray(), stored.TimeMs),
            entriesMax: 1
        );
        row = found is [1, ..] ? found.AsMemory(1) : NullableBytes.Null;
        return found is not null;
    }

    /// <summary>Returns whether a change of a key is kept from before the current lookup. If the key had no row then, that has deleted it.</summary>
    public bool HasChangedBefore(ReadOnlySpan<byte> key)
    {
        found = null;
        layout.ReadKey(store.Reader, key, (0, task.LookupTimeMs), this, static (self, _, _) => self.found = [], entriesMax: 1);
        return found is not null;
    }
}
