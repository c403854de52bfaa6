using System.Text.Json.Serialization;
using Moldau.Client.Serialization;

namespace Moldau.Streams.Tests.Generated;

/// <summary>
/// Builds a random topology from a seed, and beside each operator computes with LINQ what it must give for the whole input. Each stream is
/// written to <c>out</c>, and each table to <c>tables</c>, with its number before the key.
/// </summary>
internal sealed class GeneratedApplication
{
    public const int OperatorsMax = 6;

    private const int RecordsMax = 300;

    private readonly TopologyBuilder app;
    private readonly Random random;

    // Chooses which operators fail halfway through a record.
    private readonly Random failures;
    private readonly GeneratedInput input;
    private readonly Func<long, CancellationToken, Task> call;
    private readonly Table<string, long> rows;
    private readonly List<Flow> flows = [];

    /// <param name="app">The builder.</param>
    /// <param name="seed">The seed.</param>
    /// <param name="input">The input.</param>
    /// <param name="call">The wait within an asynchronous call for a value.</param>
    public GeneratedApplication(TopologyBuilder app, int seed, GeneratedInput input, Func<long, CancellationToken, Task> call)
    {
        (this.app, random, this.input, this.call) = (app, new Random(seed), input, call);
        failures = new Random(~seed);
        Func<long, DateTimeOffset>? time = input.HasTimeInValues ? GeneratedInput.TimeOf : null;
        app.DeadLetters("failed");
        rows = (seed / 2 % 4) switch
        {
            2 => app.Stream<string, long>("rows", time).Select(GeneratedInput.NumberOf).ToTable("rows"),
            3 => app.Table<string, long>("rows", time: time).Select(GeneratedInput.NumberOf).Materialize("numbers"),
            _ => app.Table<string, long>("rows", time: time).Select(GeneratedInput.NumberOf),
        };
        foreach (string topic in GeneratedInput.Topics[..2])
            Add(
                new Flow(
                    app.Stream<string, long>(topic, time).Select(GeneratedInput.NumberOf),
                    [.. input.Of(topic).Where(static each => each.Value is not null)]
                ),
                topic
            );
        for (int left = random.Next(2, OperatorsMax + 1); left > 0; left--)
            AddOperator(random.Next(3) > 0 ? flows[^1] : Any());
        AddSum(Any());
        AddTables();
    }

    public static SerdeSet Serdes { get; } = SerdeSet.Default.WithJson(TallyJson.Default);

    public List<string> Description { get; } = [];

    /// <summary>Gets the records of <c>out</c>, in any order.</summary>
    public List<string> Records { get; } = [];

    /// <summary>Gets the rows that <c>tables</c> ends with.</summary>
    public List<string> Rows { get; } = [];

    /// <summary>Gets the rows that some changelogs end with.</summary>
    public Dictionary<string, Dictionary<string, long>> Changelogs { get; } = [];

    private string Name => $"s{flows.Count}";

    private TimeSpan Grace => Ms(input.DisorderMs);

    /// <summary>Makes this a later version: every other deploy adds a store that the results do not depend on, and the next one removes it.</summary>
    /// <param name="deploys">The number of deploys so far.</param>
    /// <param name="isRollback">Whether the latest removal goes without <c>Forget</c>, which needs a commit of the first version.</param>
    public void AddChangesOf(int deploys, bool isRollback = false)
    {
        if (deploys % 2 == 1)
        {
            app.Forget($"feature-{deploys}");
            flows[0].Stream.Where(static value => value > 500).GroupByKey().Count($"feature-{deploys}");
        }

        // A task that has not committed between two deploys still names the store of an earlier version.
        app.Forget(Enumerable.Range(0, Math.Max(deploys - (isRollback ? 1 : 0), 0)).Select(static earlier => $"feature-{earlier}"));
    }

    /// <summary>Adds the stores that deploys have added or changed, whose content must be the same as if they had always been there.</summary>
    public void Add(GeneratedChanges changes) => changes.Describe(app, input, (flows[1].Stream, rows, LatestRows()), Changelogs);

    private static TimeSpan Ms(long ms) => TimeSpan.FromMilliseconds(ms);

    private static bool IsBad(long value) => value % 11 == 0;

    private static long Checked(string key, long value) => IsBad(value) && !Event.Closes(key) ? throw new FormatException("bad") : value;

    private static long Combine(long left, long right) => ((left * 31) + right) % 997;

    private static Event[] Good(IEnumerable<Event> events) => [.. events.Where(static each => !IsBad(each.Value!.Value))];

    private static Event Total(string key, long startMs, IEnumerable<Event> members) =>
        new("", key, Combine(members.Sum(static each => each.Value!.Value), startMs), members.Max(static each => each.TimeMs));

