using System.Globalization;
using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Compat.Confluent;
using Moldau.Protocol;
using Isolation = Confluent.Kafka.IsolationLevel;

namespace Moldau.Compat.Tiering;

/// <summary>
/// Represents a tiered topic of one partition, and remembers what was written to it. Closed segments leave the disk at once.
/// </summary>
internal sealed class TieredTopic(string bootstrap, CancellationToken token) : IAsyncDisposable
{
    public const string Name = "events";
    public const int MetadataPartitions = 3;

    // A segment has several entries in its indexes, and several chunks.
    private const int SegmentBytes = 16_000,
        RecordBytes = 900,
        RecordsPerSegment = 17;

    private static readonly TopicPartition Partition = new(Name, 0);
    private static readonly OffsetSpec EarliestLocal = new(-4);

    private readonly KafkaClient _client = KafkaClient.Create(
        ClientOptions.For(bootstrap) with
        {
            OperationTimeout = TimeSpan.FromMinutes(3),
        }
    );

    private readonly List<(long Offset, bool IsAborted)> _written = [];

    // Later than every transaction marker, which a look-up by time would find otherwise.
    private readonly long _firstTimeMs = DateTimeOffset.UtcNow.AddMinutes(30).ToUnixTimeMilliseconds();

    public async Task CreateAsync(int replica)
    {
        var topic = new NewTopic(Name)
        {
            Assignment =
            [
                [replica],
            ],
            Configs = new Dictionary<string, string>
            {
                ["remote.storage.enable"] = "true",
                ["local.retention.bytes"] = "1",
                ["internal.segment.bytes"] = $"{SegmentBytes}",
            },
        };
        await UntilAsync("the topic is created", async () =>
            await _client.Admin.Topics.CreateAsync([topic], cancellation: token) is [{ Error: ErrorCode.None }]
        );
    }

    /// <summary>
    /// Writes several segments, with a committed transaction and one that is aborted two segments after its record. Returns when the leader
    /// has only one more record on its disk, of another producer.
    /// </summary>
    public async Task OffloadAsync()
    {
        await using var plain = new Producer(_client);
        await using var transactional = new Producer(_client, new ProducerOptions { TransactionalId = $"from-{_written.Count}" });
        foreach (bool isAborted in (bool[])[true, false])
        {
            await using Transaction transaction = await transactional.BeginTransactionAsync(cancellation: token);
            _written.Add(((await transaction.ProduceAsync(Next(RecordBytes), token)).Offset, isAborted));
            for (int i = 0; i < (isAborted ? 2 * RecordsPerSegment : 3); i++)
                _written.Add(((await plain.ProduceAsync(Next(RecordBytes), token)).Offset, false));
            await (isAborted ? transaction.AbortAsync() : transaction.CommitAsync(token));
            await UntilAsync("the marker is written", async () =>
                await OffsetAsync(OffsetSpec.Latest, IsolationLevel.ReadCommitted) > _written[^1].Offset
            );
        }

        // It fills a segment alone.
        await using var another = new Producer(_client);
        long last = (await another.ProduceAsync(Next(SegmentBytes - 100), token)).Offset;
        _written.Add((last, false));
        await UntilAsync($"the disk begins at {last}", async () => await OffsetAsync(EarliestLocal) == last);
    }

    /// <summary>
    /// Checks that the leader serves all records, of which its disk has only the last: with and without aborted ones, and by time.
    /// </summary>
    public async Task AssertServedAsync()
    {
        Assert.Equal(_written[^1].Offset, await OffsetAsync(EarliestLocal));
        foreach (Isolation isolation in (Isolation[])[Isolation.ReadUncommitted, Isolation.ReadCommitted])
        {
            Assert.Equal(
                _written
                    .Index()
                    .Where(each => !each.Item.IsAborted || isolation == Isolation.ReadUncommitted)
                    .Select(static each => $"{each.Index} at {each.Item.Offset}"),
                new ConfluentClient(bootstrap)
                    .ReadAll(Name, isolation: isolation)
                    .Select(static each => $"{Encoding.UTF8.GetString(each.Message.Value).TrimEnd()} at {each.Offset.Value}")
            );
        }

        for (int number = 0; number < _written.Count; number += 7)
            Assert.Equal(_written[number].Offset, await OffsetAsync(new OffsetSpec(TimeMsOf(number) - 1)));
    }

    /// <summary>Returns the producers that the leader knows.</summary>
    public async Task<string[]> ProducersAsync() =>
        [
            .. (await _client.Admin.Partitions.DescribeProducersAsync(Partition, token))
                .OrderBy(static each => each.ProducerId)
                .Select(static each => $"{each.ProducerId}, epoch {each.Epoch}, sequence {each.LastSequence}"),
        ];

    /// <summary>Moves the partition, and waits until the first of the replicas leads it with all in sync.</summary>
    public Task MoveAsync(params int[] replicas) => MoveAsync([Partition], replicas);

    /// <summary>Does the same with all partitions of <c>__remote_log_metadata</c>.</summary>
    public Task MoveMetadataAsync(params int[] replicas) =>
        MoveAsync(
            [.. Enumerable.Range(0, MetadataPartitions).Select(static i => new TopicPartition("__remote_log_metadata", i))],
            replicas
        );

    public Task RetainAsync(long bytes) =>
        _client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Topic, Name),
            [new ConfigChange("retention.bytes", ConfigOperation.Set, bytes.ToString(CultureInfo.InvariantCulture))],
            cancellation: token
        );

    /// <summary>Returns the answer to ListOffsets; null after an error.</summary>
    public async Task<long?> OffsetAsync(OffsetSpec spec, IsolationLevel isolation = IsolationLevel.ReadUncommitted) =>
        await _client.Admin.Partitions.ListOffsetsAsync([Partition], spec, isolation, token) is [{ Error: ErrorCode.None } found]
            ? found.Offset
            : null;

    public async Task UntilAsync(string what, Func<Task<bool>> condition) =>
        Assert.True(
            await Client.EventuallyAsync(condition, static holds => holds, token, TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(250)),
            $"waited in vain until {what}"
        );

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    private long TimeMsOf(int number) => _firstTimeMs + (10 * number);

    private ProducerRecord Next(int bytes) =>
        new(Name, Encoding.UTF8.GetBytes($"{_written.Count}".PadRight(bytes)))
        {
            Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(TimeMsOf(_written.Count)),
        };

    private Task MoveAsync(TopicPartition[] partitions, int[] replicas) =>
        UntilAsync($"{partitions[0].Topic} is on {string.Join(',', replicas)}", async () =>
        {
            await _client.Admin.Replicas.ReassignAsync(
                partitions.ToDictionary(static each => each, IReadOnlyList<int>? (_) => replicas),
                cancellation: token
            );
            await _client.Admin.Replicas.ElectLeadersAsync(ElectionType.Preferred, partitions, token);
            return await _client.Admin.Topics.DescribeAsync([partitions[0].Topic], token) is [{ Partitions: { Count: > 0 } now }]
                && now.All(each => each.LeaderId == replicas[0] && each.Isr.Order().SequenceEqual(replicas.Order()));
        });
}
