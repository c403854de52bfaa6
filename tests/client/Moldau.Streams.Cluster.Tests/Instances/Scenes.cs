using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Testing;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Holds what most tests of instances need: one simulated node, the topics <c>in</c> and <c>out</c>, and a topology that counts.</summary>
internal static class Scenes
{
    public const string Changelog = "app-counts-changelog";

    public const string Checkpoints = "app-moldau-checkpoints-changelog";

    private const string Never = "864000000";

    /// <summary>Options with which the output has every count, so that a gap or a repetition shows.</summary>
    public static readonly StreamsOptions EachUpdate = new() { CombineUpdates = false };

    public static Task PlayAsync(Func<SimulatedKafka, Task> test, int partitions = 1) =>
        SimulatedKafka.RunAsync(
            seed: 1,
            async kafka =>
            {
                await kafka.CreateTopicAsync("in", partitions);
                await kafka.CreateTopicAsync("out");
                await test(kafka);
            },
            new SimulatedKafkaOptions { Nodes = 1, LosesConnections = false }
        );

    public static void Counts(TopologyBuilder app) =>
        app.Stream<string, string>("in").GroupByKey().Count("counts").ToStream().Select(static count => $"{count}").To("out");

    public static void Copies(TopologyBuilder app) => app.Stream<string, string>("in").To("out");

    public static Machine Counter(this SimulatedKafka kafka, string name, StreamsOptions? options = null) =>
        new(kafka, name, Counts) { Options = options ?? EachUpdate };

    /// <summary>Writes a record with each key to <c>in</c>.</summary>
    public static async Task SendAsync(this SimulatedKafka kafka, params IEnumerable<string> keys)
    {
        await using var producer = new Producer(kafka.Client);
        foreach (string key in keys)
            await producer.EnqueueAsync(new ProducerRecord("in", Encoding.UTF8.GetBytes(key), "x"u8.ToArray()));
        await producer.FlushAsync();
    }

    public static string[] Keys(int count) => [.. Enumerable.Range(0, count).Select(static number => $"k{number}")];

    /// <summary>Returns the output of <see cref="Counts"/> for keys that were sent so many times, sorted.</summary>
    public static string[] CountsOf(string[] keys, int times) =>
        Sorted(keys.SelectMany(key => Enumerable.Range(1, times).Select(count => $"{key}={count}")));

    public static string[] Sorted(IEnumerable<string> texts) => [.. texts.Order(StringComparer.Ordinal)];

    public static async Task<long> OffsetAsync(this SimulatedKafka kafka, string topic, OffsetSpec spec) =>
        (await kafka.Client.Admin.Partitions.ListOffsetsAsync([new TopicPartition(topic, 0)], spec)).Single().Offset;

    /// <summary>Creates a compacted topic, which the cleaner leaves alone until <see cref="CompactAsync"/>.</summary>
    public static Task CreateTableAsync(this SimulatedKafka kafka, string topic, int partitions = 1) =>
        kafka.CreateTopicAsync(
            topic,
            partitions,
            new Dictionary<string, string>
            {
                ["cleanup.policy"] = "compact",
                ["min.cleanable.dirty.ratio"] = "0",
                ["delete.retention.ms"] = "1000",
                ["min.compaction.lag.ms"] = Never,
            }
        );

    /// <summary>Has the cleaner remove all replaced rows and tombstones of a topic.</summary>
    /// <param name="kafka">The cluster.</param>
    /// <param name="rolls">For each partition, a record that begins new segments. All have the same key, which is not compacted.</param>
    public static async Task CompactAsync(this SimulatedKafka kafka, params ProducerRecord[] rolls)
    {
        await ConfigureAsync(lag: "0", segment: "1");
        for (int look = 0; !IsCompact(await kafka.ReadAllAsync(rolls[0].Topic)); look++)
        {
            // The cleaner returns to a tombstone only when there is more to clean.
            Assert.InRange(look, 0, 10);
            foreach (ProducerRecord roll in rolls)
                await kafka.ProduceAsync(roll with { Timestamp = roll.Timestamp?.AddMilliseconds(2 * look) });
            await kafka.WaitAsync(16);
        }

        await ConfigureAsync(lag: Never, segment: Never);

        bool IsCompact(IReadOnlyList<TestRecord> records) =>
            records
                .GroupBy(static each => each.Key)
                .All(key => key.Key == Encoding.UTF8.GetString(rolls[0].Key.Span) || key.ToArray() is [{ Value: not null }]);

        async Task ConfigureAsync(string lag, string segment)
        {
            await kafka.Client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Topic, rolls[0].Topic),
                [new("min.compaction.lag.ms", ConfigOperation.Set, lag), new("segment.ms", ConfigOperation.Set, segment)]
            );
            await kafka.WaitAsync(1);
        }
    }

    public static Task WaitAsync(this SimulatedKafka kafka, double seconds) => kafka.AdvanceAsync(TimeSpan.FromSeconds(seconds));

    public static void Mentions(string message, string part) => Assert.Contains(part, message, StringComparison.Ordinal);
}