    private static IEnumerable<long> Twice(string key, long value)
    {
        yield return value;
        yield return Checked(key, value) + 1;
    }

    private static Event[] Twice(Event each) => [each, each with { Value = each.Value + 1 }];

    private Flow Any() => flows[random.Next(flows.Count)];

    private long Duration() => GeneratedInput.Tick * random.Next(1, 200);

    private void Add(Flow flow, string what)
    {
        string name = Name;
        Description.Add($"{name} = {what}");
        flow.Stream.Where(static (key, _) => !Event.Closes(key)).KeyBy((key, _) => $"{name} {key}").To("out");
        Records.AddRange(flow.Model.Select(each => $"{name} {each}"));
        flows.Add(flow);
    }

    private void AddOperator(Flow flow)
    {
        bool isInOrder = input.DisorderMs == 0;
        (Flow other, int kind) = (Any(), random.Next(flow.Model.Length > RecordsMax ? 4 : 14));
        (string what, Flow result) = kind switch
        {
            0 => (
                "select",
                flow with
                {
                    Stream = flow.Stream.Select(static (key, value) => Checked(key, value)),
                    Model = Good(flow.Model),
                }
            ),
            1 or 2 => ("calls", Call(flow)),
            3 or 4 => ("new keys", Rekey(flow)),
            5 => ($"merge s{flows.IndexOf(other)}", new(flow.Stream.Merge(other.Stream), [.. flow.Model, .. other.Model])),
            6 when failures.Next(2) == 0 => (
                "twice, failing between",
                new(flow.Stream.SelectMany(Twice), [.. Good(flow.Model).SelectMany(Twice)])
            ),
            6 => (
                "twice",
                flow with
                {
                    Stream = flow.Stream.SelectMany(static value => new[] { value, value + 1 }),
                    Model = [.. flow.Model, .. flow.Model.Select(static each => each with { Value = each.Value + 1 })],
                }
            ),
            7 or 8 when isInOrder => ("lookup", LookUp(flow)),
            9 when isInOrder => ("timers", Timers(flow)),
            10 or 11 when other.Model.Length <= RecordsMax => ($"join s{flows.IndexOf(other)}", Join(flow, other)),
            _ => ("windows", Windows(flow)),
        };
        Add(result, $"s{flows.IndexOf(flow)} {what}");
    }

    private Flow Call(Flow flow)
    {
        RecordStream<string, long> results = flow.Stream.SelectAsync(
            async (key, value, stop) =>
            {
                await call(value, stop);
                return Checked(key, value);
            },
            parallel: random.Next(1, 33)
        );
        return flow with
        {
            Stream = results.OnFailure(static calls => calls.PauseOn<HttpRequestException>().SkipRetriesOn<FormatException>()),
            Model = Good(flow.Model),
        };
    }

    private Flow Rekey(Flow flow)
    {
        int keys = random.Next(1, 7);
        return new(
            flow.Stream.KeyBy((key, value) => Event.Closes(key) ? key : $"k{value % keys}", Name),
            [.. flow.Model.Select(each => each with { Key = $"k{each.Value % keys}" })]
        );
    }

    private Flow LookUp(Flow flow)
    {
        Event[] changes = input.Of("rows");
        var joined =
            from each in flow.Model
            let row = changes.LastOrDefault(change => change.Key == each.Key && change.TimeMs <= each.TimeMs)?.Value
            select each with
            {
                Value = Combine(each.Value!.Value, row is { } value && !IsBad(value) ? value : 0),
            };
        return new(flow.Stream.LeftJoin(rows.Select(static (key, value) => Checked(key, value)), Combine), [.. joined]);
    }

    private Flow Timers(Flow flow)
    {
        long delayMs = Duration() + (1L << (flows.Count - 2));
        bool fails = failures.Next(3) > 0;
        RecordStream<string, long> fired = flow.Stream.Process<Tally, long>(
            Name,
            (value, context) =>
            {
                Tally tally = context.State ?? new();
                tally.Sum += value;
                context.State = tally;
                context.SetTimer(context.Time + Ms(delayMs));
                if (!fails || !IsBad(value) || Event.Closes(context.Key))
                    return;
                context.Emit(value);
                Checked(context.Key, value);
            },
            static context => context.Emit(context.State!.Sum % 997)
        );
        Event[] counted = fails ? Good(flow.Model) : flow.Model;
        var model =
            from timer in counted.Select(each => (each.Key, DueMs: each.TimeMs + delayMs)).Distinct()
            let sum = counted.Where(each => each.Key == timer.Key && each.TimeMs < timer.DueMs).Sum(static each => each.Value)
            select new Event("", timer.Key, sum % 997, timer.DueMs);
        return new(fired, [.. model]);
    }

