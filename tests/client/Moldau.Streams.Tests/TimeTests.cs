using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

public sealed class TimeTests
{
    [Fact]
    public async Task A_restart_does_not_open_a_closed_window_again() // KAFKA-7895, KAFKA-7994, KAFKA-20099
    {
        TopologyDriver driver = Drive(app => Minutes(app));
        await driver.SendAsync("in a x 10", "in b x 60");
        await driver.RestartAsync();
        Assert.Equal(60_000, driver.Application.Tasks[0].Core.StreamTimeMs);
        await driver.SendAsync("in a x 20", "in b x 61");
        Assert.Equal(["a 0-60 1"], await driver.TakeWindowsAsync<long>());
    }

    [Fact]
    public async Task A_crash_before_the_commit_gives_one_final_result() // KAFKA-7895
    {
        TopologyDriver driver = DriveCached(app => Minutes(app));
        driver.Append("in a x 10", "in a x 20", "in b x 60");
        MemoryTask task = driver.Application.Tasks[0];
        task.Poll();
        task.Core.Process(3);
        task.Core.Flush();
        task.Restart();
        await driver.CommitAllAsync();
        task.Restart();
        await driver.SendAsync("in b x 61");
        Assert.Equal(["a 0-60 2"], await driver.TakeWindowsAsync<long>());
    }

    [Fact]
    public async Task A_longer_grace_in_the_next_version_opens_no_window_again_and_a_shorter_one_skips_none()
    {
        TopologyDriver driver = Drive(app => Minutes(app));
        await driver.SendAsync("in a x 10", "in b x 60");
        await driver.RestartAsync(Build(app => Minutes(app, graceSeconds: 100)));
        await driver.SendAsync("in a x 20", "in c x 130");
        await driver.RestartAsync(Build(app => Minutes(app)));
        await driver.SendAsync("in c x 131");
        Assert.Equal(["a 0-60 1", "b 60-120 1"], await driver.TakeWindowsAsync<long>());
    }

    [Fact]
    public async Task The_stream_time_of_Kafka_Streams_becomes_the_clock()
    {
        TopologyDriver driver = Drive(app => Minutes(app));
        var partition = new TopicPartition("in", 0);

        // Version 2 and the partition time 60,000.
        driver.Application.Committed[partition] = new TaskOffset(partition, 0, "AgAAAAAAAOpg");
        await driver.RestartAsync();
        await driver.SendAsync("in a x 59", "in a x 60", "in a x 120");
        Assert.Equal(["a 60-120 1"], await driver.TakeWindowsAsync<long>());
    }

    [Theory]
    [InlineData(null, -1)]
    [InlineData("reset by a tool", -1)]
    [InlineData("AQAAAAAAAOpg", 60_000)]
    [InlineData("AgAAAAAAAOpgAAAAAX////8=", -1)]
    public void Foreign_metadata_counts_as_none(string? text, long timeMs) =>
        Assert.Equal(timeMs, OffsetMetadata.Parse(text).PartitionTimeMs);

    [Fact]
    public void Metadata_has_the_layout_of_Kafka_Streams()
    {
        string text = new OffsetMetadata(5, new Dictionary<string, long> { ["ab"] = 7 }).ToString();
        Assert.Equal(
            "02" + "0000000000000005" + "00000001" + "00000002" + "6162" + "0000000000000007",
            Convert.ToHexString(Convert.FromBase64String(text))
        );
        Assert.Equal(7, OffsetMetadata.Parse(text).Entries["ab"]);
    }

    [Fact]
    public async Task An_idle_partition_closes_its_window_when_the_rest_of_it_has_passed()
    {
        TopologyDriver driver = Drive(app => Minutes(app, idle: Seconds(5)));
        await driver.SendAsync("in a x 10");
        await driver.AdvanceAsync(Seconds(49.999));
        Assert.Empty(await driver.TakeWindowsAsync<long>());
        await driver.AdvanceAsync(Seconds(0.001));
        Assert.Equal(["a 0-60 1"], await driver.TakeWindowsAsync<long>());
        Assert.Equal(long.MaxValue, driver.Application.Tasks[0].Core.NextWakeMs);
        await driver.RestartAsync();
        await driver.SendAsync("in a x 59", "in a x 120");
        Assert.Empty(await driver.TakeWindowsAsync<long>());
    }

    [Fact]
    public async Task A_record_starts_the_idle_time_again()
    {
        TopologyDriver driver = Drive(app => Minutes(app, idle: Seconds(5)));
        for (int i = 0; i < 3; i++)
        {
            await driver.SendAsync("in a x 59");
            await driver.AdvanceAsync(Seconds(4));
        }

        await driver.AdvanceAsync(Seconds(1));
        Assert.Equal(["a 0-60 3"], await driver.TakeWindowsAsync<long>());
    }

