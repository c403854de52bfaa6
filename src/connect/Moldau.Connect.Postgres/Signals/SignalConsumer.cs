using System.Text;
using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Connect.Postgres;

/// <summary>Reads the topic of signals. Its position is part of the connector's offset, so each signal takes effect once.</summary>
/// <remarks>Without a stored position it starts at the committed offset of its group, which is where Debezium has stopped.</remarks>
internal sealed class SignalConsumer : IAsyncDisposable
{
    private static readonly TimeSpan PollTime = TimeSpan.FromSeconds(10);

    private readonly SignalTopic topic;
    private readonly TaskParts parts;
    private readonly KafkaClient client;
    private readonly Consumer consumer;
    private readonly CancellationTokenSource closing = new();
    private Task<Received[]>? receiving;
    private string? lastFailure;

    /// <exception cref="ConfigException">A property of the client is invalid.</exception>
    public SignalConsumer(SignalTopic topic, TaskParts parts)
    {
        this.topic = topic;
        this.parts = parts;
        (ClientOptions clientOptions, ConsumerOptions consumerOptions) = OptionsOf(topic);
        client = KafkaClient.Create(clientOptions);
        consumer = new(client, consumerOptions);
    }

    /// <exception cref="ConfigException">A property of the client is invalid.</exception>
    public static (ClientOptions Client, ConsumerOptions Consumer) OptionsOf(SignalTopic topic)
    {
        try
        {
            KafkaProperties properties = new(topic.Client);
            ConsumerOptions options = properties.ApplyTo(new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
            return (properties.ApplyTo(ClientOptions.For(topic.Client["bootstrap.servers"])), options with { AutoCommit = false });
        }
        catch (KafkaPropertyException invalid)
        {
            throw new ConfigException(SignalSettings.ClientPrefix + invalid.Name, invalid.Reason);
        }
        catch (FormatException invalid)
        {
            throw new ConfigException("signal.kafka.bootstrap.servers", invalid.Message);
        }
    }

    /// <summary>Carries out the signals that have arrived. It does not wait for Kafka.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        TableStates states = parts.Watch.States;
        if (receiving is { IsCompleted: true })
        {
            foreach (Received signal in await TakeAsync(receiving))
            {
                if (signal.Key == parts.Settings.Prefix)
                    await parts.Signals.RunRecordAsync(
                        signal.Value,
                        Invariant($"at offset {signal.Offset} of {signal.Partition}"),
                        cancellation
                    );
                states.State = states.State with
                {
                    SignalOffsets = states.State.SignalOffsets.SetItem(signal.Partition, signal.Offset + 1),
                };
            }
            receiving = null;
        }
        receiving ??= ReceiveAsync(states.State);
    }

    public async ValueTask DisposeAsync()
    {
        closing.Cancel();
        // The outcome is the cancellation, or a failure that no longer matters.
        if (receiving is not null)
            _ = (await Task.WhenAny(receiving)).Exception;
        await consumer.DisposeAsync();
        await client.DisposeAsync();
        closing.Dispose();
    }

    private static string NameOf(TopicPartition partition) => Invariant($"{partition.Topic}-{partition.Partition}");

    // The changes of the tables do not depend on this topic, so its failure only shows in the status.
    private async Task<Received[]> TakeAsync(Task<Received[]> completed)
    {
        string? failure = null;
        try
        {
            return await completed;
        }
        catch (KafkaException refusal)
        {
            failure = $"The topic of signals, {topic.Name}, cannot be read: {refusal.Message}";
            return [];
        }
        finally
        {
            if (failure != lastFailure)
                parts.Context.ReportWait(failure);
            lastFailure = failure;
        }
    }

    private async Task<Received[]> ReceiveAsync(CaptureState state)
    {
        TopicMetadata found = (await client.Admin.Topics.DescribeAsync([topic.Name], closing.Token))[0];
        if (found.Error is not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition))
            throw new KafkaException(found.Error, found.Error.KafkaName());
        if (found.Partitions.Count == 0)
            return [];
        if (found.Partitions.Count != consumer.Assignment.Count)
        {
            TopicPartition[] partitions =
            [
                .. Enumerable.Range(0, found.Partitions.Count).Select(index => new TopicPartition(topic.Name, index)),
            ];
            consumer.Assign(partitions);
            foreach (TopicPartition partition in partitions.Where(each => state.SignalOffsets.ContainsKey(NameOf(each))))
                consumer.Seek(partition, state.SignalOffsets[NameOf(partition)]);
        }
        return
        [
            .. from record in await consumer.PollAsync(PollTime, closing.Token)
            select new Received(
                NameOf(record.Partition),
                record.Offset,
                Encoding.UTF8.GetString(record.Key.Span),
                record.Value.Span.ToArray()
            ),
        ];
    }

    private sealed record Received(string Partition, long Offset, string Key, byte[] Value);
}
