using System.Buffers.Binary;
using System.Text;
using Moldau.Client.Producing;
using Moldau.Testing;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Tests that instances which catch up give the results that they would have given live, in virtual time.</summary>
public sealed class BacklogTests
{
    [Fact]
    public Task The_topology_of_the_manual_counts_each_order_of_half_an_hour_in_four_partitions() =>
        PlayAsync(partitions: 4, test: async kafka =>
        {
            await kafka.CreateTopicAsync("customers", 4);
            for (int customer = 0; customer < 20; customer++)
                await kafka.ProduceAsync("customers", $"c{customer}", $"r{customer % 3}");
            await WriteAsync(kafka, Enumerable.Range(0, 1800).Select(static i => ("in", $"o{i}", $"c{i % 20}", (double)i)));
            Machine one = new(kafka, "one", static app =>
                app.Stream<string, string>("in")
                    .KeyBy(static customer => customer, "by-customer")
                    .Join(app.Table<string, string>("customers"), static (_, region) => region)
                    .GroupBy(static region => region, "by-region")
                    .Window(Windowing.Tumbling(TimeSpan.FromMinutes(5), TimeSpan.FromSeconds(30)))
                    .Count("orders")
                    .WhenClosed(idle: TimeSpan.FromSeconds(10))
                    .To("out")
            );
            await one.Start().OutputAsync("out", 3 * 6);
            Assert.Equal(
                1800,
                (await kafka.ReadAllAsync("out")).Sum(static final => BinaryPrimitives.ReadInt64BigEndian(final.ValueBytes))
            );
            Assert.Empty(one.Status!.Problems);
        });

    [Fact]
    public Task Orders_in_slow_calls_meet_their_payments() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTopicAsync("payments");
            await WriteAsync(
                kafka,
                Enumerable.Range(0, 300).SelectMany(static i => new[] { ("in", $"o{i}", "x", i), ("payments", $"o{i}", "paid", i + 0.5) })
            );
            Machine one = null!;
            one = new(kafka, "one", app =>
                Calls(app.Stream<string, string>("in"), one, 20)
                    .LeftJoin(
                        app.Stream<string, string>("payments"),
                        Windowing.Within(TimeSpan.FromSeconds(10), TimeSpan.Zero),
                        static (_, payment) => payment ?? "unpaid",
                        "due"
                    )
                    .To("out")
            );
            Assert.Equal(
                Sorted(Enumerable.Range(0, 300).Select(static i => $"o{i}=paid")),
                Sorted(await one.Start().OutputAsync("out", 300))
            );
        });

    [Theory, InlineData(true), InlineData(false)]
    public Task Slow_calls_after_an_aggregate_are_committed_in_parts(bool hasWindows) =>
        CallForEachKeyAsync(hasWindows, keys: 200, ms: 2000);

    [Theory, InlineData(true), InlineData(false), Trait("category", "long")]
    public Task Calls_after_an_aggregate_of_many_keys_are_committed_in_parts(bool hasWindows) =>
        CallForEachKeyAsync(hasWindows, keys: 4000, ms: 100);

    // All calls together take longer than the poll interval and the timeout of a transaction.
    private static Task CallForEachKeyAsync(bool hasWindows, int keys, int ms) =>
        PlayAsync(async kafka =>
        {
            await WriteAsync(kafka, Keys(keys).Select(static key => ("in", key, "x", 0.0)).Append(("in", "last", "x", 60)));
            int calls = 0;
            Machine one = null!;
            one = new(kafka, "one", app =>
            {
                GroupedStream<string, string> grouped = app.Stream<string, string>("in").GroupByKey();
                RecordStream<string, long> counts = hasWindows
                    ? grouped
                        .Window(Windowing.Tumbling(TimeSpan.FromMinutes(1), TimeSpan.Zero))
                        .Count("n")
                        .WhenClosed()
                        .KeyBy(static (window, _) => window.Key)
                    : grouped.Count("n").ToStream().Where(static (key, _) => key != "last");
                Calls(counts.Select(static count => $"{count}").Peek((_, _) => calls++), one, ms, parallel: 1).To("out");
            });
            Assert.InRange((await one.Start().OutputAsync("out", 1)).Length, 1, 100);
            await kafka.WaitAsync(400);
            Assert.Equal(CountsOf(Keys(keys), 1), Sorted(await one.OutputAsync("out", keys)));
            Assert.Equal(keys, calls);
        });

    private static RecordStream<string, string> Calls(RecordStream<string, string> stream, Machine machine, int ms, int parallel = 32) =>
        stream.SelectAsync(
            async (value, stop) =>
            {
                await Task.Delay(TimeSpan.FromMilliseconds(ms), machine.Service.Time, stop);
                return value;
            },
            parallel
        );

    // The seconds count from a full hour in the past.
    private static async Task WriteAsync(
        SimulatedKafka kafka,
        IEnumerable<(string Topic, string Key, string Value, double Seconds)> records
    )
    {
        var start = DateTimeOffset.FromUnixTimeSeconds(((kafka.Time.GetUtcNow().ToUnixTimeSeconds() / 3600) - 1) * 3600);
        await using var producer = new Producer(kafka.Client);
        foreach ((string topic, string key, string value, double seconds) in records)
            await producer.EnqueueAsync(
                new ProducerRecord(topic, Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value))
                {
                    Timestamp = start.AddSeconds(seconds),
                }
            );
        await producer.FlushAsync();
    }
}
