using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Operators;

/// <summary>A stream with windows, to which aggregates are added.</summary>
internal sealed class WindowedInput<TKey, TValue>(StreamDefinition<TKey, TValue> stream, WindowDefinition windows)
{
    private readonly List<Port<Message<TKey, TValue>>> lateRecords = [];

    public SerdeChoice<TValue> Values => stream.Values;

    public WindowedTable<TKey, TResult> Aggregate<TResult>(string name, Fold<TValue, TResult> fold, SerdeChoice<TResult> results)
    {
        name = stream.Port.Graph.Versions.Apply(name);
        Step step = stream.Port.Graph.Add("aggregate", name, stream.Port.Step);
        var aggregate = new WindowStep<TKey, TResult>(step, name, windows, stream.Keys, results);
        var late = new Port<Message<TKey, TValue>>(step);
        lateRecords.Add(late);
        step.Wire = node =>
        {
            var (running, outlet) = (WindowAggregate<TKey, TValue, TResult>.Create(node, aggregate, fold), node.Outlet(late));
            node.Listen(stream.Port, message => running.Receive(message, outlet));
        };
        return new WindowedTable<TKey, TResult>(aggregate);
    }

    public RecordStream<TKey, TValue> LateRecords() =>
        lateRecords is [var late]
            ? new RecordStream<TKey, TValue>(late, stream.Keys, stream.Values)
            : throw new TopologyException(
                $"LateRecords needs exactly one aggregate of these windows, and they have {lateRecords.Count}: call it right after Count or Aggregate"
            );
}
