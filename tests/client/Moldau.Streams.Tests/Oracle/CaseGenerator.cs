namespace Moldau.Streams.Tests.Oracle;

/// <summary>
/// Generates a topology, whose every operator also writes to a topic, and inputs that are late, null and out of order. Topologies are trees:
/// if a record could reach a join on two ways through topics, the order of arrival would be open.
/// </summary>
internal sealed class CaseGenerator(int seed)
{
    private readonly Random random = new(seed);
    private readonly List<string> operators = [];
    private readonly List<string> topics = [];

    public IEnumerable<string> Generate()
    {
        bool isOuter = seed % 8 == 0;
        int graceMs = random.Next(12);
        if (isOuter)
            Add("pair", Add("stream"), Add("stream"), Pick("left", "outer"), random.Next(12), random.Next(12), graceMs);
        else
            _ = random.Next(3) == 0 ? Table(random.Next(1, 4)) : Stream(random.Next(1, 4));

        // RocksDB is the default of Kafka Streams, and takes ten times as long. Joins of streams need it: in the store in memory,
        // and only there, a tombstone expires older records.
        bool needsRocksDb = seed % 5 == 0 || operators.Exists(static line => line.Split(' ')[2] == "pair");
        return
        [
            $"case {seed} {(needsRocksDb ? "RocksDB" : "InMemory")}",
            .. operators,
            .. isOuter ? OuterInputs(graceMs) : Inputs(),
            "end",
        ];
    }

    private IEnumerable<string> Inputs()
    {
        int nowMs = Pick(0, 0, 40, 119_960);
        for (int i = 0; i < 30; i++)
            yield return Input((nowMs += random.Next(5)) - Pick(0, 0, random.Next(8), random.Next(30)));
    }

    /// <summary>
    /// Kafka Streams sends a record without a partner up to one window later than it is due, and a partner beyond the grace could still meet it.
    /// So late records come only after a leap of time, which has made it send all earlier ones.
    /// </summary>
    private IEnumerable<string> OuterInputs(int graceMs)
    {
        int nowMs = Pick(0, 0, 40, 119_960);
        for (int i = 0; i < 20; i++)
            yield return Input((nowMs += random.Next(5)) - random.Next(graceMs + 1));
        int earlierMs = nowMs;
        yield return $"in {Pick([.. topics])} leap a {nowMs += 40}";
        for (int i = 0; i < 20; i++)
            yield return Input(random.Next(2) == 0 ? earlierMs - random.Next(30) : (nowMs += random.Next(5)) - random.Next(graceMs + 1));
        yield return $"in {topics[0]} leap a {nowMs + 1000}";
    }

    private string Input(int timeMs)
    {
        string topic = Pick([.. topics]);
        string key = random.Next(15) == 0 && topic[0] != 'g' ? "~" : $"k{random.Next(3)}";
        return $"in {topic} {key} {(random.Next(8) == 0 ? '~' : (char)('a' + random.Next(26)))} {Math.Max(0, timeMs)}";
    }

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    private string Add(params object[] parts)
    {
        string id = $"n{operators.Count}";
        operators.Add($"op {id} {string.Join(' ', parts)}");
        if (parts[0] is "stream" or "timed" or "table" or "global")
            topics.Add(parts[0] is "global" ? $"g{id}" : id);
        return id;
    }

    private string Stream(int depth)
    {
        int size = random.Next(1, 12);
        return (depth == 0 ? -1 : random.Next(12)) switch
        {
            -1 => Add(random.Next(8) == 0 ? "timed" : "stream"),
            0 or 1 or 11 => Add(Pick("where", "select", "many", "key", "rekey", "branch", "peek", "process"), Stream(depth - 1)),
            2 => Add("merge", Stream(depth - 1), Stream(0)),
            3 => Add("changes", Table(depth - 1)),
            4 => Add("lookup", Stream(depth - 1), Table(depth - 1), Pick("inner", "left")),
            5 => Add("global", Stream(depth - 1), Pick("inner", "left")),
            6 => Add("pair", Stream(depth - 1), Stream(0), "inner", size, random.Next(12), random.Next(12)),
            _ => Add(
                Pick("hopping", "sliding", "session"),
                Stream(depth - 1),
                Pick("count", "reduce", "seed"),
                Pick("updates", "final"),
                size,
                random.Next((size + 2) / 3, size + 1),
                Pick(0, random.Next(12))
            ),
        };
    }

    /// <summary>Kafka Streams passes on the seed as the old value of a new key, which a regrouping then subtracts. A store hides that.</summary>
    private string Aggregate(string kind, string input) => kind is "count" or "group" ? Add("store", Add(kind, input)) : Add(kind, input);

    private string Table(int depth) =>
        (depth == 0 ? -1 : random.Next(6)) switch
        {
            -1 => Add("table"),
            0 or 1 => Add(Pick("where", "select", "store", "count", "group"), Table(depth - 1)),
            2 => Aggregate(Pick("latest", "count", "reduce", "group"), Stream(depth - 1)),
            3 or 4 => Add("join", Table(depth - 1), Table(depth - 1), Pick("inner", "left", "outer")),
            _ => Add("foreign", Table(depth - 1), Table(0), Pick("inner", "left")),
        };
}
