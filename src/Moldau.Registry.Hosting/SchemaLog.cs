using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Registry.Hosting;

/// <summary>
/// Reads the topic in which a schema registry keeps everything. Begins again if it may have missed tombstones. One caller reads at a time;
/// the properties are for any thread.
/// </summary>
/// <param name="client">The client.</param>
/// <param name="timeout">How long to wait for the next record.</param>
/// <param name="options">The configuration of the registry.</param>
/// <param name="logger">The log.</param>
/// <param name="bytesMax">How much to read.</param>
internal sealed class SchemaLog(
    KafkaClient client,
    TimeSpan timeout,
    RegistryOptions options,
    ILogger logger,
    long bytesMax = long.MaxValue
)
{
    public const string Topic = ServiceTopics.Schemas;

    private static readonly TopicPartition Partition = new(Topic, 0);

    // Short, because a poll does not end early for a marker.
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(20),
        // Far less than anybody keeps tombstones, and more than a follower pauses.
        AwayMin = TimeSpan.FromSeconds(3);

    private volatile TopicView? view;
    private volatile WriteReceipt? receipt;
    private Consumer? consumer;
    private OffsetGaps gaps = new();
    private long bytes;

    // Null while the state is incomplete. By both clocks: the monotonic one stops while a machine is suspended.
    private (long Timestamp, DateTimeOffset Date)? currentAt;

    /// <summary>Gets the last view; null until the topic was read to its end once.</summary>
    public TopicView? View => view;

    /// <summary>Gets or sets where records are noted when they are replayed.</summary>
    public WriteReceipt? Receipt
    {
        get => receipt;
        set => receipt = value;
    }

    /// <summary>Gets what turns the records of another kind of registry into those to replay; its result is null for one to skip.</summary>
    public Func<RegistryRecord, RegistryRecord?> Translate { get; init; } = static record => record;

    private TimeProvider Time => client.Scheduler.Time;

    /// <summary>Returns the offset up to which a consumer can read.</summary>
    /// <exception cref="KafkaException">The topic cannot be read.</exception>
    public static async Task<long> EndAsync(KafkaClient client, IsolationLevel isolation, CancellationToken cancellation)
    {
        ListedOffset end = (await client.Admin.Partitions.ListOffsetsAsync([Partition], OffsetSpec.Latest, isolation, cancellation))[0];
        return end.Error == ErrorCode.None
            ? end.Offset
            : throw new KafkaException(
                end.Error,
                $"the topic '{Topic}' cannot be read: {AccessErrors.Explain(end.Error, ApiKey.ListOffsets)}"
            );
    }

    /// <summary>Reads what was committed since the last call, up to the first open transaction.</summary>
    /// <exception cref="KafkaException">The topic cannot be read.</exception>
    public async Task<TopicView> CatchUpAsync(CancellationToken cancellation)
    {
        Uuid id = await FindAsync(cancellation);
        (long, DateTimeOffset) now = (Time.GetTimestamp(), Time.GetUtcNow());
        long end = await EndAsync(client, IsolationLevel.ReadCommitted, cancellation);
        TopicView? last = view;
        string? doubt = last is null ? null : await FindReplacementAsync(last, id, end, cancellation);
        SchemaRegistry? registry = null;
        if (doubt is null && last is not null && currentAt is not null)
        {
            registry = await ReadAsync(last.Registry, end, cancellation);
            doubt = registry is null ? "offsets are missing, which compaction or an aborted change has left" : null;
        }

        if (doubt is not null)
            logger.TopicReadAgain(doubt);
        if (registry is null)
        {
            registry = await ReadAllAsync(last?.TopicId == id ? last?.Registry : null, end, cancellation);
            // A long reading is no absence: the marker of any change during it would start the next one, without end.
            now = (Time.GetTimestamp(), Time.GetUtcNow());
        }

        currentAt = now;
        return view = new TopicView(registry, id, gaps.Position);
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

    // Returns why the topic is not the one that was read; null if it is.
    private async Task<string?> FindReplacementAsync(TopicView last, Uuid id, long end, CancellationToken cancellation)
    {
        if (last.TopicId != id)
            return "it was deleted and created again";
        // Brokers before Kafka 2.8 have no ids, and an unclean election truncates a log.
        bool isShorter = end < last.Position && await EndAsync(client, IsolationLevel.ReadUncommitted, cancellation) < last.Position;
        return isShorter ? "it has become shorter" : null;
    }

    private async Task<SchemaRegistry> ReadAllAsync(SchemaRegistry? earlier, long end, CancellationToken cancellation)
    {
        (gaps, bytes, currentAt) = (new OffsetGaps(), 0, null);
        await CloseAsync();
        SchemaRegistry empty = new(options);
        if (earlier is not null)
            empty.KeepIdsOf(earlier);
        return (await ReadAsync(empty, end, cancellation))!;
    }

    // Returns a registry with the next records, the same one if there are none, and null if tombstones may be missing.
    private async Task<SchemaRegistry?> ReadAsync(SchemaRegistry known, long end, CancellationToken cancellation)
    {
        // After a failure, the records that were read are lost with the copy.
        (long Timestamp, DateTimeOffset Date)? since = currentAt;
        currentAt = null;
        SchemaRegistry? copy = null;
        for (long progressAt = Time.GetTimestamp(); gaps.Position < end; )
        {
            IReadOnlyList<ConsumedRecord> records = await PollAsync(progressAt, cancellation);
            bool wasAway = since is { } at && (Time.GetElapsedTime(at.Timestamp) > AwayMin || Time.GetUtcNow() - at.Date > AwayMin);
            foreach (ConsumedRecord record in records)
            {
                if (gaps.SkipTo(record.Offset, wasAway) && since is not null)
                    return null;
                Replay(copy ??= known.Copy(), record);
                progressAt = Time.GetTimestamp();
            }

            // It also moves over the markers of transactions.
            if (gaps.SkipTo(consumer!.Position(Partition) ?? gaps.Position, wasAway) && since is not null)
                return null;
        }

        return copy ?? known;
    }

    private async Task<IReadOnlyList<ConsumedRecord>> PollAsync(long progressAt, CancellationToken cancellation)
    {
        if (bytes > bytesMax)
            throw new KafkaException(ErrorCode.PolicyViolation, $"the topic '{Topic}' has more than {bytesMax >> 20} MiB");
        consumer ??= Open();
        IReadOnlyList<ConsumedRecord> records = await consumer.PollAsync(PollTimeout, cancellation);
        // Also with records: after a long pause, the tombstones of those before them may be gone.
        return Time.GetElapsedTime(progressAt) <= timeout
            ? records
            : throw new KafkaTimeoutException($"the topic '{Topic}' could not be read within {timeout.TotalSeconds:0} s");
    }

    private void Replay(SchemaRegistry registry, ConsumedRecord record)
    {
        RegistryRecord? read = Translate(new RegistryRecord(record.Key.ToArray() ?? [], record.Value.ToArray()) { Offset = record.Offset });
        string? problem = read is null ? null : registry.Replay(read.Value);
        if (problem is not null)
            logger.SchemaRecordIgnored($"{Partition} at offset {record.Offset}: {problem}");
        receipt?.Note(record.Offset, problem);
        gaps.Take();
        bytes += record.Value.Length;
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
        if (gaps.Position == 0)
            opened.Seek(Partition, OffsetSpec.Earliest);
        else
            opened.Seek(Partition, gaps.Position);
        return opened;
    }
}