    [Fact]
    public async Task A_partition_with_lag_is_not_idle()
    {
        TopologyDriver driver = Drive(app => Minutes(app, idle: Seconds(5)));
        await driver.SendAsync("in a x 10");
        IStreamTask task = driver.Application.Tasks[0].Core;
        task.SetPosition(task.Partitions[0], 1, atEnd: false);
        task.AdvanceWallTime(1_000_000);
        Assert.False(task.NeedsCommit);
        Assert.Equal(long.MaxValue, task.NextWakeMs);
    }

    [Fact]
    public async Task One_time_from_the_future_closes_no_window()
    {
        TopologyDriver driver = Drive(app => Minutes(app), new() { Start = At(1000) });
        await driver.SendAsync("in a x 10", "in a x 4000000000", "in a x 20", "in b x 60");
        Assert.Equal(["a 0-60 3"], await driver.TakeWindowsAsync<long>());
        Assert.Equal(["FutureTime in 'source in': in-0, offset 1"], driver.Warnings);
    }

    [Theory, InlineData(0), InlineData(10)]
    public async Task A_run_of_times_from_the_future_closes_no_window_of_a_backlog(int before)
    {
        TopologyDriver driver = Drive(app => Minutes(app), TopologyDriverOptions.LikeAnInstance with { Start = At(100_000) });
        string[] good = [.. Enumerable.Range(0, 600).Select(second => $"in a x {second}")];
        driver.Stop();
        await driver.SendAsync([.. good[..before], .. Enumerable.Repeat("in a x 900000", 40), .. good[before..], "in a x 600"]);
        await driver.RestartAsync();
        Assert.Equal(640, (await driver.ReadAsync<Windowed<string>, long>("out")).Sum(final => final.Value));
    }

    [Fact]
    public async Task Time_passes_for_a_producer_whose_clock_is_always_ahead()
    {
        TopologyDriver driver = Drive(app => Minutes(app), new() { Start = At(1000) });
        await driver.SendAsync(["in a x 10", .. Enumerable.Repeat("in a x 5000", 11)]);
        await driver.AdvanceAsync(Seconds(60));
        await driver.RestartAsync();
        await driver.SendAsync("in a x 5060");
        Assert.Equal(["a 0-60 12"], await driver.TakeWindowsAsync<long>());
        Assert.Equal(70_000, driver.Application.Tasks[0].Core.StreamTimeMs);
    }

    [Fact]
    public async Task Future_times_can_be_accepted()
    {
        TopologyDriver driver = Drive(app => Minutes(app.AcceptFutureTimes(TimeSpan.MaxValue)), new() { Start = At(0) });
        await driver.SendAsync("in a x 10", "in a x 4000000000");
        Assert.Equal(["a 0-60 1"], await driver.TakeWindowsAsync<long>());
    }

    [Fact]
    public async Task A_time_before_1970_is_dropped_and_reported()
    {
        TopologyDriver driver = Drive(app => app.Stream<string, Order>("in", order => order.Placed).To("out"));
        await driver.WriteAsync("in", "a", new Order("ada", 1));
        Assert.Empty(await driver.TakeAsync());
        Assert.Equal(["InvalidTime in 'source in': in-0, offset 0"], driver.Warnings);
    }

    [Fact]
    public async Task A_task_takes_records_by_time_and_rows_first_and_waits_for_a_partition_with_lag()
    {
        TopologyDriver driver = Drive(app =>
            app.Stream<string, string>("in").LeftJoin(app.Table<string, string>("rows"), (a, b) => a + b).To("out")
        );
        driver.Append("in k a 1", "in k b 2", "in k c 3", "rows k X 2", "rows k Y 4");
        MemoryTask task = driver.Application.Tasks[0];
        task.Poll(recordsMax: 1);
        Assert.Equal(1, task.Core.Process(9));
        await task.CommitAsync(default);
        Assert.Equal(0, driver.Application.Committed[new("rows", 0)].Offset);
        await driver.CommitAllAsync();
        Assert.Equal(["k a", "k bX", "k cX"], await driver.TakeAsync());
    }

    [Fact]
    public async Task A_timer_of_the_wall_clock_survives_a_restart_and_its_output_is_committed_without_input() // KAFKA-6906
    {
        TopologyDriver driver = Drive(
            app =>
                app.Stream<string, string>("in")
                    .Process<int, string>(
                        "p",
                        (_, context) => context.SetTimer(context.WallTime.AddSeconds(5), TimerKind.WallTime),
                        context => context.Emit($"{context.Timer}")
                    )
                    .To("out"),
            new() { Start = At(1000) }
        );
        await driver.SendAsync("in a x 7");
        await driver.RestartAsync();
        await driver.AdvanceAsync(Seconds(5));
        await driver.RestartAsync();
        var fired = Assert.Single(await driver.ReadAsync<string, string>("out"));
        Assert.Equal(("WallTime", At(7)), (fired.Value, fired.Timestamp));
    }

