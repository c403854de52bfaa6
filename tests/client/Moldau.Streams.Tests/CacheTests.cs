using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

public sealed class CacheTests
{
    [Fact]
    public async Task An_accumulator_that_a_stream_has_joined_is_not_changed_under_a_running_call()
    {
        TopologyDriver driver = DriveCached(app =>
            app.Stream<string, string>("asks").Join(Lists(app), (_, list) => list).SelectAsync(JoinedAsync, parallel: 9).To("out")
        );
        driver.Append("in k a 1", "asks k x 2", "in k b 3", "asks k x 4");
        await driver.CommitAllAsync();
        Assert.Equal(["k a", "k ab"], await driver.TakeAsync());
    }

    [Fact]
    public async Task A_table_behind_an_accumulator_keeps_the_value_that_it_has_got()
    {
        TopologyDriver driver = DriveCached(app =>
            Lists(app)
                .Materialize("copy")
                .Join(app.Table<string, string>("groups"), (list, group) => new Sale(list.Count, group))
                .GroupBy(sale => sale.Region, "by-group")
                .Aggregate("sizes", 0L, (sum, sale) => sum + (long)sale.Total, (sum, sale) => sum - (long)sale.Total)
        );
        driver.Append("groups k north 1", "in k a 2");
        await driver.CommitAllAsync();
        driver.Append("in k b 3", "groups k south 4");
        await driver.CommitAllAsync();
        Assert.Equal((0, 2), (driver.ReadStore<string, long>("sizes")["north"], driver.ReadStore<string, long>("sizes")["south"]));
    }

    [Fact]
    public async Task One_flush_passes_through_a_chain_of_caches() // KAFKA-8204
    {
        TopologyDriver driver = DriveCached(app =>
            app.Stream<string, string>("in")
                .GroupByKey()
                .Count("z")
                .ToStream()
                .GroupByKey()
                .Aggregate("a", (sum, n) => sum + n)
                .ToStream()
                .To("out")
        );
        driver.Append("in k x", "in k x", "in k x");
        MemoryTask task = driver.Application.Tasks[0];
        task.Poll();
        task.Core.Process(3);
        await task.CommitAsync(default);
        Assert.Equal(["k 3"], await driver.TakeAsync<long>("out"));
        Assert.Equal(2, task.Core.Counters.ChangelogRecords);
    }

    [Fact]
    public async Task Sessions_that_were_merged_in_the_cache_leave_neither_results_nor_rows() // KAFKA-7652
    {
        TopologyDriver driver = DriveCached(app =>
            app.Stream<string, string>("in")
                .GroupByKey()
                .Window(Windowing.Session(Seconds(10), Seconds(99)))
                .Count("s")
                .ToStream()
                .To("out")
        );
        await driver.SendAsync("in k x 0");
        driver.Append("in k x 5", "in k x 30", "in k x 20", "in k x 12", "in k x 13");
        await driver.CommitAllAsync();
        Assert.Equal(["k 0-0 1", "k 0-0 ~", "k 0-30 6"], await driver.TakeWindowsAsync<long>());
        await driver.RestartAsync();
        Assert.Equal(6, Assert.Single(driver.ReadWindows<string, long>("s", "k")).Value);
    }

    [Fact]
    public async Task A_new_task_does_not_see_the_cache_of_an_aborted_one() // KAFKA-14172
    {
        TopologyDriver driver = DriveCached(app => app.Stream<string, string>("in").GroupByKey().Count("n"));
        driver.Append("in k x", "in k x");
        MemoryTask task = driver.Application.Tasks[0];
        task.Poll();
        task.Core.Process(2);
        task.Restart();
        await driver.CommitAllAsync();
        Assert.Equal(2, driver.ReadStore<string, long>("n")["k"]);
    }

