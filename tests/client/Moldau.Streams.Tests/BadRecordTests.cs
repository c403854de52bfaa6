using System.Text;
using Moldau.Client.Consuming;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests that a dead letter costs no other record.</summary>
public sealed class BadRecordTests
{
    private static readonly string Huge = new('x', 1 << 20);

    [Fact]
    public async Task A_row_that_cannot_be_mapped_counts_as_missing_in_a_regrouped_sum()
    {
        TopologyDriver driver = Tolerant(static app =>
            app.Table<string, string>("in")
                .Select(static text => long.Parse(text))
                .GroupBy(static _ => "all", "all")
                .Aggregate("sum", 0L, static (sum, value) => sum + value, static (sum, value) => sum - value)
                .ToStream()
                .To("out")
        );
        await driver.SendAsync("in a 10", "in a ten", "in a 500", "in a 30");
        Assert.Equal(["all 10", "all 0", "all 500", "all 30"], await driver.TakeAsync<long>("out"));
        Assert.Equal(["a ten"], await driver.TakeAsync("failed"));
    }

    [Fact]
    public async Task A_row_that_only_the_content_of_its_group_refuses_stops_the_task()
    {
        TopologyDriver driver = RegroupedSum(static sum => sum <= 100);
        await driver.SendAsync("in a 60");
        var failure = await Assert.ThrowsAsync<ProcessingException>(() => driver.SendAsync("in b 70"));
        Assert.Contains("would later be subtracted", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_row_that_the_seed_refuses_is_neither_added_nor_subtracted()
    {
        TopologyDriver driver = RegroupedSum(static sum => sum >= 0);
        await driver.SendAsync("in a 60", "in b -10", "in b 5");
        Assert.Equal(65, driver.ReadStore<string, long>("sum")["all"]);
        Assert.Single(driver.Application.Topics.Of("failed"));
    }

    [Fact]
    public async Task A_bad_partner_costs_only_its_own_pair()
    {
        TopologyDriver driver = Tolerant(static app =>
            app.Stream<string, string>("l")
                .Join(
                    app.Stream<string, string>("r"),
                    Windowing.Within(Seconds(10), TimeSpan.Zero),
                    static (_, right) => $"{int.Parse(right)}",
                    "pairs"
                )
                .To("out")
        );
        await driver.SendAsync("r a 1 1", "r a two 2", "r a 3 3", "l a x 4");
        Assert.Equal(["a 1", "a 3"], await driver.TakeAsync());
        Assert.Single(await driver.TakeAsync("failed"));
    }

    [Fact]
    public async Task A_row_of_a_global_table_that_cannot_be_read_fails_only_the_records_that_need_it()
    {
        TopologyDriver driver = Tolerant(static app =>
            app.Stream<string, string>("in")
                .Join(app.GlobalTable<string, Customer>("customers"), static name => name, static (_, customer) => customer.Region)
                .To("out")
        );
        await driver.SendAsync("customers ada {", """customers bob {"Region":"south"}""", "in 1 ada", "in 2 bob");
        Assert.Equal(["2 south"], await driver.TakeAsync());
        Assert.Contains("the row 'ada' of the global table 'customers'", Header(driver, "message"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_result_that_its_topic_would_refuse_is_a_dead_letter()
    {
        TopologyDriver driver = Tolerant(Repeats);
        await driver.SendAsync("in a huge", "in b x");
        Assert.Equal(["b x"], await driver.TakeAsync());
        Assert.Equal(["a huge"], await driver.TakeAsync("failed"));
    }

    [Fact]
    public async Task Without_dead_letters_a_result_that_is_too_large_is_named_by_key_and_offset()
    {
        var failure = await Assert.ThrowsAsync<ProcessingException>(() => Drive(Repeats).SendAsync("in b x", "in a huge"));
        Assert.Equal(1, failure.Offset);
        Assert.Contains("the key 'a'", failure.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData(0), InlineData(1 << 20)]
    public async Task A_record_that_makes_an_aggregate_too_large_is_taken_back(long cacheBytes)
    {
        TopologyDriver driver = Drive(
            static app =>
                app.DeadLetters("failed")
                    .Stream<string, string>("in")
                    .GroupByKey()
                    .Aggregate("all", "", static (all, text) => all + (text == "huge" ? Huge : text)),
            new() { CacheBytes = cacheBytes, RecordsPerCommit = 10 }
        );
        driver.Stop();
        await driver.SendAsync("in a x", "in a huge", "in a y");
        await driver.RestartAsync();
        Assert.Equal("xy", driver.ReadStore<string, string>("all")["a"]);
        Assert.Equal(["a huge"], await driver.TakeAsync("failed"));
    }

    [Fact]
    public async Task A_dead_letter_that_is_too_large_keeps_its_key_and_offset()
    {
        TopologyDriver driver = Tolerant(static app =>
            app.Stream<string, string>("in").Select(static text => $"{int.Parse(text)}").To("out")
        );
        await driver.SendAsync("in a 1", $"in b {Huge[100..]}", "in c 3");
        Assert.Equal(["a 1", "c 3"], await driver.TakeAsync());
        Assert.Equal(["b ~"], await driver.TakeAsync("failed"));
        Assert.Equal(("1", $"value ({Huge.Length - 100} bytes)"), (Header(driver, "offset"), Header(driver, "omitted")));
    }

    private static TopologyDriver RegroupedSum(Func<long, bool> isValid) =>
        Tolerant(app =>
            app.Table<string, string>("in")
                .Select(static text => long.Parse(text))
                .GroupBy(static _ => "all", "all")
                .Aggregate(
                    "sum",
                    0L,
                    (sum, value) => isValid(sum + value) ? sum + value : throw new OverflowException(),
                    static (sum, value) => sum - value
                )
        );

    private static void Repeats(TopologyBuilder app) =>
        app.Stream<string, string>("in").Select(static text => text == "huge" ? Huge : text).To("out");

    private static TopologyDriver Tolerant(Action<TopologyBuilder> define) => Drive(app => define(app.DeadLetters("failed")));

    private static string Header(TopologyDriver driver, string name)
    {
        ConsumedRecord letter = Assert.Single(driver.Application.Topics.Of("failed"));

        return Encoding.UTF8.GetString(letter.Headers.ToArray().Single(header => header.KeyText == $"__dlq.errors.{name}").Value.Span);
    }
}
