using Moldau.Client.Producing;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>
/// Compares applications with LINQ over their whole input. A seed chooses the records, the partitions, the sizes of caches and steps, and the order
/// in which tasks poll, process, end calls, commit and crash.
/// </summary>
public sealed class ModelTests
{
    private const int Records = 80;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, int.Parse(Environment.GetEnvironmentVariable("MOLDAU_SEEDS") ?? "20"))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Counts_behind_calls_are_exact_and_each_key_keeps_its_order(int seed)
    {
        var run = new ChaosRun(seed, ["a"]);
        TopologyDriver driver = await run.RunAsync(app =>
        {
            var called = app.Stream<string, string>("a").SelectAsync((value, _) => Task.FromResult(value), parallel: 3);
            called.To("out");
            called.GroupBy(value => value, "g").Count("n");
        });
        Assert.Equal(
            run.Values("a").CountBy(input => input.Value!).Select(count => $"{count.Key} {count.Value}").Order(),
            Rows<long>(driver, "n")
        );
        Assert.Equal(
            run.Inputs.Select(input => $"{input.Key} {input.Value ?? "~"}").OrderBy(line => line[..2]),
            (await driver.TakeAsync()).OrderBy(line => line[..2])
        );
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Joins_of_cached_aggregates_give_exact_groups(int seed)
    {
        var run = new ChaosRun(seed, ["a", "b"]);
        TopologyDriver driver = await run.RunAsync(app =>
        {
            var (a, b) = (Last("a"), Last("b"));
            a.Join(b, (x, y) => x + y).Materialize("inner");
            a.OuterJoin(b, (x, y) => $"{x}{y}").GroupBy(value => value, "g").Count("n").Where(count => count != 0).Materialize("groups");

            Table<string, string> Last(string topic) =>
                app.Stream<string, string>(topic).GroupByKey().Aggregate(topic, (_, next) => next).Where(value => value != "k0");
        });
        var (left, right) = (Model("a"), Model("b"));
        Assert.Equal(
            left.Keys.Intersect(right.Keys).Select(key => $"{key} {left[key]}{right[key]}").Order(),
            Rows<string>(driver, "inner")
        );
        Assert.Equal(
            left.Keys.Union(right.Keys)
                .CountBy(key => left.GetValueOrDefault(key) + right.GetValueOrDefault(key))
                .Select(group => $"{group.Key} {group.Value}")
                .Order(),
            Rows<long>(driver, "groups")
        );

        Dictionary<string, string> Model(string topic) => Latest(run.Values(topic)).Where(row => row.Value != "k0").ToDictionary();
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Joins_by_foreign_key_end_with_the_rows_of_a_relational_join(int seed)
    {
        var run = new ChaosRun(seed, ["a", "b"]);
        TopologyDriver driver = await run.RunAsync(app =>
        {
            var (a, b) = (app.Table<string, string>("a"), app.Table<string, string>("b"));
            a.Join(b, ForeignKey, (x, y) => x + y, "inner");
            a.LeftJoin(b, ForeignKey, (x, y) => x + y, "left");
            a.Join(a, ForeignKey, (x, y) => x + y, "self");
        });
        var (left, right) = (Latest(run.Inputs.Where(input => input.Topic == "a")), Latest(run.Inputs.Where(input => input.Topic == "b")));
        Assert.Equal(
            left.Join(right, x => ForeignKey(x.Value), y => y.Key, (x, y) => $"{x.Key} {x.Value}{y.Value}").Order(),
            Rows<string>(driver, "inner")
        );
        Assert.Equal(
            left.LeftJoin(right, x => ForeignKey(x.Value), y => y.Key, (x, y) => $"{x.Key} {x.Value}{y.Value}").Order(),
            Rows<string>(driver, "left")
        );
        Assert.Equal(
            left.Join(left, x => ForeignKey(x.Value), y => y.Key, (x, y) => $"{x.Key} {x.Value}{y.Value}").Order(),
            Rows<string>(driver, "self")
        );

        // Two values refer to each key, and two to none.
        static string? ForeignKey(string value) => value[1] < '2' ? null : $"k{value[1] / 2 % 6}";
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Each_window_has_one_final_result_with_all_its_records(int seed)
    {
        var run = new ChaosRun(seed, ["a"], disorderSeconds: 20);
        TopologyDriver driver = await run.RunAsync(app =>
        {
            var grouped = app.Stream<string, string>("a").Where(_ => true).GroupByKey();
            grouped.Window(Windowing.Hopping(Seconds(20), Seconds(5), Seconds(20))).Count("hopping").WhenClosed(Seconds(1)).To("hopping");
            grouped.Window(Windowing.Sliding(Seconds(20), Seconds(41))).Count("sliding").WhenClosed(Seconds(1)).To("sliding");
            grouped.Window(Windowing.Session(Seconds(10), Seconds(21))).Count("sessions").WhenClosed(Seconds(1)).To("sessions");
        });
        ILookup<string, int> times = run.Values("a").ToLookup(input => input.Key, input => input.Seconds);
        Assert.Equal(
            Counts(time => Enumerable.Range(0, 4).Select(i => (time / 5 * 5) - (5.0 * i)), 19.999),
            (await driver.TakeWindowsAsync<long>("hopping")).Order()
        );
        Assert.Equal(
            Counts(time => [time - 20, Math.Round(time + 0.001, 3)], 20),
            (await driver.TakeWindowsAsync<long>("sliding")).Order()
        );
        var sessions =
            from key in times
            from start in key.Distinct()
            where !key.Any(time => time < start && time >= start - 10)
            let end = key.Order().Aggregate(start, (last, time) => time > last && time <= last + 10 ? time : last)
            select $"{key.Key} {start}-{end} {key.Count(time => time >= start && time <= end)}";
        Assert.Equal(sessions.Order(), (await driver.TakeWindowsAsync<long>("sessions")).Order());

        IEnumerable<string> Counts(Func<int, IEnumerable<double>> starts, double length) =>
            (
                from key in times
                from start in key.SelectMany(starts).Distinct()
                let count = key.Count(time => time >= start && time <= start + length)
                where count > 0
                select $"{key.Key} {SecondsText(start)}-{SecondsText(Math.Round(start + 20, 3))} {count}"
            ).Order();
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task An_outer_join_gives_each_pair_and_each_record_without_one_once(int seed)
    {
        var run = new ChaosRun(seed, ["a", "b"]);
        TopologyDriver driver = await run.RunAsync(app =>
            app.Stream<string, string>("a")
                .OuterJoin(
                    app.Stream<string, string>("b"),
                    Windowing.Between(Seconds(3), Seconds(15), Seconds(1)),
                    (x, y) => $"{x}+{y}",
                    "j",
                    Seconds(1)
                )
                .To("out")
        );
        var pairs = (
            from x in run.Values("a")
            join y in run.Values("b") on x.Key equals y.Key
            where y.Seconds - x.Seconds is >= -3 and <= 15
            select (x, y)
        ).ToList();
        IEnumerable<string> expected =
        [
            .. pairs.Select(pair => $"{pair.x.Key} {pair.x.Value}+{pair.y.Value}"),
            .. run.Values("a").Except(pairs.Select(pair => pair.x)).Select(x => $"{x.Key} {x.Value}+"),
            .. run.Values("b").Except(pairs.Select(pair => pair.y)).Select(y => $"{y.Key} +{y.Value}"),
        ];
        Assert.Equal(expected.Order(), (await driver.TakeAsync()).Order());
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Each_timer_fires_once_with_the_state_of_its_time(int seed)
    {
        var run = new ChaosRun(seed, ["a"]);
        TopologyDriver driver = await run.RunAsync(app =>
            app.Stream<string, string>("a")
                .Process<int, string>(
                    "p",
                    (_, context) =>
                    {
                        context.State++;
                        context.SetTimer(context.Time.AddSeconds(7.5));
                    },
                    context => context.Emit($"{context.Time.ToUnixTimeSeconds()}:{context.State}"),
                    Seconds(1)
                )
                .To("out")
        );
        var expected = run.Values("a")
            .Select(x => $"{x.Key} {x.Seconds + 7}:{run.Values("a").Count(y => y.Key == x.Key && y.Seconds <= x.Seconds + 7)}");
        Assert.Equal(expected.Distinct().Order(), (await driver.TakeAsync()).Order());
    }

    private static Dictionary<string, string> Latest(IEnumerable<Input> inputs) =>
        inputs
            .GroupBy(input => input.Key)
            .Where(key => key.Last().Value is not null)
            .ToDictionary(key => key.Key, key => key.Last().Value!);

    private static IEnumerable<string> Rows<T>(TopologyDriver driver, string store) =>
        driver.ReadStore<string, T>(store).Select(row => $"{row.Key} {row.Value}").Order();

    private sealed record Input(int Number, string Topic, string Key, string? Value, int Seconds);

    private sealed class ChaosRun
    {
        private readonly Random random;

        public ChaosRun(int seed, string[] topics, int disorderSeconds = 0)
        {
            random = new Random(seed);
            for (int number = 0, now = 100; number < Records; number++, now += random.Next(5))
            {
                string? value = random.Next(6) == 0 ? null : $"k{random.Next(10)}";
                Inputs.Add(
                    new(number, topics[random.Next(topics.Length)], $"k{random.Next(6)}", value, now - random.Next(disorderSeconds + 1))
                );
            }
        }

        public List<Input> Inputs { get; } = [];

        public IEnumerable<Input> Values(string topic) => Inputs.Where(input => input.Topic == topic && input.Value is not null);

        public async Task<TopologyDriver> RunAsync(Action<TopologyBuilder> define)
        {
            int partitions = random.Next(1, 4);
            TopologyDriver driver = Drive(
                define,
                new()
                {
                    Partitions = partitions,
                    CacheBytes = random.GetItems<long>([0, 1500, 1 << 20], 1)[0],
                    ResultsPerStep = random.GetItems([1, 2, 1024], 1)[0],
                }
            );
            MemoryApplication application = driver.Application;
            foreach (Input input in Inputs)
            {
                byte[] key = System.Text.Encoding.UTF8.GetBytes(input.Key);
                byte[]? value = input.Value is null ? null : System.Text.Encoding.UTF8.GetBytes(input.Value);
                application.Append(
                    new ProducerRecord(input.Topic, key, value) { Partition = PartitionOf(key, partitions), Timestamp = At(input.Seconds) }
                );
                for (int steps = random.Next(3 * application.Tasks.Count); steps > 0; steps--)
                    await StepAsync(application.Tasks[random.Next(application.Tasks.Count)]);
            }

            await driver.CommitAllAsync();
            await driver.AdvanceAsync(TimeSpan.FromHours(1));
            await driver.RestartAsync();
            return driver;
        }

        private static int PartitionOf(byte[] key, int partitions) =>
            new Formats.BoundSerde<byte[]>(new(), default, isInternal: false).PartitionOf(key, partitions);

        private async Task StepAsync(MemoryTask task)
        {
            switch (random.Next(20))
            {
                case 0:
                    task.Restart();
                    break;
                case < 4:
                    await task.CommitAsync(default);
                    break;
                case < 10 when task.Calls.Count > 0:
                    await task.RunAsync(task.Calls[random.Next(task.Calls.Count)], default);
                    break;
                default:
                    task.Poll(random.Next(1, 9));
                    task.Core.Process(random.Next(1, 9));
                    break;
            }
        }
    }
}
