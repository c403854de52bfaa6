using System.Buffers.Binary;
using Moldau.Protocol.Batches;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>
/// Passes the records of several partitions or paths to a processor in the order of their times, so that each timer fires between the right
/// ones. A record waits in the store of the timers until the watermark has reached it, under a tag, its time and a sequence number. Its origin
/// is a second entry.
/// </summary>
internal sealed class TimeOrder<TKey, TValue> : IPausable
{
    private const byte Tag = 0x81;

    private readonly Node node;
    private readonly LoggedStore store;
    private readonly StateCodec<TKey> keys;
    private readonly StateCodec<TValue> values;
    private readonly Action<Message<TKey, TValue>> process;
    private readonly EventClock clock;
    private readonly Mark sequence;
    private readonly ByteWriter key = new();
    private readonly ByteWriter value = new();
    private readonly ByteWriter origin = new();
    private byte[] from = [Tag];

    public TimeOrder(
        Node node,
        LoggedStore store,
        (StateCodec<TKey> Keys, StateCodec<TValue> Values) codecs,
        Action<Message<TKey, TValue>> process
    )
    {
        (this.node, this.store, (keys, values), this.process) = (node, store, codecs, process);
        string name = node.Step.Stores[^1].Name;
        clock = new EventClock(node.Task, name, node.Watermark) { Operator = node.Name };
        sequence = node.Task.Memory.Open(TaskMemory.ShortKey('n', name), 0);
        First();
        node.Hold(() => FirstMs);
    }

    /// <summary>Gets the time of the first record that waits; <see cref="long.MaxValue"/> if none does.</summary>
    public long FirstMs { get; private set; }

    public bool IsPaused => FirstMs <= clock.Value;

    public static bool HasRecords(LoggedStore store) => KeyValueLayout.ReadPage(store.Reader, [Tag], [Tag], 1).Count > 0;

    public void Receive(Message<TKey, TValue> message)
    {
        clock.Observe(message.TimeMs);
        if (message.TimeMs <= clock.Value && message.TimeMs < FirstMs)
        {
            process(message);
            return;
        }

        sequence.Raise(sequence.Value + 1);
        key.Reset().Byte(Tag).Int64(message.TimeMs).Int64(sequence.Value);
        ByteWriter? captured = node.Task.CaptureIfUsed()?.WriteTo(origin.Reset());
        if (captured is not null && store.Refusal(key.Memory, 1 + captured.Length) is { } refusal)
            throw refusal;
        store.Write(
            key.Memory,
            value.Reset().Sized(keys.WriteOrNull(message.Key)).Sized(values.WriteOrNull(message.Value)).Memory,
            message.TimeMs
        );
        if (message.TimeMs < FirstMs)
            (FirstMs, from) = (message.TimeMs, key.Span.ToArray());
        if (captured is not null)
            store.Write(key.Byte(0).Memory, captured.Memory, message.TimeMs);
    }

    public void Resume()
    {
        for (List<StoredEntry> entries = First(); IsPaused && node.Task.TrySpend(); entries = First())
        {
            foreach (StoredEntry entry in entries)
                store.Write(entry.Key, NullableBytes.Null, FirstMs);
            var saved = new ByteReader(entries[0].Stored.Value);
            node.Task.Resume(entries.Count > 1 ? Origin.Read(new ByteReader(entries[1].Stored.Value)) : null);
            try
            {
                process(new Message<TKey, TValue>(keys.ReadOrNull(saved.Sized()), values.ReadOrNull(saved.Sized()), FirstMs));
            }
            catch (Exception e) when (node.Task.IsFailureOfOperator(e))
            {
                node.Task.Fail(node.Name, e);
            }
        }

        node.Task.Resume(null);
    }

    /// <summary>Returns the entries of the first record. The search begins at the last one, and not at the tombstones before it.</summary>
    private List<StoredEntry> First()
    {
        List<StoredEntry> entries = KeyValueLayout.ReadPage(store.Reader, [Tag], from, 2);
        if (entries is [var record, var next] && next.Key.Length == record.Key.Length)
            entries.RemoveAt(1);
        FirstMs = entries.Count == 0 ? long.MaxValue : BinaryPrimitives.ReadInt64BigEndian(entries[0].Key.Span[1..]);
        from = entries.Count == 0 ? from : entries[0].Key.ToArray();
        return entries;
    }
}
