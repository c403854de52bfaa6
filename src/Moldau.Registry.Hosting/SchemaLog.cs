using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Registry.Hosting;

/// <summary>Reads the topic in which a schema registry keeps everything, and follows it. Not thread-safe.</summary>
/// <param name="client">The client.</param>
/// <param name="timeout">How long to wait for the next record.</param>
/// <param name="options">The configuration of the registry.</param>
/// <param name="ignored">Called for each damaged record.</param>
/// <param name="bytesMax">How much to read.</param>
internal sealed class SchemaLog(
    KafkaClient client,
    TimeSpan timeout,
    RegistryOptions options,
    Action<string> ignored,
    long bytesMax = long.MaxValue
)
{
    public const string Topic = "_schemas";

    private static readonly TopicPartition Partition = new(Topic, 0);
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(200);

    private Consumer? consumer;
    private Uuid id;
    private long position;
    private long bytes;

    /// <summary>Gets the registry with everything that was read.</summary>
    public SchemaRegistry Registry { get; private set; } = new(options);

    /// <summary>Reads what was written since the last call.</summary>
    /// <param name="cancellation">Stops reading.</param>
    /// <param name="written">The offset after a committed record, for which to wait.</param>
    /// <exception cref="KafkaException">The topic cannot be read.</exception>
    public async Task CatchUpAsync(CancellationToken cancellation, long written = 0)
    {
        Uuid found = await FindAsync(cancellation);
        long end = Math.Max(await EndAsync(cancellation), written);
        // The topic was deleted and created again. Brokers before Kafka 2.8 have no ids.
        if (found != id || position > end)
        {
            await CloseAsync();
            (Registry, id, position, bytes) = (new SchemaRegistry(options), found, 0, 0);
        }

        long begun = client.Scheduler.Time.GetTimestamp();
        while (position < end)
        {
            if (client.Scheduler.Time.GetElapsedTime(begun) > timeout)
                throw new KafkaTimeoutException($"the topic '{Topic}' could not be read within {timeout.TotalSeconds:0} s");
            if (bytes > bytesMax)
                throw new KafkaException(ErrorCode.PolicyViolation, $"the topic '{Topic}' has more than {bytesMax >> 20} MiB");
            consumer ??= Open();
            foreach (ConsumedRecord record in await consumer.PollAsync(PollTimeout, cancellation))
            {
                if (Registry.Replay(new RegistryRecord(record.Key.ToArray() ?? [], record.Value.ToArray())) is { } problem)
                    ignored($"{Partition} at offset {record.Offset}: {problem}");
                bytes += record.Value.Length;
                begun = client.Scheduler.Time.GetTimestamp();
            }

            // It also moves over the markers of transactions.
            position = consumer.Position(Partition) ?? position;
        }
    }

    /// <summary>Closes the consumer. The next record that is read opens another one.</summary>
    public async Task CloseAsync()
    {
        if (consumer is { } open)
            await open.DisposeAsync();
        consumer = null;
    }

    // The look-up of its end would wait for a topic that does not exist.
    private async Task<Uuid> FindAsync(CancellationToken cancellation)
    {
        TopicMetadata topic = (await client.Admin.Topics.DescribeAsync([Topic], cancellation))[0];
        return topic.Error switch
        {
            ErrorCode.None => topic.Id,
            ErrorCode.UnknownTopicOrPartition => throw new KafkaException(
                topic.Error,
                $"the cluster has no schemas: there is no topic '{Topic}'"
            ),
            _ => throw new KafkaException(
                topic.Error,
                $"the topic '{Topic}' cannot be read: {AccessErrors.Explain(topic.Error, ApiKey.Metadata)}"
            ),
        };
    }

    private async Task<long> EndAsync(CancellationToken cancellation)
    {
        ListedOffset end = (
            await client.Admin.Partitions.ListOffsetsAsync([Partition], OffsetSpec.Latest, IsolationLevel.ReadCommitted, cancellation)
        )[0];
        return end.Error == ErrorCode.None
            ? end.Offset
            : throw new KafkaException(
                end.Error,
                $"the topic '{Topic}' cannot be read: {AccessErrors.Explain(end.Error, ApiKey.ListOffsets)}"
            );
    }

    private Consumer Open()
    {
        var opened = new Consumer(
            client,
            new ConsumerOptions
            {
                AutoCommit = false,
                IsolationLevel = IsolationLevel.ReadCommitted,
                OffsetReset = OffsetReset.Earliest,
                AllowTopicCreation = false,
            }
        );
        opened.Assign([Partition]);
        if (position == 0)
            opened.Seek(Partition, OffsetSpec.Earliest);
        else
            opened.Seek(Partition, position);
        return opened;
    }
}