    [Fact]
    public async Task A_timer_that_would_fire_for_ever_is_refused()
    {
        TopologyDriver driver = Drive(app =>
            app.Stream<string, string>("in")
                .Process<int, string>("p", (_, context) => context.SetTimer(context.Time), context => context.SetTimer(context.Time))
        );
        Assert.IsType<ArgumentException>((await Assert.ThrowsAsync<ProcessingException>(() => driver.SendAsync("in a x"))).InnerException);
    }

    [Fact]
    public async Task Expired_windows_leave_the_store_and_a_restored_one()
    {
        TopologyDriver driver = Drive(app =>
        {
            var input = app.Stream<string, string>("in");
            input.GroupByKey().Window(Windowing.Tumbling(Seconds(60), default)).Count("tumbling");
            input.GroupByKey().Window(Windowing.Sliding(Seconds(60), default)).Count("sliding");
            input.GroupByKey().Window(Windowing.Session(Seconds(10), default)).Count("sessions");
            input.OuterJoin(input.Where(_ => true), Windowing.Within(Seconds(10), default), (a, b) => a + b, "join");
        });
        await driver.SendAsync([.. Enumerable.Range(1, 200).Select(i => $"in k{i} x {i * 60}")]);
        int[] live = Sizes();
        await driver.RestartAsync();
        Assert.All([.. live, .. Sizes()], size => Assert.InRange(size, 0, 12));

        int[] Sizes() => [.. driver.Application.Tasks[0].Stores.Values.Select(store => store.Entries.Count)];
    }

    [Fact]
    public async Task The_work_for_a_record_and_for_a_query_does_not_grow_with_the_time_since_the_last_record()
    {
        TopologyDriver driver = Drive(app =>
        {
            var input = app.Stream<string, string>("in");
            input.GroupByKey().Window(Windowing.Tumbling(Seconds(60), default)).Count("tumbling");
            input.GroupByKey().Window(Windowing.Sliding(Seconds(60), default)).Count("sliding");
            input.GroupByKey().Window(Windowing.Session(Seconds(10), default)).Count("sessions");
            input.OuterJoin(input.Where(_ => true), Windowing.Within(Seconds(10), default), (a, b) => a + b, "join");
        });
        await driver.SendAsync("in a x 1700000000", "in b x 1800000000");
        Assert.All(driver.Application.Tasks[0].Stores.Values, store => Assert.InRange(store.Scans, 0, 50));

        // The changelog has not told yet that the first session has expired.
        await driver.RestartAsync();
        Assert.Single(driver.ReadWindows<string, long>("sessions", "b"));
        Assert.All(driver.Application.Tasks[0].Stores.Values, store => Assert.InRange(store.Scans, 0, 50));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Many_windows_that_close_at_once_are_committed_in_parts(bool hasCalls)
    {
        int sent = 0;
        TopologyDriver driver = DriveCached(app =>
        {
            var counts = app.Stream<string, string>("in").GroupByKey().Window(Windowing.Tumbling(Seconds(60), default)).Count("n");
            var finals = counts.WhenClosed().Peek((_, _) => sent++);
            (hasCalls ? finals.SelectAsync((count, _) => Task.FromResult(count)) : finals).To("out");
        });
        string[] keys = [.. Enumerable.Range(1000, 3000).Select(number => $"k{number}")];
        driver.Append([.. keys.Select(key => $"in {key} x 1"), "in a x 60"]);
        MemoryTask task = driver.Application.Tasks[0];
        task.Poll();
        task.Core.Process(int.MaxValue);
        await task.CommitAsync(default);
        Assert.InRange(sent, 1, hasCalls ? 4 : 1024);
        Assert.True(BarsEarlierReleases(driver));
        task.Restart();

        // The next window closes, and the first one expires, while that is still being sent.
        driver.Append("in k1000 late 1", "in b x 600");
        await driver.CommitAllAsync();
        string[] expected = [.. keys.Select(key => $"{key} 0-60 1"), "a 60-120 1"];
        Assert.Equal(expected, await driver.TakeWindowsAsync<long>());
        Assert.False(BarsEarlierReleases(driver));
    }

    // They refuse an offset that names a store which their topology lacks.
    private static bool BarsEarlierReleases(TopologyDriver driver) =>
        OffsetMetadata.Parse(driver.Application.Committed[new("in", 0)].Metadata).Entries.ContainsKey("s:moldau-unsent-final-results");

    private static void Minutes(TopologyBuilder app, int graceSeconds = 0, TimeSpan? idle = null) =>
        app.Stream<string, string>("in")
            .GroupByKey()
            .Window(Windowing.Tumbling(Seconds(60), Seconds(graceSeconds)))
            .Count("counts")
            .WhenClosed(idle)
            .To("out");
}
