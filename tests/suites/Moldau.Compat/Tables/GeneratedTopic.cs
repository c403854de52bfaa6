using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Protocol.Batches;
using Moldau.Schemas;

namespace Moldau.Compat.Tables;

/// <summary>Represents a topic of <c>clients/tables/generate.py</c>, and the rows that its table must have.</summary>
internal sealed class GeneratedTopic
{
    public const int Partitions = 2;

    // A worker merges the small files of a partition when it has eight.
    public const int Waves = 3 * WavesPerVersion;
    private const int WavesPerVersion = 3;
    private const int RecordsPerWave = 11;
    private static readonly DateTimeOffset Midnight = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private readonly SchemaType _language;
    private readonly JsonElement _versions;
    private readonly Random _random;
    private readonly Dictionary<string, JsonNode> _rows = [];
    private (int SchemaId, JsonElement Record)[] _unwritten = [];

    private GeneratedTopic(SchemaType language, JsonElement generated)
    {
        Seed = generated.GetProperty("seed").GetInt32();
        (_language, _versions, _random) = (language, generated.GetProperty("versions"), new Random(Seed));
    }

    public int Seed { get; }

    public string Name => $"{_language}_{Seed}".ToLowerInvariant();

    public int Count => _rows.Count;

    public static async Task<GeneratedTopic[]> GenerateAsync(SchemaType language, int firstSeed, int count)
    {
        string[] arguments = ["-B", LakeReader.Script("generate.py"), $"{language}".ToUpperInvariant(), $"{firstSeed}", $"{count}"];
        Finished generated = await ChildProcess.RunAsync(LakePeer.Python, arguments, token: TestContext.Current.CancellationToken);
        return [.. generated.Succeeded().Lines.Select(line => new GeneratedTopic(language, JsonElement.Parse(line)))];
    }

    /// <summary>Writes a wave of records. Every third one registers a version of the schema, and mixes its records with earlier ones.</summary>
    public async Task WriteAsync(TableNode node, int wave)
    {
        if (wave % WavesPerVersion == 0)
        {
            JsonElement version = _versions[wave / WavesPerVersion];
            int id = await node.Registry.RegisterAsync($"{Name}-value", ParsedSchema.Parse(_language, $"{version.GetProperty("schema")}"));
            _unwritten = [.. _unwritten, .. version.GetProperty("records").EnumerateArray().Select(record => (id, record))];
            _random.Shuffle(_unwritten);
        }

        (int SchemaId, JsonElement Record)[] chosen = wave < Waves - 1 ? _unwritten[..RecordsPerWave] : _unwritten;
        _unwritten = _unwritten[chosen.Length..];
        ProducerRecord[] records = [.. chosen.Select(each => RecordOf(each.SchemaId, each.Record))];
        foreach ((int i, DeliveryReport report) in (await node.User.ProduceAsync(records)).Index())
            _rows[$"{records[i].Partition}@{report.Offset}"] = RowOf(records[i], report.Offset, chosen[i].Record);
    }

    /// <summary>Checks that a reader has returned exactly the rows that were written.</summary>
    /// <param name="rows">The rows.</param>
    /// <param name="emptiesNulls">Whether the reader may return an empty list or map for null.</param>
    public void AssertRows(JsonElement[] rows, bool emptiesNulls = false)
    {
        Dictionary<string, JsonElement> read = rows.ToDictionary(static row =>
            $"{row.GetProperty("_kafka_partition")}@{row.GetProperty("_kafka_offset")}"
        );
        Assert.Equal(_rows.Keys.Order(), read.Keys.Order());
        foreach ((string position, JsonNode row) in _rows)
        {
            if (FindDifference("", row, WithRescuedValues(read[position]), emptiesNulls) is { } difference)
                Assert.Fail($"{Name} at {position}: {difference}\n{_versions.EnumerateArray().Last().GetProperty("schema")}");
        }
    }

    private static JsonObject WithRescuedValues(JsonElement read)
    {
        JsonObject row = JsonObject.Create(read)!;
        if (row["_kafka_rescued"]?.GetValue<string>() is not { } rescued)
            return row;
        IEnumerable<string> values = JsonElement.Parse(rescued).EnumerateObject().Select(static each => each.Value.GetRawText());
        row["_kafka_rescued"] = new JsonArray([.. values.Order(StringComparer.Ordinal).Select(static value => (JsonNode)value)]);
        return row;
    }

    // A field that the record's schema lacks is null.
    private static string? FindDifference(string path, JsonNode? written, JsonNode? read, bool emptiesNulls) =>
        (written, read) switch
        {
            (JsonObject one, JsonObject other) => one.Concat(other)
                .Select(static field => field.Key)
                .Distinct()
                .Select(name => FindDifference($"{path}.{name}", one[name], other[name], emptiesNulls))
                .FirstOrDefault(static found => found != null),
            (JsonArray one, JsonArray other) when one.Count == other.Count => Enumerable
                .Range(0, one.Count)
                .Select(i => FindDifference($"{path}[{i}]", one[i], other[i], emptiesNulls))
                .FirstOrDefault(static found => found != null),
            (null, JsonArray { Count: 0 }) when emptiesNulls => null,
            _ when written?.ToJsonString() == read?.ToJsonString() => null,
            _ => $"{path} was {written?.ToJsonString() ?? "null"}, and is {read?.ToJsonString() ?? "null"}",
        };

    private static JsonNode RowOf(ProducerRecord record, long offset, JsonElement generated)
    {
        JsonNode row = JsonNode.Parse(generated.GetProperty("row").GetRawText())!;
        row["_kafka_partition"] = record.Partition;
        row["_kafka_offset"] = offset;
        row["_kafka_timestamp"] = $"{record.Timestamp:yyyy-MM-dd'T'HH:mm:ss.ffffffzzz}";
        row["_kafka_key"] = Hex(record.Key);
        row["_kafka_headers"] = new JsonArray([
            .. record.Headers.ToArray().Select(static header => new JsonObject { ["key"] = "trace", ["value"] = Hex(header.Value) }),
        ]);
        return row;
    }

    private static string? Hex(NullableBytes bytes) => bytes.HasValue ? Convert.ToHexStringLower(bytes.Span) : null;

    private ProducerRecord RecordOf(int schemaId, JsonElement generated) =>
        new(Name, RandomBytes(), SchemaWire.Frame(schemaId, generated.GetProperty("data").GetBytesFromBase64()))
        {
            Partition = _random.Next(Partitions),
            // Python prints no fraction for a whole second.
            Timestamp = Midnight.AddSeconds(_random.Next(-3000, 3000)).AddMilliseconds(_random.Next(1, 1000)),
            Headers = Enumerable.Range(0, _random.Next(3)).Select(_ => new RecordHeader("trace", RandomBytes())).ToArray(),
        };

    private byte[]? RandomBytes() =>
        _random.Next(-1, 4) is >= 0 and var length ? _random.GetItems<byte>([0, 0x7F, 0x80, 0xFF], length) : null;
}
