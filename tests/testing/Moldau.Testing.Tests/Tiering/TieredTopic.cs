using System.Globalization;
using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Simulation;

namespace Moldau.Testing.Tests.Tiering;

/// <summary>
/// Represents a tiered topic of one partition in a simulated cluster. Its segments have about ten records, and leave the disk at once.
/// </summary>
internal sealed class TieredTopic(SimulatedKafka kafka)
{
    public const string Name = "events";
    public const long EarliestLocal = -4,
        LatestTiered = -5,
        EarliestPending = -6;

    public static readonly TopicPartition Partition = new(Name, 0);

    private int written;

    public SimulatedKafka Kafka => kafka;

    public SimulatedObjectStore Store => kafka.ObjectStore!;

    /// <summary>Gets the keys of the objects of segments.</summary>
    public string[] Objects => [.. Store.Memory.Keys.Where(static key => key.StartsWith(Name, StringComparison.Ordinal))];

    public static Task RunAsync(
        Func<TieredTopic, Task> test,
        int nodes = 1,
        int[]? replicas = null,
        params (string Key, string Value)[] settings
    )
    {
        Dictionary<string, string> configuration = new()
        {
            ["log.retention.check.interval.ms"] = "1000",
            ["log.initial.task.delay.ms"] = "0",
            ["remote.log.manager.task.interval.ms"] = "1000",
            ["rlmm.config.remote.log.metadata.topic.num.partitions"] = "2",
            ["transaction.state.log.num.partitions"] = "1",
            ["auto.leader.rebalance.enable"] = "false",
        };
        foreach ((string key, string value) in settings)
            configuration[key] = value;
        var options = new SimulatedKafkaOptions
        {
            Nodes = nodes,
            HasStore = true,
            LosesConnections = false,
            Configuration = configuration,
        };
        return SimulatedKafka.RunAsync(
            seed: 1,
            async kafka =>
            {
                var topic = new TieredTopic(kafka);
                await topic.CreateAsync(replicas ?? [1]);
                await test(topic);
            },
            options
        );
    }

    /// <summary>Returns the value of the record with a number: 200 bytes.</summary>
    public static byte[] Value(int number) => Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture).PadRight(200));

    /// <summary>Writes numbered records, a second apart by their timestamps.</summary>
    public async Task WriteAsync(int count)
    {
        await using var producer = new Producer(kafka.Client);
        for (int i = 0; i < count; i++, written++)
            await producer.ProduceAsync(new ProducerRecord(Name, Value(written)) { Timestamp = TimeOf(written) });
    }

    /// <summary>Writes records, and waits until all but the last segment have left the leader's disk.</summary>
    public async Task OffloadAsync(int count)
    {
        await WriteAsync(count);
        long end = await OffsetAsync(OffsetSpec.Latest.TimestampMs);
        await UntilAsync(async () => await OffsetAsync(EarliestLocal) > end - 15);
    }

    public DateTimeOffset TimeOf(int number) => Began.AddSeconds(number);

    /// <summary>Returns the numbers of all records.</summary>
    public async Task<List<int>> ReadAsync(IsolationLevel isolation = IsolationLevel.ReadUncommitted, long? from = null)
    {
        long end = await OffsetAsync(OffsetSpec.Latest.TimestampMs);
        var options = new ConsumerOptions { IsolationLevel = isolation, OffsetReset = OffsetReset.Earliest };
        await using var consumer = new Consumer(kafka.Client, options);
        consumer.Assign([Partition]);
        if (from is { } offset)
            consumer.Seek(Partition, offset);
        List<int> numbers = [];
        await UntilAsync(async () =>
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1)))
                numbers.Add(int.Parse(Encoding.UTF8.GetString(record.Value.Span).Trim(), CultureInfo.InvariantCulture));
            return consumer.Position(Partition) >= end;
        });
        return numbers;
    }

    /// <summary>Returns the answer to ListOffsets; -2 after an error.</summary>
    public async Task<long> OffsetAsync(long timestampMs) =>
        await kafka.Client.Admin.Partitions.ListOffsetsAsync([Partition], new OffsetSpec(timestampMs)) is [{ Error: ErrorCode.None } found]
            ? found.Offset
            : -2;

    public Task SetAsync(params (string Key, string Value)[] settings) =>
        kafka.Client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Topic, Name),
            [.. settings.Select(static each => new ConfigChange(each.Key, ConfigOperation.Set, each.Value))]
        );

    public Task RemoveAsync(params string[] keys) =>
        kafka.Client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Topic, Name),
            [.. keys.Select(static key => new ConfigChange(key, ConfigOperation.Delete, null))]
        );

    /// <summary>Writes one numbered record with a timestamp.</summary>
    public async Task WriteAtAsync(DateTimeOffset time)
    {
        await using var producer = new Producer(kafka.Client);
        await producer.ProduceAsync(new ProducerRecord(Name, Value(written++)) { Timestamp = time });
    }

    /// <summary>Moves the partition, and waits until the first of the replicas leads it with all in sync.</summary>
    public async Task MoveAsync(params int[] replicas)
    {
        await kafka.Client.Admin.Replicas.ReassignAsync(new Dictionary<TopicPartition, IReadOnlyList<int>?> { [Partition] = replicas });
        await UntilAsync(async () =>
        {
            await kafka.Client.Admin.Replicas.ElectLeadersAsync(ElectionType.Preferred, [Partition]);
            return await kafka.Client.Admin.Topics.DescribeAsync([Name]) is [{ Partitions: [var now] }]
                && now.LeaderId == replicas[0]
                && now.Isr.Order().SequenceEqual(replicas.Order());
        });
    }

    public Task UntilAsync(Func<bool> condition) => UntilAsync(() => Task.FromResult(condition()));

    public async Task UntilAsync(Func<Task<bool>> condition)
    {
        for (int attempt = 0; !await condition(); attempt++)
        {
            Assert.True(attempt < 1000, "the condition has not come true");
            await kafka.AdvanceAsync(TimeSpan.FromMilliseconds(attempt < 50 ? 100 : 1000));
        }
    }

    private DateTimeOffset Began { get; } = DateTimeOffset.FromUnixTimeSeconds(kafka.Time.GetUtcNow().AddHours(-1).ToUnixTimeSeconds());

    private async Task CreateAsync(int[] replicas)
    {
        var topic = new NewTopic(Name)
        {
            Assignment = [replicas],
            Configs = new Dictionary<string, string>
            {
                ["remote.storage.enable"] = "true",
                ["local.retention.bytes"] = "1",
                ["internal.segment.bytes"] = "2800",
                ["min.insync.replicas"] = "1",
            },
        };
        Assert.Equal(ErrorCode.None, Assert.Single(await kafka.Client.Admin.Topics.CreateAsync([topic])).Error);
    }
}
