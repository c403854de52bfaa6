using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>Serializes records for a topic. While a serializer asks its registry, later records wait, and the task takes no new ones.</summary>
internal sealed class Sink<TKey, TValue>(Node node, BoundSerde<TKey> keys, BoundSerde<TValue> values, bool needsKeys)
{
    private readonly TaskContext task = node.Task;
    private readonly string topic = keys.Place.Topic;
    private readonly int partitions = node.Task.Host.PartitionCount(keys.Place.Topic);
    private readonly ByteWriter buffer = new();
    private readonly Queue<(Message<TKey, TValue> Message, Origin? Origin)> waiting = new();

    public void Receive(Message<TKey, TValue> message)
    {
        if (needsKeys && !message.Key.HasValue)
            node.Report(IncidentKind.NullKeyOrValue);
        else if (waiting.Count == 0 && Prepare(message))
            Write(message);
        else
            waiting.Enqueue((message, task.Capture()));
    }

    /// <summary>Returns whether the serializers are ready; otherwise starts a call.</summary>
    private bool Prepare(Message<TKey, TValue> message)
    {
        Task? pending = SchemaCall.Pending(
            message.Key.HasValue ? keys.Serde.PrepareAsync(message.Key.Value, keys.Place, CancellationToken.None) : default,
            message.Value.HasValue ? values.Serde.PrepareAsync(message.Value.Value, values.Place, CancellationToken.None) : default
        );
        if (pending is null)
            return true;
        task.FullOperators++;
        task.Start(new SchemaCall(node.Name, topic, pending, reads: false, Continue));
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
                if (!isFirst && !Prepare(next.Message))
                    return;
                if (isFirst && refusal is not null)
                    task.Fail(node.Name, refusal);
                else
                    Write(next.Message);
            }
            catch (Exception e) when (task.IsFailureOfOperator(e))
            {
                task.Fail(node.Name, e);
            }

            waiting.Dequeue();
        }
    }

    private void Write(Message<TKey, TValue> message)
    {
        buffer.Reset();
        if (message.Key.HasValue)
            keys.Serde.Serialize(message.Key.Value, buffer, keys.Place);
        int keyBytes = buffer.Length;
        if (message.Value.HasValue)
            values.Serde.Serialize(message.Value.Value, buffer, values.Place);
        try
        {
            task.Produce(
                topic,
                message.Key.HasValue ? keys.PartitionOf(buffer.Span[..keyBytes], partitions) : null,
                message.Key.HasValue ? buffer.Memory[..keyBytes] : NullableBytes.Null,
                message.Value.HasValue ? buffer.Memory[keyBytes..] : NullableBytes.Null,
                message.TimeMs
            );
        }
        catch (RecordTooLargeException e) when (node.Step.Inputs[0].Kind == "regroup")
        {
            throw task.Fatal(node.Name, e, " (a regrouping needs every change, or its groups would stay wrong)");
        }
    }
}
