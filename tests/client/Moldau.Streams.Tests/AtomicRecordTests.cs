using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests that the operator at which a record fails keeps nothing of it.</summary>
public sealed class AtomicRecordTests
{
    [Theory, InlineData(0), InlineData(1 << 20)]
    public async Task A_processor_keeps_no_state_timer_or_result_of_a_call_that_throws(long cacheBytes)
    {
        TopologyDriver driver = await RunAsync(
            cacheBytes,
            static input =>
                input
                    .Process<List<string>, string>("lists", Reserve, static context =>
                        context.Emit($"due{context.Time.ToUnixTimeSeconds()}")
                    )
                    .To("out"),
            "in a 1 1",
            "in b 2 2",
            "in a bad 3",
            "in c bad 4",
            "in a 5 5",
            "in z 6 100"
        );
        Assert.Equal(["a 1", "b 2", "a 5", "a due11", "b due12", "a due15", "z 6"], await driver.TakeAsync());
        Assert.Equal(
            ["a 1,5", "b 2", "z 6"],
            driver.ReadStore<string, List<string>>("lists").Select(static row => $"{row.Key} {string.Join(',', row.Value)}")
        );
        Assert.Equal(["a bad", "c bad"], await driver.TakeAsync("failed"));

        static void Reserve(string value, ProcessorContext<string, List<string>, string> context)
        {
            List<string> list = context.State ?? [];
            list.Add(value);
            context.State = list;
            context.SetTimer(context.Time.AddSeconds(10));
            context.Emit(value);
            if (value != "bad")
                return;
            context.CancelTimer(At(11));
            context.RemoveState("b");
            context.SetState("new", [$"{context.ReadStates().Count()}"]);
            throw new FormatException();
        }
    }

    [Fact]
    public async Task A_state_that_was_changed_in_place_and_not_set_is_restored()
    {
        TopologyDriver driver = await RunAsync(
            1 << 20,
            static input => input.Process<List<string>, string>("lists", static (value, context) =>
                {
                    List<string> list = context.State ?? [];
                    list.Add(value);
                    context.State = Checked(value, list);
                }),
            "in a 1",
            "in a bad",
            "in a 2"
        );
        Assert.Equal(["1", "2"], driver.ReadStore<string, List<string>>("lists")["a"]);
    }

    [Fact]
    public async Task A_lazy_SelectMany_passes_on_none_of_the_items_before_its_failure()
    {
        TopologyDriver driver = await RunAsync(
            0,
            static input => input.SelectMany(static line => line.Split(',').Select(static word => Checked(word, word))).To("out"),
            "in a 1,2",
            "in a 3,bad,4"
        );
        Assert.Equal(["a 1", "a 2"], await driver.TakeAsync());
    }

    [Fact]
    public async Task The_operators_before_a_failure_keep_the_record_and_its_other_results()
    {
        TopologyDriver driver = await RunAsync(
            0,
            static input =>
                input
                    .Process<long, string>("calls", static (line, context) =>
                    {
                        context.State++;
                        Array.ForEach(line.Split(','), context.Emit);
                    })
                    .Select(static word => Checked(word, word))
                    .To("out"),
            "in a 1,bad,2"
        );
        Assert.Equal(["a 1", "a 2"], await driver.TakeAsync());
        Assert.Equal(1, driver.ReadStore<string, long>("calls")["a"]);
    }

    [Theory, InlineData(true, 0), InlineData(false, 0), InlineData(true, 1 << 20), InlineData(false, 1 << 20)]
    public async Task A_record_that_only_one_of_its_windows_refuses_is_in_none(bool isHopping, long cacheBytes)
    {
        TimeWindows windows = isHopping
            ? Windowing.Hopping(Seconds(30), Seconds(10), Seconds(60))
            : Windowing.Sliding(Seconds(20), Seconds(60));
        string[] good = ["in a x 100", "in a y 121", "in a z 122", "in a w 139"];
        TopologyDriver failing = await RunAsync(cacheBytes, Define, [.. good[..3], "in a third 105", good[3]]);
        TopologyDriver control = await RunAsync(cacheBytes, Define, good);
        Assert.Equal(await control.TakeWindowsAsync<string>(), await failing.TakeWindowsAsync<string>());
        Assert.Equal(["a third"], await failing.TakeAsync("failed"));

        void Define(RecordStream<string, string> input) =>
            input
                .GroupByKey()
                .Window(windows)
                .Aggregate("words", new List<string>(), static (words, word) =>
                {
                    words.Add(word);
                    return word == "third" && words.Count > 2 ? throw new OverflowException() : words;
                })
                .ToStream()
                .Select(static words => string.Concat(words))
                .To("out");
    }

    [Fact]
    public async Task A_record_that_a_left_join_cannot_keep_waiting_meets_no_later_partner()
    {
        TopologyDriver driver = Drive(
            static app =>
                app.DeadLetters("failed")
                    .Stream<string, string>("l")
                    .LeftJoin(app.Stream<string, string>("r"), Windowing.Within(Seconds(10), default), static (left, _) => left[..1], "j")
                    .To("out"),
            new() { RecordBytesMax = 2000 }
        );
        await driver.SendAsync($"l a {new string('x', 1000)} 1", $"l a {new string('y', 1000)} 1", "r a z 2");
        Assert.Equal(["a x"], await driver.TakeAsync());
        Assert.Single(driver.Application.Topics.Of("failed"));
    }

    private static T Checked<T>(string value, T result) => value == "bad" ? throw new FormatException() : result;

    private static async Task<TopologyDriver> RunAsync(
        long cacheBytes,
        Action<RecordStream<string, string>> define,
        params string[] records
    )
    {
        TopologyDriver driver = Drive(
            app => define(app.DeadLetters("failed").Stream<string, string>("in")),
            new() { CacheBytes = cacheBytes, RecordsPerCommit = 100 }
        );
        driver.Stop();
        await driver.SendAsync(records);
        await driver.RestartAsync();
        return driver;
    }
}