    [Fact]
    public async Task A_stream_joins_a_row_that_is_only_in_the_cache()
    {
        TopologyDriver driver = DriveCached(app =>
        {
            var input = app.Stream<string, string>("in");
            input.Join(input.GroupByKey().Count("n"), (value, count) => value + count).To("out");
        });
        driver.Append("in k a", "in k b");
        await driver.CommitAllAsync();
        Assert.Equal(["k a1", "k b2"], await driver.TakeAsync());
    }

    [Fact]
    public async Task A_flush_makes_no_result_late_for_the_next_window()
    {
        TopologyDriver driver = DriveCached(app =>
            app.Stream<string, string>("in")
                .GroupByKey()
                .Count("n")
                .ToStream()
                .GroupByKey()
                .Window(Windowing.Tumbling(Seconds(10), default))
                .Count("w")
        );
        driver.Append("in a x 1", "in b x 2", "in a x 50");
        await driver.CommitAllAsync();
        Assert.Empty(driver.Warnings);
    }

    [Fact]
    public async Task Accumulators_that_change_in_place_share_nothing()
    {
        TopologyDriver driver = DriveCached(app =>
            app.Stream<string, string>("in")
                .GroupByKey()
                .Aggregate("lists", new List<string>(), (list, value) =>
                {
                    list.Add(value);
                    return list;
                })
                .GroupBy(list => list.Count, "by-size")
                .Count("sizes")
        );
        await driver.SendAsync("in a 1", "in b 2", "in a 3");
        Assert.Equal(["2"], driver.ReadStore<string, List<string>>("lists")["b"]);
        Assert.Equal([new(1, 1), new(2, 1)], driver.ReadStore<int, long>("sizes"));
    }

    [Fact]
    public void A_full_cache_is_flushed_without_a_commit()
    {
        TopologyDriver driver = Drive(app => app.Stream<string, string>("in").GroupByKey().Count("n"), new() { CacheBytes = 10_000 });
        driver.Append([.. Enumerable.Range(0, 1000).Select(i => $"in k{i} x")]);
        MemoryTask task = driver.Application.Tasks[0];
        task.Poll();
        task.Core.Process(1000);
        Assert.InRange(task.Core.Counters.ChangelogRecords, 950, 1000);
    }

    [Fact]
    public async Task Results_from_the_cache_have_the_headers_of_their_last_record()
    {
        TopologyDriver driver = DriveCached(app => app.Stream<string, string>("in").GroupByKey().Count("n").ToStream().To("out"));
        foreach (string header in (string[])["first", "last"])
            driver.Application.Append(
                new ProducerRecord("in", "k"u8.ToArray(), "x"u8.ToArray()) { Headers = new[] { new RecordHeader(header, default) } }
            );
        await driver.CommitAllAsync();
        Assert.Equal("last", Assert.Single(Assert.Single(await driver.ReadAsync<string, long>("out")).Headers.ToArray()).KeyText);
    }

    [Fact]
    public void Counting_a_cached_key_in_a_window_allocates_nothing()
    {
        TopologyDriver driver = DriveCached(app =>
            app.Stream<long, long>("in")
                .Where(value => value >= 0)
                .GroupByKey()
                .Window(Windowing.Tumbling(Seconds(60), default))
                .Count("n")
                .WhenClosed()
                .To("out")
        );
        IStreamTask task = driver.Application.Tasks[0].Core;
        var record = new ConsumedRecord(task.Partitions[0], 0, new byte[8], new byte[8], timestamp: At(1));
        for (int i = 0; i < 2000; i++)
            task.Add(record);
        task.Process(1000);
        long before = GC.GetAllocatedBytesForCurrentThread();
        int processed = task.Process(1000);
        long bytes = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.Equal(1000, processed);
        Assert.InRange(bytes, 0, 8000);
    }

    private static Table<string, List<string>> Lists(TopologyBuilder app) =>
        app.Stream<string, string>("in").GroupByKey().Aggregate("lists", new List<string>(), Appended);

    private static List<string> Appended(List<string> list, string value)
    {
        list.Add(value);
        return list;
    }

    private static Task<string> JoinedAsync(List<string> list, CancellationToken cancellation) => Task.FromResult(string.Concat(list));
}
