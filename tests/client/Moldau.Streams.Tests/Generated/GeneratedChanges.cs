using System.Collections.Immutable;
using System.Text.RegularExpressions;

namespace Moldau.Streams.Tests.Generated;

/// <summary>
/// The stores that deploys add to a generated application, their versions, and the type of one of them. Each must end with the content that it
/// would have if it had always been there, so a deploy that cannot give that has to be refused.
/// </summary>
internal sealed record GeneratedChanges
{
    // The names of each feature, in the order of its data.
    private static readonly string[][] Features =
    [
        ["latest"],
        ["referred", "referred-doubled"],
        ["both"],
        ["by-rest", "rests", "by-nothing", "all-rests"],
        ["typed", "typed-sums"],
        ["by-parity", "parities"],
        ["to-windows", "windows", "from-windows", "window-sums"],
        ["spans", "by-count", "span-counts", "by-none", "all-spans"],
    ];

    /// <summary>The feature whose type changes. From it on, features need the history of a stream, and so a version when they are added.</summary>
    public const int FirstOfHistory = 4;

    public enum TallyType
    {
        Plain,
        Renamed,
        Forwarding,
        Leaking,
    }

    public ImmutableSortedSet<int> Added { get; init; } = [];

    public ImmutableDictionary<string, int> Versions { get; init; } = ImmutableDictionary<string, int>.Empty;

    public TallyType Type { get; init; }

    /// <summary>Gets the number of groups of a regrouping, which changes without a version.</summary>
    public int Groups { get; init; } = 2;

    /// <summary>Returns the next version. A careless one leaves out declarations that it needs.</summary>
    public GeneratedChanges Next(Random random, bool isCareless)
    {
        if (isCareless && Added.Contains(FirstOfHistory) && random.Next(3) == 0)
            return this with { Type = (TallyType)random.Next(4) };
        int feature = random.Next(Features.Length);
        string[] names = Features[feature];
        GeneratedChanges next = this with { Added = Added.Add(feature), Groups = random.Next(1, 5) };
        if (feature == FirstOfHistory)
            next = next with { Type = (TallyType)random.Next(isCareless ? 4 : 3) };
        if (!Added.Contains(feature))
            return feature < FirstOfHistory || (isCareless && random.Next(2) == 0) ? next : next.Rebuild(names);
        return next.Rebuild(isCareless ? names.Where(_ => random.Next(3) == 0) : names);
    }

    /// <summary>Returns the version that a refusal advises; null if it names none.</summary>
    public GeneratedChanges? Follow(TopologyException refusal)
    {
        string[] names = [.. Regex.Matches(refusal.Message, "Version\\(\"([^\"]+)\"").Select(static call => call.Groups[1].Value)];
        return names.Length > 0 ? Rebuild(names)
            : refusal.Message.Contains("has JSON with the member", StringComparison.Ordinal) ? Rebuild(["typed"])
            : null;
    }

    /// <summary>Adds the operators to a topology, and what their changelogs must end with to a model.</summary>
    public void Describe(
        TopologyBuilder app,
        GeneratedInput input,
        (RecordStream<string, long> Stream, Table<string, long> Table, Dictionary<string, long> Rows) given,
        Dictionary<string, Dictionary<string, long>> model
    )
    {
        foreach ((string name, int version) in Versions)
            app.Version(name, version);
        (RecordStream<string, long> stream, Dictionary<string, long> rows) = (given.Stream, given.Rows);
        Table<string, long> table = given.Table.Where(static (key, _) => !Event.Closes(key));
        Event[] events = [.. input.Of("b").Where(static each => each.Value is not null)];
        foreach (int feature in Added)
        {
            string store = Features[feature][^1];
            IEnumerable<(string Key, long Value)> parts = feature switch
            {
                0 => Latest(stream, input.Of("b")),
                1 => Referred(table, rows),
                2 => Both(table, given.Table, rows),
                3 => Rests(table, rows),
                4 => Typed(stream, events),
                5 => Parities(stream, events),
                6 => Windows(stream, events, input.DisorderMs),
                _ => Spans(stream, events, input.DisorderMs),
            };
            model[$"app-{store}{(VersionOf(store) > 1 ? $"-v{VersionOf(store)}" : "")}-changelog"] = parts
                .GroupBy(static each => each.Key)
                .ToDictionary(static key => key.Key, static key => key.Sum(static each => each.Value));
        }
    }

    public override string ToString() => $"[{string.Join(' ', Added)}] {Type} {string.Join(' ', Versions)}";

    private int VersionOf(string name) => Versions.GetValueOrDefault(name, 1);

    private GeneratedChanges Rebuild(IEnumerable<string> names) =>
        this with
        {
            Versions = Versions.SetItems(names.Select(name => KeyValuePair.Create(name, VersionOf(name) + 1))),
        };

