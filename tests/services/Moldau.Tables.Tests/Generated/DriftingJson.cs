using System.Globalization;
using System.Text;
using System.Text.Json;
using Moldau.Client.Producing;
using Moldau.DataFiles;

namespace Moldau.Tables.Tests.Generated;

/// <summary>Generates JSON whose fields come, go and change their types, at any depth.</summary>
internal sealed class DriftingJson(string topic, int seed) : GeneratedRecords(topic, seed)
{
    private static readonly string[] Names =
    [
        "n",
        "N",
        "total",
        "tags",
        "at",
        "a.b",
        "a_b",
        "x/y~",
        "größe",
        "_kafka_offset",
        "_file",
        "",
        "n_2",
        "schema",
        "op",
        "after",
    ];

    private readonly Dictionary<string, string> rows = [];
    private readonly Node root = new() { Kind = Kind.Object };
    private int written;

    private enum Kind
    {
        Null,
        Boolean,
        Integer,
        LongInteger,
        HugeInteger,
        Money,
        Real,
        OddNumber,
        Text,
        Date,
        Time,
        Wide,
        Deep,
        Array,
        Object,
    }

    public override TableMode Mode { get; } = seed % 2 == 0 ? TableMode.Append : TableMode.Latest;

    protected override IReadOnlyDictionary<string, string> Rows => rows;

    protected override string KeyOf(System.Text.Json.Nodes.JsonObject row) => (string)row["_kafka_key"]!;

    protected override Task AddAsync(List<ProducerRecord> records, Func<string, Task<int>> register)
    {
        while (Random.Next(written < 3 ? 9 : 3) > (written < 3 ? 0 : 1))
            Drift(root, 0);
        int number = Mode == TableMode.Append ? written : Random.Next(25);
        (string key, string? value) = ($"k{number}", Write(root));
        // The first records are the sample, which must be JSON.
        int fate = ++written < 40 ? -1 : Random.Next(25);
        if (fate == 0)
            Errors.Add(value = Pick(value[..^1], "[1]", "text"));
        else if (fate is 1 or 2 && Mode == TableMode.Latest)
            (value, _) = (null, rows.Remove(key));
        else
            rows[key] = value;
        records.Add(
            new(Topic, Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value))
            {
                Partition = number % Partitions,
            }
        );
        return Task.CompletedTask;
    }

    private void Drift(Node node, int depth)
    {
        string name = node.Kind == Kind.Array ? "" : Pick(Names);
        if (!node.Parts.TryGetValue(name, out Node? part))
            node.Parts[name] = part = new Node { Kind = KindAt(depth) };
        else if (part.Kind < Kind.Array || Random.Next(8) == 0)
            part.Kind =
                part.Kind is >= Kind.Integer and <= Kind.OddNumber && Random.Next(3) > 0
                    ? (Kind)Random.Next((int)Kind.Integer, (int)Kind.Text)
                    : KindAt(depth);
        if (part.Kind >= Kind.Array && depth < 4 && Random.Next(4) > 0)
            Drift(part, depth + 1);
    }

    private Kind KindAt(int depth) =>
        Random.Next(120) == 0 ? Pick(Kind.Wide, Kind.Deep)
        : depth < 3 && Random.Next(3) == 0 ? Pick(Kind.Array, Kind.Object)
        : (Kind)Random.Next((int)Kind.Wide);

    private string Write(Node node) =>
        node != root && Random.Next(10) == 0
            ? "null"
            : node.Kind switch
            {
                Kind.Array =>
                    $"[{string.Join(',', Enumerable.Range(0, Random.Next(4)).SelectMany(_ => node.Parts.Values.Take(2).Select(Write)))}]",
                Kind.Object => ObjectOf(node.Parts.Where(_ => Random.Next(6) > 0).Select(part => (part.Key, Write(part.Value)))),
                Kind.Wide => ObjectOf(Enumerable.Range(Random.Next(100), Pick(2, 310)).Select(i => ($"user{i}", $"{i}"))),
                Kind.Deep => string.Concat(Enumerable.Repeat("{\"d\":", 15)) + Random.Next(9) + new string('}', 15),
                _ => Scalar(node.Kind),
            };

    private static string ObjectOf(IEnumerable<(string Name, string Value)> parts) =>
        $"{{{string.Join(',', parts.Select(static part => $"\"{JsonEncodedText.Encode(part.Name)}\":{part.Value}"))}}}";

    private string Scalar(Kind kind) =>
        kind switch
        {
            Kind.Boolean => Pick("true", "false"),
            Kind.Integer => $"{Random.Next(-50, 5000)}",
            Kind.LongInteger => $"{Random.NextInt64() * Pick(1, -1)}",
            Kind.HugeInteger => $"{Random.NextInt64(1, long.MaxValue)}{new string('7', Pick(1, 2, 19, 30))}",
            Kind.Money => $"{Random.Next(1000)}.{Random.Next(100):d2}",
            Kind.Real => ((Random.NextDouble() - 0.5) * Math.Pow(10, Random.Next(-8, 12))).ToString("R", CultureInfo.InvariantCulture),
            Kind.OddNumber => Pick(
                "1e3",
                "-0.0",
                "1E-400",
                "1e999",
                "0.10000000000000001",
                "9007199254740993",
                "1.0000000000000000000000000000000000000001",
                "1.5e300"
            ),
            Kind.Text => Pick(
                "\"SPRING\"",
                "\"\"",
                "\"\\\"quoted\\\"\"",
                "\"\\u00e4😀\\n\"",
                "\"12\"",
                "\"2026-02-30\"",
                $"\"t{Random.Next(99)}\""
            ),
            Kind.Date => $"\"{Random.Next(1900, 2100)}-01-05\"",
            Kind.Time =>
                $"\"2026-01-05{Pick('T', ' ')}10:{Random.Next(10, 60)}{Pick("", ":07", ":07.5", ":07.123456789", ":07.123456000")}{Pick("", "Z", "+02", "-0330", "+05:45")}\"",
            _ => "null",
        };

    private sealed class Node
    {
        public Kind Kind { get; set; }
        public OrderedDictionary<string, Node> Parts { get; } = [];
    }
}
