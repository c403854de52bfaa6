using Moldau.Client.Producing;
using Moldau.Protocol.Batches;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests that one record with many results takes many transactions, between which the task may crash.</summary>
public sealed class BurstTests
{
    private const int Part = 70;

    private static readonly int[] Numbers = [.. Enumerable.Range(1000, 300)];

    [Theory, InlineData(TimerKind.EventTime), InlineData(TimerKind.WallTime)]
    public async Task Timers_fire_in_parts_and_before_the_next_record(TimerKind kind)
    {
        TopologyDriver driver = DriveInParts(app => Remind(app.Stream<string, string>("in"), kind));
        await driver.SendAsync([.. Numbers.Select(number => $"in k{number} set 1")]);
        driver.Application.Now = At(99);
        driver.Append("in k1299 next 99");
        string[] expected = [.. Numbers.Select(number => $"k{number} due"), "k1299 next"];
        Assert.Equal(expected, await CrashAfterEachPartAsync(driver));
    }

    [Fact]
    public async Task Timers_before_a_record_without_a_serializer_fire_in_parts_of_one_transaction()
    {
        TopologyDriver driver = DriveInParts(app =>
            Remind(app.Stream<string, string>("in").Select(value => new Unserializable(value)), TimerKind.EventTime)
        );
        await driver.SendAsync([.. Numbers.Select(number => $"in k{number} set 1")]);
        driver.Append("in a next 99");
        MemoryTask task = driver.Application.Tasks[0];
        task.Poll();
        task.Core.Process(1);
        Assert.False(task.Core.Flush());
        Assert.Equal(2 * Part, task.Core.Counters.TimersFired);
        await task.CommitAsync(default);
        Assert.Equal(Numbers.Length + 1, (await driver.TakeAsync()).Length);
    }

    [Fact]
    public async Task Partners_of_a_record_are_joined_in_parts_and_keep_its_headers()
    {
        TopologyDriver driver = DriveInParts(Outer);
        await driver.SendAsync([.. Numbers.Select(number => $"r a {number} {number / 100}")]);
        driver.Application.Append(
            new ProducerRecord("l", "a"u8.ToArray(), "x"u8.ToArray())
            {
                Timestamp = At(12),
                Headers = new RecordHeader[] { new("trace", new byte[1]) },
            }
        );
        Assert.Equal(Numbers.Select(number => $"a x+{number}"), await CrashAfterEachPartAsync(driver));
        Assert.All(driver.Application.Topics.Of("out"), record => Assert.Equal(1, record.Headers.Count));
        await driver.SendAsync("l b y 999");
        Assert.Empty(await driver.TakeAsync());
    }

    [Fact]
    public async Task Records_without_a_partner_leave_in_parts_and_before_the_record_that_closes_their_windows()
    {
        TopologyDriver driver = DriveInParts(Outer);
        await driver.SendAsync([.. Numbers.Select(number => $"{"lr"[number % 2]} k{number} x {SecondsText(number / 1000.0)}")]);
        driver.Append("l ~ y 99");
        string[] expected = [.. Numbers.Select(number => $"k{number} {(number % 2 == 0 ? "x+" : "+x")}"), "~ y+"];
        Assert.Equal(expected, await CrashAfterEachPartAsync(driver));
    }

    [Fact]
    public async Task A_foreign_row_reaches_its_subscribers_in_parts()
    {
        TopologyDriver driver = DriveInParts(app =>
            app.Table<string, string>("orders")
                .Join(app.Table<string, string>("customers"), order => order, (_, name) => name, "j")
                .ToStream()
                .To("out")
        );
        await driver.SendAsync([.. Numbers.Select(number => $"orders k{number} c")]);
        driver.Append("customers c Ada", "customers c Bob");
        string[] expected = [.. Numbers.Select(number => $"k{number} Ada"), .. Numbers.Select(number => $"k{number} Bob")];
        Assert.Equal(expected, await CrashAfterEachPartAsync(driver));
    }

    [Fact]
    public async Task A_record_that_fails_after_a_restart_in_its_burst_is_a_dead_letter()
    {
        TopologyDriver driver = DriveInParts(app =>
            app.DeadLetters("failed")
                .Stream<string, string>("l")
                .Join(
                    app.Stream<string, string>("r"),
                    Windowing.Within(Seconds(10), default),
                    (_, b) => b == "1200" ? throw new FormatException() : b,
                    "j"
                )
                .To("out")
        );
        await driver.SendAsync([.. Numbers.Select(number => $"r a {number} 1")]);
        driver.Append("l a x 1");
        Assert.Equal(299, (await CrashAfterEachPartAsync(driver)).Length);
        Assert.Equal(["a x"], await driver.TakeAsync("failed"));
    }

    [Fact]
    public async Task Timers_wait_for_the_calls_behind_them()
    {
        TopologyDriver driver = DriveInParts(app =>
            app.Stream<string, string>("in")
                .Process<int, string>("p", (_, context) => context.SetTimer(At(5), TimerKind.WallTime), context => context.Emit("due"))
                .SelectAsync((value, _) => Task.FromResult(value), parallel: 2)
                .To("out")
        );
        await driver.SendAsync([.. Numbers.Select(number => $"in k{number} set 1")]);
        driver.Application.Now = At(5);
        driver.Application.Tasks[0].Poll();
        Assert.Equal(8, driver.Application.Tasks[0].Core.Counters.TimersFired);
        await driver.AdvanceAsync(default);
        Assert.Equal(Numbers.Select(number => $"k{number} due"), await driver.TakeAsync());
    }

    private static TopologyDriver DriveInParts(Action<TopologyBuilder> define) => Drive(define, new() { ResultsPerStep = Part });

    private static void Outer(TopologyBuilder app) =>
        app.Stream<string, string>("l")
            .OuterJoin(app.Stream<string, string>("r"), Windowing.Within(Seconds(10), default), (a, b) => $"{a}+{b}", "j")
            .To("out");

    private static void Remind<T>(RecordStream<string, T> stream, TimerKind kind) =>
        stream
            .Process<int, string>(
                "p",
                (value, context) =>
                {
                    if (context.Time < At(5))
                        context.SetTimer(At(5), kind);
                    else
                        context.Emit($"{value}");
                },
                context => context.Emit("due")
            )
            .To("out");

    /// <summary>Gives each task one turn for each transaction, restarts it after each, and returns the output.</summary>
    private static async Task<string[]> CrashAfterEachPartAsync(TopologyDriver driver)
    {
        for (bool worked = true; worked; )
        {
            worked = false;
            foreach (MemoryTask task in driver.Application.Tasks)
            {
                task.Restart();
                task.Poll();
                task.Core.Process(2 * Part);
                worked |= task.Core.NeedsCommit;
                await task.CommitAsync(default);
                Assert.InRange(task.Core.Counters.Produced, 0, 2 * Part);
            }
        }

        return await driver.TakeAsync();
    }

    private sealed record Unserializable(string Text);
}
