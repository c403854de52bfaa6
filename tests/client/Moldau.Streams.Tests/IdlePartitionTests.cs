using Moldau.Client.Producing;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests for how long a partition without records holds back the time of the others. The tests of instances have the default idle times.</summary>
public sealed class IdlePartitionTests
{
    private static readonly TopologyDriverOptions TwoPartitions = new() { Partitions = 2 };

    [Fact]
    public async Task A_quiet_partition_keeps_its_own_windows_open_for_ten_minutes()
    {
        TopologyDriver driver = Drive(
            static app =>
                Minutes(app.Stream<string, string>("in").GroupByKey(), "own")
                    .GroupBy(static _ => "all", "all")
                    .Window(Windowing.Tumbling(Seconds(60), TimeSpan.Zero))
                    .Aggregate("total", static (sum, count) => sum + count)
                    .WhenClosed()
                    .To("out"),
            TwoPartitions
        );
        await WriteAsync(driver, (1, 10), (0, 10), (0, 70), (0, 200), (0, 300));
        await driver.AdvanceAsync(Seconds(599));
        await WriteAsync(driver, (1, 20));
        await driver.AdvanceAsync(Seconds(599));
        Assert.Empty(await driver.TakeWindowsAsync<long>());
        await driver.AdvanceAsync(Seconds(1));
        Assert.Equal(["all 0-60 3", "all 60-120 1"], await driver.TakeWindowsAsync<long>());
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_partition_that_lags_holds_back_the_windows_behind_a_repartition_until_it_is_idle(bool isNeverIdle)
    {
        TopologyDriver driver = Drive(
            app =>
                Minutes(
                        app.IdlePartitionsAfter(isNeverIdle ? Timeout.InfiniteTimeSpan : Seconds(100))
                            .Stream<string, string>("in")
                            .GroupBy(static _ => "all", "all"),
                        "n"
                    )
                    .To("out"),
            TwoPartitions
        );
        await WriteAsync(driver, (0, 10), (0, 70), (0, 200));
        await driver.AdvanceAsync(Seconds(99));
        await WriteAsync(driver, (1, 10), (1, 70));
        await driver.AdvanceAsync(Seconds(99));
        Assert.Equal(["all 0-60 2"], await driver.TakeWindowsAsync<long>());
        await driver.AdvanceAsync(Seconds(1));
        Assert.Equal(isNeverIdle ? [] : ["all 60-120 2"], await driver.TakeWindowsAsync<long>());
    }

    [Fact]
    public async Task An_inner_join_with_a_long_window_rarely_asks_for_the_progress_of_other_tasks()
    {
        TopologyDriver driver = Drive(static app =>
            app.Stream<string, string>("in")
                .Repartition("r")
                .Join(app.Stream<string, string>("other"), Windowing.Within(Seconds(830), TimeSpan.Zero), static (a, b) => a + b, "join")
        );
        await driver.SendAsync("in a x 1000");
        Assert.Equal((false, true), (AwaitsProgressAt(1100), AwaitsProgressAt(1101)));

        bool AwaitsProgressAt(int seconds)
        {
            driver.Append($"other a x {seconds}");
            MemoryTask join = driver.Application.Tasks[1];
            join.Poll();
            join.Core.Process(1);
            return join.Core.AwaitsProgress;
        }
    }

    private static RecordStream<Windowed<string>, long> Minutes(GroupedStream<string, string> grouped, string name) =>
        grouped.Window(Windowing.Tumbling(Seconds(60), TimeSpan.Zero)).Count(name).WhenClosed();

    private static async Task WriteAsync(TopologyDriver driver, params (int Partition, int Seconds)[] records)
    {
        foreach ((int partition, int seconds) in records)
            await driver.WriteAsync(
                new ProducerRecord("in", new[] { (byte)('a' + partition) }, "x"u8.ToArray())
                {
                    Partition = partition,
                    Timestamp = At(seconds),
                }
            );
    }
}