    // Each version computes other values, so rows that an earlier one has left would show.
    private IEnumerable<(string, long)> Latest(RecordStream<string, long> stream, Event[] events)
    {
        int version = VersionOf("latest");
        stream.Select(value => value + version).ToTable("latest");
        return from key in events.Where(static each => each.Value is not null || !each.IsUndecodable).GroupBy(static each => each.Key)
            where key.Last().Value is not null
            select (key.Key, key.Last().Value!.Value + version);
    }

    private IEnumerable<(string, long)> Referred(Table<string, long> table, Dictionary<string, long> rows)
    {
        int keys = VersionOf("referred") + 2;
        table
            .Join(table, value => $"k{value % keys}", static (row, other) => row + other, "referred")
            .Select(static sum => 2 * sum)
            .Materialize("referred-doubled");
        return from row in rows
            join other in rows on $"k{row.Value % keys}" equals other.Key
            select (row.Key, 2 * (row.Value + other.Value));
    }

    private IEnumerable<(string, long)> Both(Table<string, long> table, Table<string, long> all, Dictionary<string, long> rows)
    {
        int divisor = VersionOf("both") + 1;
        table.Where(value => value % divisor > 0).Join(all, static (row, same) => row + same).Materialize("both");
        return rows.Where(row => row.Value % divisor > 0).Select(static row => (row.Key, 2 * row.Value));
    }

    // Whichever version has chosen the group of a row, the groups together have each row once, and none has less than no rows.
    private IEnumerable<(string, long)> Rests(Table<string, long> table, Dictionary<string, long> rows)
    {
        table
            .GroupBy(value => $"g{value % Groups}", "by-rest")
            .Count("rests")
            .GroupBy(static _ => "all", "by-nothing")
            .Aggregate("all-rests", 0L, static (sum, count) => sum + Math.Abs(count), static (sum, count) => sum - Math.Abs(count));
        return [("all", rows.Count)];
    }

    private IEnumerable<(string, long)> Typed(RecordStream<string, long> stream, Event[] events)
    {
        GroupedStream<string, long> grouped = stream.GroupByKey();
        Table<string, long> sums = Type switch
        {
            TallyType.Plain => grouped.Aggregate("typed", new Tally(), static (sum, value) => sum.Add(value)).Select(static sum => sum.Sum),
            TallyType.Renamed => grouped
                .Aggregate("typed", new RenamedTally(0), static (sum, value) => new(sum.Total + value))
                .Select(static sum => sum.Total),
            TallyType.Forwarding => grouped
                .Aggregate("typed", new ForwardingTally(0), static (sum, value) => new(sum.Value + value))
                .Select(static sum => sum.Value),
            _ => grouped.Aggregate("typed", new LeakingTally(), static (sum, value) => sum.Add(value)).Select(static sum => sum.Read()),
        };
        sums.Materialize("typed-sums");
        return events.Select(static each => (each.Key, each.Value!.Value));
    }

    private IEnumerable<(string, long)> Parities(RecordStream<string, long> stream, Event[] events)
    {
        int factor = VersionOf("parities");
        stream
            .Where(static (key, _) => !Event.Closes(key))
            .GroupBy(static value => $"p{value % 2}", "by-parity")
            .Aggregate("parities", 0L, (sum, value) => sum + (factor * value));
        return events.Select(each => ($"p{each.Value % 2}", factor * each.Value!.Value));
    }

    private IEnumerable<(string, long)> Windows(RecordStream<string, long> stream, Event[] events, long graceMs)
    {
        long sizeMs = GeneratedInput.Tick * 50 * VersionOf("windows");

        // Count would count the tombstones, which Where drops.
        stream
            .Where(static _ => true)
            .Repartition("to-windows")
            .GroupByKey()
            .Window(Windowing.Tumbling(TimeSpan.FromMilliseconds(sizeMs), TimeSpan.FromMilliseconds(graceMs)))
            .Count("windows")
            .WhenClosed()
            .GroupBy(static (window, _) => window.Key, "from-windows")
            .Aggregate("window-sums", 0L, static (sum, count) => sum + (count * count));
        return from window in events.GroupBy(each => (each.Key, each.TimeMs / sizeMs))
            select (window.Key.Key, (long)window.Count() * window.Count());
    }

    // As in Rests, the groups together have each window once.
    private IEnumerable<(string, long)> Spans(RecordStream<string, long> stream, Event[] events, long graceMs)
    {
        long sizeMs = GeneratedInput.Tick * 300 * VersionOf("spans");
        stream
            .Where(static _ => true)
            .GroupByKey()
            .Window(Windowing.Tumbling(TimeSpan.FromMilliseconds(sizeMs), TimeSpan.FromMilliseconds(graceMs)))
            .Count("spans")
            .Where(static (window, _) => !Event.Closes(window.Key))
            .GroupBy(count => $"g{Groups}-{count % 2}", "by-count")
            .Count("span-counts")
            .GroupBy(static _ => "all", "by-none")
            .Aggregate("all-spans", 0L, static (sum, count) => sum + Math.Abs(count), static (sum, count) => sum - Math.Abs(count));
        return [("all", events.DistinctBy(each => (each.Key, each.TimeMs / sizeMs)).Count())];
    }
}