    private Flow Join(Flow left, Flow right)
    {
        (long beforeMs, long afterMs, int kind) = (random.Next(2) * Duration(), random.Next(2) * Duration(), random.Next(3));
        JoinWindow window = Windowing.Between(Ms(beforeMs), Ms(afterMs), Grace);
        Func<long, long, long> pair = static (first, second) => Checked("k", Combine(first, second));
        RecordStream<string, long> joined = kind switch
        {
            0 => left.Stream.Join(right.Stream, window, pair, Name),
            1 => left.Stream.LeftJoin(right.Stream, window, pair, Name),
            _ => left.Stream.OuterJoin(right.Stream, window, pair, Name),
        };
        var pairs = (
            from x in left.Model
            join y in right.Model on x.Key equals y.Key
            where y.TimeMs >= x.TimeMs - beforeMs && y.TimeMs <= x.TimeMs + afterMs
            select (x, y)
        ).ToList();
        Event[] model =
        [
            .. pairs.Select(static each => new Event(
                "",
                each.x.Key,
                Combine(each.x.Value!.Value, each.y.Value!.Value),
                Math.Max(each.x.TimeMs, each.y.TimeMs)
            )),
            .. left
                .Model.Where(x => kind > 0 && !pairs.Exists(each => each.x == x))
                .Select(static x => x with { Value = Combine(x.Value!.Value, 0) }),
            .. right
                .Model.Where(y => kind > 1 && !pairs.Exists(each => each.y == y))
                .Select(static y => y with { Value = Combine(0, y.Value!.Value) }),
        ];
        joined = joined.Where(static (key, _) => !Event.Closes(key)).Merge(left.Stream.Where(static (key, _) => Event.Closes(key)));
        return new(joined, Good(model));
    }

    private Flow Windows(Flow flow)
    {
        (long sizeMs, int parts, int kind) = (Duration(), random.Next(1, 3), random.Next(flow.Model.Length > RecordsMax ? 2 : 3));
        bool fails = failures.Next(2) == 0;
        Func<long, long> check = fails ? FailingInWindow(kind == 1 ? parts : 1) : static value => value;
        GroupedStream<string, long> grouped = flow.Stream.Select(static (key, value) => Event.Closes(key) ? 1 : value).GroupByKey();
        WindowedTable<string, Tally> sums =
            kind == 0
                ? grouped
                    .Window(Windowing.Session(Ms(sizeMs), Grace + Ms(1)))
                    .Aggregate(Name, new Tally(), Add, static (sum, other) => other.Add(sum.Sum))
                : grouped
                    .Window(kind == 1 ? Windowing.Hopping(Ms(sizeMs), Ms(sizeMs / parts), Grace) : Windowing.Sliding(Ms(sizeMs), Grace))
                    .Aggregate(Name, new Tally(), Add);
        var model =
            from key in (fails ? Good(flow.Model) : flow.Model).GroupBy(static each => each.Key)
            let times = key.Select(static each => each.TimeMs).Order().ToArray()
            from window in (kind == 0 ? Sessions(times, sizeMs) : times.SelectMany(WindowsOf)).Distinct()
            let members = key.Where(each => each.TimeMs >= window.Start && each.TimeMs <= window.Last)
            where members.Any()
            select Total(key.Key, window.Start, members);
        RecordStream<Windowed<string>, long> finals = sums.WhenClosed()
            .Select(static (window, sum) => Combine(sum.Sum, window.Start.ToUnixTimeMilliseconds()));
        return new(finals.KeyBy(static (window, _) => window.Key, Name), [.. model]);

        Tally Add(Tally sum, long value) => sum.Add(value).Add(check(value) - value);

        IEnumerable<(long Start, long Last)> WindowsOf(long timeMs) =>
            kind == 1
                ? Enumerable
                    .Range(0, parts)
                    .Select(i => ((timeMs / (sizeMs / parts)) - i) * (sizeMs / parts))
                    .Select(start => (start, start + sizeMs - 1))
                : [(timeMs - sizeMs, timeMs), (timeMs + 1, timeMs + 1 + sizeMs)];
    }

    private static IEnumerable<(long Start, long Last)> Sessions(long[] times, long gapMs) =>
        from start in times
        where !times.Any(time => time < start && time >= start - gapMs)
        select (start, times.Aggregate(start, (last, time) => time > last && time <= last + gapMs ? time : last));

    // A bad value fails only in the last of its windows.
    private static Func<long, long> FailingInWindow(int windows)
    {
        int calls = 0;
        return value => IsBad(value) && ++calls % windows == 0 ? Checked("k", value) : value;
    }

