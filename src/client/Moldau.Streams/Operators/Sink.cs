using Moldau.Client.Serialization;
using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Operators;

/// <summary>A topic of a sink.</summary>
/// <param name="Keys">The serializer of its keys.</param>
/// <param name="Values">The serializer of its values.</param>
/// <param name="Partitions">The number of its partitions; null if the producer looks it up, and chooses the partition.</param>
internal sealed record SinkTarget<TKey, TValue>(BoundSerde<TKey> Keys, BoundSerde<TValue> Values, int? Partitions);

/// <summary>Finds the serializers of the topics that the records of a sink choose. Used by one task.</summary>
internal sealed class ChosenTopics<TKey, TValue>(Graph graph, SerdeChoice<TKey> keys, SerdeChoice<TValue> values)
{
    private const int CachedMax = 4096;

    private readonly Dictionary<string, SinkTarget<TKey, TValue>> targets = [];

    /// <exception cref="TopologyException">A sink cannot write to a topic with that name.</exception>
    public SinkTarget<TKey, TValue> Find(string topic)
    {
        if (targets.TryGetValue(topic, out SinkTarget<TKey, TValue>? known))
            return known;
        if (graph.IsInternal(Graph.CheckName(topic, "a topic")))
            throw new TopologyException($"a record cannot choose '{topic}', which is an internal topic of the application");
        if (targets.Count == CachedMax)
            targets.Clear();
        return targets[topic] = new(Bind(keys, new(topic, RecordPart.Key)), Bind(values, new(topic, RecordPart.Value)), null);
    }

    private BoundSerde<T> Bind<T>(SerdeChoice<T> choice, SerializationContext place)
    {
        var bound = new BoundSerde<T>(choice, place, isInternal: false);
        bound.Resolve(graph.Types);
        return bound;
    }
}

/// <summary>Serializes records for topics. While a serializer asks its registry, later records wait, and the task takes no new ones.</summary>
internal sealed class Sink<TKey, TValue>(Node node, bool needsKeys)
{
    private readonly TaskContext task = node.Task;
    private readonly ByteWriter buffer = new();
    private readonly List<RecordHeader> headers = [];
    private readonly Queue<(SinkTarget<TKey, TValue> Target, Message<TKey, TValue> Message, Origin? Origin)> waiting = new();

    // Kept for as long as the target stays, because they are large.
    private SinkTarget<TKey, TValue>? contextsOf;
    private SerializationContext keyContext;
    private SerializationContext valueContext;

    /// <summary>Gets or sets where the next record goes.</summary>
    public SinkTarget<TKey, TValue> Target { get; set; } = null!;

    public void Receive(Message<TKey, TValue> message)
    {
        SinkTarget<TKey, TValue> target = Target;
        if (needsKeys && !message.Key.HasValue)
            node.Report(IncidentKind.NullKeyOrValue);
        else if (waiting.Count == 0 && (!(target.Keys.Prepares || target.Values.Prepares) || Prepare(target, message)))
            Write(target, message);
        else
            waiting.Enqueue((target, message, task.Capture()));
    }

    /// <summary>Returns whether the serializers are ready; otherwise starts a call.</summary>
    private bool Prepare(SinkTarget<TKey, TValue> target, Message<TKey, TValue> message)
    {
        (BoundSerde<TKey> keys, BoundSerde<TValue> values) = (target.Keys, target.Values);
        Task? pending = SchemaCall.Pending(
            message.Key.HasValue ? keys.Serde.PrepareAsync(message.Key.Value, keys.Place, CancellationToken.None) : default,
            message.Value.HasValue ? values.Serde.PrepareAsync(message.Value.Value, values.Place, CancellationToken.None) : default
        );
        if (pending is null)
            return true;
        task.FullOperators++;
        task.Start(new SchemaCall(node.Name, keys.Place.Topic, pending, reads: false, Continue));
        return false;
    }

    private void Continue(Exception? refusal)
    {
        task.FullOperators--;
        for (bool isFirst = true; waiting.TryPeek(out var next); isFirst = false)
        {
            task.Resume(next.Origin);
            try
            {
                if (!isFirst && !Prepare(next.Target, next.Message))
                    return;
                if (isFirst && refusal is not null)
                    task.Fail(node.Name, refusal);
                else
                    Write(next.Target, next.Message);
            }
            catch (Exception e) when (task.IsFailureOfOperator(e))
            {
                task.Fail(node.Name, e);
            }

            waiting.Dequeue();
        }
    }

    private void Write(SinkTarget<TKey, TValue> target, Message<TKey, TValue> message)
    {
        (BoundSerde<TKey> keys, BoundSerde<TValue> values) = (target.Keys, target.Values);
        if (!ReferenceEquals(target, contextsOf))
            (contextsOf, keyContext, valueContext) = (
                target,
                keys.Place with
                {
                    Headers = new(headers),
                },
                values.Place with
                {
                    Headers = new(headers),
                }
            );
        buffer.Reset();
        headers.Clear();
        if (!task.Headers.IsEmpty)
            headers.AddRange(task.Headers.Span);
        if (message.Key.HasValue)
            keys.Serde.Serialize(message.Key.Value, buffer, keyContext);
        int keyBytes = buffer.Length;
        if (message.Value.HasValue)
            values.Serde.Serialize(message.Value.Value, buffer, valueContext);
        try
        {
            task.Produce(
                keyContext.Topic,
                message.Key.HasValue && target.Partitions is { } count ? keys.PartitionOf(buffer.Span[..keyBytes], count) : null,
                message.Key.HasValue ? buffer.Memory[..keyBytes] : NullableBytes.Null,
                message.Value.HasValue ? buffer.Memory[keyBytes..] : NullableBytes.Null,
                message.TimeMs,
                headers.Count == 0 ? [] : headers.ToArray()
            );
        }
        catch (RecordTooLargeException e) when (node.Step.Inputs[0].Kind == "regroup")
        {
            throw task.Fatal(node.Name, e, " (a regrouping needs every change, or its groups would stay wrong)");
        }
    }
}
