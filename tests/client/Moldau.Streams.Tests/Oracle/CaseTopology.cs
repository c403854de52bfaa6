namespace Moldau.Streams.Tests.Oracle;

/// <summary>Builds the topology of a case. <c>Oracle.java</c> is its twin.</summary>
internal sealed class CaseTopology
{
    private readonly TopologyBuilder app = new("app");
    private readonly Dictionary<string, RecordStream<string, string>> streams = [];
    private readonly Dictionary<string, Table<string, string>> tables = [];

    /// <param name="operators">For each operator: "op", its id, its kind, its inputs and its parameters.</param>
    public static Topology Build(IEnumerable<string[]> operators)
    {
        var self = new CaseTopology();
        foreach (string[] op in operators)
        {
            string id = op[1];
            object result = op[2] switch
            {
                "stream" => self.app.Stream<string, string>(id),
                "timed" => self.app.Stream<string, string>(id, static value => DateTimeOffset.FromUnixTimeMilliseconds(Sum(value) - 'a')),
                "table" => self.app.Table<string, string>(id),
                _ => self.streams.TryGetValue(op[3], out var stream)
                    ? self.OfStream(id, stream, op)
                    : self.OfTable(id, self.tables[op[3]], op),
            };
            (
                result is Table<string, string> table
                    ? (self.tables[id] = table).ToStream()
                    : self.streams[id] = (RecordStream<string, string>)result
            ).To($"o{id}");
        }

        return self.app.Build();
    }

    private static TimeSpan Ms(string text) => TimeSpan.FromMilliseconds(long.Parse(text));

    private static int Sum(string text) => text.Sum(static letter => letter);

    private static string? KeyOf(string value) => Sum(value) % 7 == 0 ? null : $"k{Sum(value) % 3}";

    private static string Append(string text, string more) => (text + more)[Math.Max(0, text.Length + more.Length - 20)..];

    private static string Pair(string? left, string? right) => Append(left ?? "_", $"+{right ?? "_"}");

    private static RecordStream<string, string> InWindows(string id, RecordStream<string, string> stream, string[] op)
    {
        GroupedStream<string, string> grouped = (op[4] == "count" ? stream : stream.Where(static _ => true)).GroupByKey();
        RecordStream<Windowed<string>, string> results;
        if (op[2] == "session")
        {
            var sessions = grouped.Window(Windowing.Session(Ms(op[6]), Ms(op[8])));
            results =
                op[4] == "count"
                    ? Results(sessions.Count(id))
                    : Results(op[4] == "reduce" ? sessions.Aggregate(id, Append) : sessions.Aggregate(id, "^", Append, Append));
        }
        else
        {
            var windows = grouped.Window(
                op[2] == "hopping" ? Windowing.Hopping(Ms(op[6]), Ms(op[7]), Ms(op[8])) : Windowing.Sliding(Ms(op[6]), Ms(op[8]))
            );
            results =
                op[4] == "count"
                    ? Results(windows.Count(id))
                    : Results(op[4] == "reduce" ? windows.Aggregate(id, Append) : windows.Aggregate(id, "^", Append));
        }

        results.To($"w{id}");
        return results
            .Select(static (key, value) => Append(value, $"{key.End.ToUnixTimeMilliseconds()}"))
            .KeyBy(static (key, _) => key.Key, $"r{id}");

        RecordStream<Windowed<string>, string> Results<T>(WindowedTable<string, T> table) =>
            (op[5] == "final" ? table.WhenClosed() : table.ToStream()).Select(static value => $"{value}");
    }

    private object OfStream(string id, RecordStream<string, string> stream, string[] op)
    {
        switch (op[2])
        {
            case "branch":
                var (even, others) = stream.Branch(static value => Sum(value) % 2 == 0);
                return even.Select(static value => value + "x").Merge(others);
            case "global":
                GlobalTable<string, string> global = app.GlobalTable<string, string>($"g{id}");
                return op[4] == "inner" ? stream.Join(global, KeyOf, Pair) : stream.LeftJoin(global, KeyOf, Pair);
            case "pair":
                JoinWindow window = Windowing.Between(Ms(op[6]), Ms(op[7]), Ms(op[8]));
                return op[5] switch
                {
                    "inner" => stream.Join(streams[op[4]], window, Pair, id),
                    "left" => stream.LeftJoin(streams[op[4]], window, Pair, id),
                    _ => stream.OuterJoin(streams[op[4]], window, Pair, id),
                };
        }

        return op[2] switch
        {
            "where" => stream.Where(static value => Sum(value) % 3 != 0),
            "select" => stream.Select(static value => value + "x"),
            "many" => stream.SelectMany(static value => new[] { value + "0", value + "1" }.Take(Sum(value) % 3)),
            "key" => stream.KeyBy(static value => KeyOf(value)!).Where(static (key, _) => key is not null).Repartition($"r{id}"),
            "rekey" => stream.KeyBy(static value => KeyOf(value)!, $"r{id}"),
            "peek" => stream.Peek(static (_, value) => Assert.NotNull(value)),
            "process" => stream.Process<string, string>(id, static (value, context) =>
                context.Emit(context.State = Append(context.State ?? "^", value))
            ),
            "merge" => stream.Merge(streams[op[4]]),
            "latest" => stream.ToTable(id),
            "count" => stream.GroupByKey().Count(id).Select(static count => $"{count}"),
            "reduce" => stream.GroupByKey().Aggregate(id, Append),
            "group" => stream
                .GroupBy(KeyOf, $"r{id}")
                .Aggregate(id, "^", static (sum, value) => Sum(value) % 5 == 0 ? null! : Append(sum, value)),
            "lookup" => op[5] == "inner" ? stream.Join(tables[op[4]], Pair) : stream.LeftJoin(tables[op[4]], Pair),
            _ => InWindows(id, stream, op),
        };
    }

    private object OfTable(string id, Table<string, string> table, string[] op) =>
        op[2] switch
        {
            "where" => table.Where(static value => Sum(value) % 3 != 0),
            "select" => table.Select(static value => value + "x"),
            "store" => table.Materialize(id),
            "changes" => table.ToStream(),
            "count" => table.GroupBy(KeyOf, $"r{id}").Count(id).Select(static count => $"{count}"),
            "group" => table
                .GroupBy(KeyOf, $"r{id}")
                .Aggregate(id, "^", Append, static (sum, value) => Sum(value) % 5 == 0 ? null : Append(sum, $"-{value}")),
            "foreign" => op[5] == "inner" ? table.Join(tables[op[4]], KeyOf, Pair, id) : table.LeftJoin(tables[op[4]], KeyOf, Pair, id),
            _ => op[5] switch
            {
                "inner" => table.Join(tables[op[4]], Pair),
                "left" => table.LeftJoin(tables[op[4]], Pair),
                _ => table.OuterJoin(tables[op[4]], Pair),
            },
        };
}
