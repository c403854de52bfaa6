using System.Text;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests that equal keys meet and readers find their newest values, or that the application is told.</summary>
public sealed class KeyPlacementTests
{
    private const int Customers = 30;

    [Theory, InlineData(false), InlineData(true)]
    public async Task JSON_keys_with_other_bytes_are_reported_and_meet_after_a_repartition(bool repartitions)
    {
        TopologyDriver driver = Drive(
            app =>
            {
                RecordStream<Customer, string> names = app.Stream<Customer, string>("names");
                app.Stream<string, string>("orders")
                    .KeyBy(static region => new Customer(region), "by-customer")
                    .Join((repartitions ? names.Repartition("names") : names).ToTable("names"), static (_, name) => name)
                    .To("out");
            },
            new() { Partitions = 3 }
        );
        await OrderAsync(driver);
        int misplaced = driver.Warnings.Count(static warning => warning.StartsWith("WrongPartition", StringComparison.Ordinal));
        Assert.Equal(Customers, driver.Application.Topics.Of("out").Count + misplaced);
        Assert.Equal(repartitions, misplaced == 0);
        await driver.RestartAsync();
        Assert.Equal(repartitions, !driver.Application.Tasks.Exists(static task => task.Core.Losses.Any()));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_global_table_finds_JSON_keys_with_other_bytes(bool hasOwnSerializer)
    {
        SerdeSet serdes = ShopJson.Serdes;
        var app = new TopologyBuilder("app", hasOwnSerializer ? serdes.With("names", RecordPart.Key, serdes.Get<Customer>()) : serdes);
        app.Stream<string, string>("orders")
            .Join(app.GlobalTable<Customer, string>("names"), static region => new Customer(region), static (_, name) => name)
            .To("out");
        var driver = new TopologyDriver(app.Build());
        await OrderAsync(driver);
        Assert.Equal(Customers, driver.Application.Topics.Of("out").Count);
    }

    [Fact]
    public async Task A_global_table_keeps_the_newest_record_of_a_key_that_has_moved_to_another_partition()
    {
        TopologyDriver driver = Drive(static app => app.GlobalTable<string, string>("in"), new() { Partitions = 2 });
        await WriteAsync(
            driver,
            ("a", "new", 1, 9),
            ("b", null, 1, 9),
            ("a", "old", 0, 1),
            ("b", "old", 0, 1),
            ("c", "first", 0, 5),
            ("c", "last", 0, 4)
        );
        Assert.Equal(["a new", "c last"], driver.ReadStore<string, string>("in").Select(static row => $"{row.Key} {row.Value}"));
    }

    [Fact]
    public async Task A_global_table_that_has_caught_up_keeps_nothing_of_deleted_keys()
    {
        TopologyDriver driver = Drive(static app => app.GlobalTable<string, string>("in"), new() { Partitions = 2 });
        await WriteAsync(driver, ("a", "gone", 0, 1), ("a", null, 0, 2), ("b", "kept", 1, 3));
        var (description, store) = driver.Application.GlobalStores.Single();

        description.Settle(store);

        using (var entries = store.Scan([0], [0xFF]))
            Assert.True(entries.MoveNext() && !entries.MoveNext());
        Assert.Equal("kept", Assert.Single(driver.ReadStore<string, string>("in")).Value);
    }

    [Theory, InlineData("new"), InlineData(null)]
    public async Task A_table_behind_a_repartition_reports_a_record_that_replaces_a_newer_one(string? newer)
    {
        TopologyDriver driver = Drive(
            static app => app.Stream<string, string>("in").Repartition("r").ToTable("t"),
            new() { Partitions = 2 }
        );
        await WriteAsync(driver, ("a", newer, 1, 9), ("a", "old", 0, 1));
        Assert.StartsWith("ReplacedNewerRow", Assert.Single(driver.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task More_partitions_are_refused_also_if_the_changelog_has_enough_of_them()
    {
        TopologyDriver driver = Drive(
            static app =>
                app.Stream<string, string>("in").GroupByKey().Count("n").ToStream().Merge(app.Stream<string, long>("wide")).To("out"),
            new()
            {
                Partitions = 4,
                TopicPartitions = new Dictionary<string, int> { ["in"] = 2 },
            }
        );
        await driver.SendAsync("in a x");
        driver.Application.Options = new() { Partitions = 4 };
        var refusal = await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync());
        Assert.Contains("had 2 partitions and now has 4", refusal.Message, StringComparison.Ordinal);
    }

    // As Python's json.dumps writes the keys.
    private static async Task OrderAsync(TopologyDriver driver)
    {
        for (int i = 0; i < Customers; i++)
            await driver.WriteAsync(new ProducerRecord("names", Encoding.UTF8.GetBytes($"{{\"Region\": \"r{i}\"}}"), "name"u8.ToArray()));
        await driver.SendAsync([.. Enumerable.Range(0, Customers).Select(static i => $"orders o{i} r{i} 1")]);
    }

    private static async Task WriteAsync(TopologyDriver driver, params (string Key, string? Value, int Partition, int Seconds)[] records)
    {
        foreach ((string key, string? value, int partition, int seconds) in records)
            await driver.WriteAsync(
                new ProducerRecord("in", Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value))
                {
                    Partition = partition,
                    Timestamp = At(seconds),
                }
            );
    }
}
