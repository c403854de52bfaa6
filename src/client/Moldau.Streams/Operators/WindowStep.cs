using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Operators;

/// <summary>An aggregate in windows while the topology is built, with its outputs: updates and final results.</summary>
internal sealed class WindowStep<TKey, TResult>
{
    public WindowStep(Step step, string name, WindowDefinition windows, SerdeChoice<TKey> keys, SerdeChoice<TResult> results)
    {
        Windows = windows;
        Layout = windows.NewLayout();
        Store = step.Graph.Typed(step.Graph.Store(name, Layout, windows.Shape), keys, results);
        Store.Definition.Query = new WindowQuery<TKey, TResult>(Store, windows.SizeMs);
        var windowedKeys = new WrappedChoice<TKey, Windowed<TKey>>(keys, windows.KeySerde)
        {
            Expiry = (static key => key.End.ToUnixTimeMilliseconds(), windows.LagMs + windows.KeepMs + 1),
        };
        (step.HasClock, step.GraceMs) = (true, windows.GraceMs);
        Stored = new(step, Store.Definition, (windowedKeys, results), Store.NewValueCodec, NewKeyWriter);
        Closed = new(step);
        step.SendRows = SendRows;
    }

    public WindowDefinition Windows { get; }

    public WindowLayout Layout { get; }

    public TypedStore<TKey, TResult> Store { get; }

    public StoredTable<Windowed<TKey>, TResult> Stored { get; }

    public Port<Message<Windowed<TKey>, TResult>> Closed { get; }

    public long? IdleMs { get; set; }

    /// <summary>Returns the window of a key of the changelog.</summary>
    public Windowed<TKey> WindowOf(byte[] entry, StateCodec<TKey> keys) =>
        new(
            keys.Read(entry.AsMemory()[..^Layout.TailBytes]),
            EpochTime.ToTime(Layout.StartOf(entry)),
            EpochTime.ToTime(Layout.TimeOf(entry) + Windows.SizeMs)
        );

    private IEnumerable<bool> SendRows(TaskContext task)
    {
        (RowCache<Windowed<TKey>, TResult> rows, StateCodec<TKey> keys) = (Stored.Rows(task), Store.NewKeyCodec());
        foreach (byte[] entry in Layout.ReadTimes(rows.Store.Reader, 0, EpochTime.MaxMs + 1))
        {
            if (!rows.Store.TryGet(entry, out StoredValue row))
                continue;
            task.Resume(task.OriginInStore(Store.Definition.Topic, entry, row.Value.Span, row.TimeMs));
            task.Outlet(Stored.Table.Updates).Send(new(WindowOf(entry, keys), new(rows.Values.Read(row.Value)), default, row.TimeMs));
            yield return true;
        }
    }

    private Func<Windowed<TKey>, ByteWriter> NewKeyWriter()
    {
        StateCodec<TKey> codec = Store.NewKeyCodec();
        return key => Layout.AppendWindow(codec.Write(key.Key), key.Start.ToUnixTimeMilliseconds(), key.End.ToUnixTimeMilliseconds());
    }
}
