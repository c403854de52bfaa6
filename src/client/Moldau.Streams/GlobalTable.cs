using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams;

/// <summary>Represents a table of which each instance has all rows, so that streams can join it by any key. It follows its topic regardless of event time.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class GlobalTable<TKey, TValue>
{
    internal GlobalTable(Graph graph, TypedStore<TKey, TValue> store) => (Graph, Store) = (graph, store);

    internal Graph Graph { get; }

    internal TypedStore<TKey, TValue> Store { get; }

    internal Func<TKey, Row<TValue>> Lookup(TaskContext task)
    {
        IOrderedReader reader = task.Shared(this, () => task.Host.OpenGlobalStore(Store.Definition));
        StateCodec<TKey> keys = Store.NewKeyCodec();
        var values = new StateCodec<TValue>(Store.Values, $"store {Store.Definition.Name}", task.ReadLosses);
        return key =>
        {
            ByteWriter bytes = keys.Write(key);
            try
            {
                return KeyValueLayout.Instance.TryGet(reader, bytes.Span, out StoredValue stored)
                    ? new Row<TValue>(new(values.Read(stored.Value)), -1)
                    : default;
            }
            catch (ProcessingException e)
            {
                // Other applications write these rows, and no cache has them. So only the record that needs the row fails.
                throw new FormatException(
                    $"the row {RecordSize.Show(bytes.Memory)} of the global table '{Store.Definition.Name}' cannot be read: {e.InnerException!.Message}",
                    e.InnerException
                );
            }
        };
    }
}