    // The accumulator is changed before the value is checked.
    private void AddSum(Flow flow)
    {
        Table<string, Tally> sums = flow
            .Stream.Where(static (key, _) => !Event.Closes(key))
            .GroupByKey()
            .Aggregate("sums", new Tally(), static (tally, value) =>
            {
                tally.Sum += value;
                Checked("k", value);
                return tally;
            });
        Dictionary<string, long> totals = Good(flow.Model)
            .GroupBy(static each => each.Key)
            .ToDictionary(static key => key.Key, static key => key.Sum(static each => each.Value!.Value));
        Table<string, long> table = sums.Select(static tally => tally.Sum);
        Write("sums", table, totals.Select(static row => (row.Key, row.Value)));
        AddJoin(table, totals);
    }

    private void AddJoin(Table<string, long> left, Dictionary<string, long> model)
    {
        (int kind, Dictionary<string, long> latest) = (random.Next(3), LatestRows());
        Table<string, long> right = rows.Where(static (key, _) => !Event.Closes(key));
        Func<long, long, long> pair = static (first, second) => Checked("k", Combine(first, second));
        Table<string, long> joined =
            kind == 0 ? left.Join(right, pair)
            : kind == 1 ? left.LeftJoin(right, pair)
            : left.OuterJoin(right, pair);
        var pairs =
            from key in kind == 0 ? model.Keys.Intersect(latest.Keys)
            : kind == 1 ? model.Keys
            : model.Keys.Union(latest.Keys)
            select (key, Value: Combine(model.GetValueOrDefault(key), latest.GetValueOrDefault(key)));
        Write("joined", random.Next(2) == 0 ? joined : joined.Materialize("joined"), pairs.Where(static each => !IsBad(each.Value)));
    }

    private Dictionary<string, long> LatestRows() =>
        input
            .Of("rows")
            .GroupBy(static each => each.Key)
            .Where(static key => key.Last().Value is not null)
            .ToDictionary(static key => key.Key, static key => key.Last().Value!.Value);

    private void AddTables()
    {
        Dictionary<string, long> latest = LatestRows();
        Table<string, long> own = rows.Where(static (key, _) => !Event.Closes(key));
        Table<string, long> groups = own.Select(static (key, value) => Checked(key, value))
            .GroupBy(static value => $"g{Checked("k", value + 1) % 3}", "groups")
            .Aggregate("groups", 0L, static (sum, value) => sum + Checked("k", value + 2) - 2, static (sum, value) => sum - value);
        IEnumerable<long> counted = latest.Values.Where(static value => !IsBad(value) && !IsBad(value + 1) && !IsBad(value + 2));
        Write("groups", groups, counted.GroupBy(static value => $"g{(value + 1) % 3}", static (key, all) => (key, all.Sum())));
        if (random.Next(2) == 0)
            return;
        var pairs =
            from row in latest
            join other in latest on $"k{row.Value % 4}" equals other.Key
            select (row.Key, Value: Combine(row.Value, other.Value));
        Write(
            "foreign",
            own.Join(rows, static value => $"k{value % 4}", static (row, other) => Checked("k", Combine(row, other)), "foreign"),
            pairs.Where(static pair => !IsBad(pair.Value))
        );
    }

    // 0 stands for a row that is missing.
    private void Write(string name, Table<string, long> table, IEnumerable<(string Key, long Value)> model)
    {
        table.ToStream().ReplaceTombstones(static _ => 0).KeyBy((key, _) => $"{name} {key}").To("tables");
        Rows.AddRange(model.Where(static row => row.Value != 0).Select(row => $"{name} {row.Key}={row.Value}"));
    }

    private sealed record Flow(RecordStream<string, long> Stream, Event[] Model);
}

internal sealed class Tally
{
    public long Sum { get; set; }

    public Tally Add(long value)
    {
        Sum += value;
        return this;
    }
}

/// <summary>A <see cref="Tally"/> whose member was renamed.</summary>
internal sealed record RenamedTally(long Total);

/// <summary>A <see cref="Tally"/> whose member was renamed, with a getter of the old name.</summary>
internal sealed record ForwardingTally(long Value)
{
    public long Sum => Value;
}

/// <summary>A <see cref="Tally"/> that keeps a part of its sum where JSON does not see it.</summary>
internal sealed class LeakingTally
{
    private long odd;

    public long Sum { get; set; }

    public long Read() => Sum + odd;

    public LeakingTally Add(long value)
    {
        (Sum, odd) = (Sum + (value / 2 * 2), odd + (value % 2));
        return this;
    }
}

[JsonSerializable(typeof(Tally)), JsonSerializable(typeof(RenamedTally))]
[JsonSerializable(typeof(ForwardingTally)), JsonSerializable(typeof(LeakingTally))]
internal sealed partial class TallyJson : JsonSerializerContext;
