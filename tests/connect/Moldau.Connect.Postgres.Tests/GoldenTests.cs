using System.Buffers;
using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Moldau.Connect.Configuration;
using Moldau.Connect.Converters;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>
/// Compares the bytes of records with those that Debezium gave for the same script. <c>golden/record.py</c> has recorded them. Fourteen of
/// the cases have the keys of public configurations.
/// </summary>
public sealed partial class GoldenTests(Servers servers)
{
    private static readonly JsonArray Cases = JsonNode.Parse(Read("cases.json"))!.AsArray();
    private static readonly Lazy<ILookup<string, JsonNode>> Recorded = new(ReadRecorded);

    /// <summary>What is not compared: a pattern, which is removed from both sides, for the versions that it concerns.</summary>
    private static readonly (string Versions, string Pattern)[] Excused =
    [
        // Clocks, positions in the WAL and ids.
        (
            "3.7 2.7 1.9",
            """(?<="(\w*ts_[mun]s|\w*txId|\w*lsn)":)\d+|(?<=\\")\d+(?=\\"[,\]])|(?<="id":")\d+:\d+|(?<=(runId|__ts_ms)=)\S+"""
        ),
        // Debezium names logical messages by the address of a Java object.
        ("3.7", """io\.debezium[\w.$]+LogicalDecodingMessageId@\w+|LOGICAL_DECODING_MESSAGE"""),
        // Debezium loses these values: a column of the type name in the stream, and the placeholder in base64.
        ("3.7", """(?<="c_name":)(null|"name")|(?<="n":1,"c_bytea":)(null|"\?\?")"""),
        // Debezium's snapshot and stream disagree on the size of numeric without a precision.
        ("3.7", """(?<=\.column\.length":)("0"|"131089","__debezium.source.column.scale":"0")"""),
        // Debezium marks an integer as masked, and sends it as it is. The test leaves that column without a mask.
        ("3.7", ""","parameters":\{"masked":"true"\}(?=,"field":"c_int4")"""),
        // Debezium's schema has the default of a masked column in the clear.
        ("3.7", """(?<="masked":"true"\},"default":")[^"]*"""),
        // What later versions have added: headers, fields, and versions of schemas.
        (
            "2.7 1.9",
            """ __debezium\.context\.\S+|(?<="version":")[\d.]+Final|,"origin":null,"origin_lsn":null|,\{[^{]+"field":"origin(_lsn)?"\}"""
        ),
        ("2.7 1.9", """(?<=postgresql\.Source"),"version":1|(?<="allowed":"true,)[\w,]+"""),
        (
            "2.7 1.9",
            ""","transaction":null(?=,"message")|\{"type":"struct","fields":\[\{"type":"string","optional":false,"field":"id"\}[^\]]+\][^}]+\},(?=\{"type":"struct","fields":\[[^\]]+"prefix")"""
        ),
        // Earlier versions cut the default 'it''s' at its quote, and miss a label that is added to an enum.
        ("2.7 1.9", """(?<="it)'s|(?<=happy),new"""),
        // 1.9 has fewer fields and marks, another order of fields, no defaults of enums, and no zeros at the end of a fraction.
        ("1.9", """,?"ts_[un]s":\d*|,\{[^{]+"field":"ts_[un]s"\}|,"name":"event\.block"|,"version":\d|(?<="snapshot":")(first|true)"""),
        ("1.9", """,?"transaction":null|,\{"type":"struct","fields":\[\{"type":"string","optional":false,"field":"id"\}[^\]]+\][^}]+\}"""),
        ("1.9", """,?"default":"ok"|(?<="d_enum":")ok|\.0+(?=Z")|(?<=\.\d*[1-9])0+(?=Z")"""),
    ];

    public static TheoryData<string> Names => [.. Cases.Select(static entry => (string)entry!["name"]!)];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Records_are_those_of_Debezium(string name)
    {
        JsonNode entry = Cases.Single(entry => (string)entry!["name"]! == name)!;
        string version = (string)entry["version"]!;
        string[] config = [.. entry["config"]!.AsObject().Select(static key => $"{key.Key}={key.Value}")];
        await using Capture capture = await servers.NewNamedAsync(
            name,
            Script("tables.sql", entry) + entry["setup"],
            ["topic.prefix", .. config, .. DebeziumsDefaults(entry).Where(setting => entry["config"]![setting.Split('=')[0]] is null)]
        );
        capture.With("status.update.interval.ms=20");
        if (name == "masks")
            capture.With("column.mask.with.3.chars=public.kinds.d_text");
        await capture.StartAsync();

        List<SourceRecord> records = await (
            entry["signal"] is { } signal ? SignalAsync(capture, $"{signal}") : ChangeAsync(capture, entry)
        );

        // Heartbeats depend on the clock, and decoderbufs has no messages.
        IEnumerable<SourceRecord> compared = records
            .DistinctBy(static record => record.Topic.Contains("heartbeat", StringComparison.Ordinal) ? record.Topic : new object())
            .Where(record => capture.Config.ContainsKey("plugin.name") || !record.Topic.EndsWith(".message", StringComparison.Ordinal))
            .OrderBy(static record => record.Topic, StringComparer.Ordinal);
        string[] actual = [.. Serialize(compared, capture.Config).Select(line => Excuse(line, version, name))];
        string[] expected =
        [
            .. Recorded
                .Value[name]
                .Where(record => !IsSecondCopy(record) && !IsWatermark(record))
                .Select(record => Excuse(Line(record), version, name)),
        ];
        Assert.NotEmpty(expected);
        string[] differences = [.. expected.Zip(actual, Difference).OfType<string>().Distinct().Take(8)];
        Assert.True(differences.Length == 0, string.Join('\n', differences));
        Assert.Equal(expected.Length, actual.Length);
        if (name == "outbox_envelope")
            Assert.Equal((long)Recorded.Value[name].First()["timestamp"]!, records[0].TimestampMs);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Keys_of_the_cases_are_known(string name)
    {
        Dictionary<string, string> config = Cases.Single(entry => (string)entry!["name"]! == name)!["config"]!
            .AsObject()
            .Where(static key =>
                !key.Key.Contains("converter", StringComparison.Ordinal) && !key.Key.StartsWith("errors.", StringComparison.Ordinal)
            )
            .ToDictionary(static key => key.Key, static key => (string)key.Value!);
        ConfigDef keys = new ConfigDef().Include(PostgresKeys.All).Include(Transforms.TransformationChain.Keys(Capture.Plugins, config));

        IEnumerable<string> unknown = keys.Validate(config)
            .Where(static p => p.Message.Contains("unknown", StringComparison.Ordinal))
            .Select(static p => p.Key);

        // Debezium does not know this one either.
        Assert.Equal(name == "columns" ? ["retention.ms"] : [], unknown);
    }

    private static async Task<List<SourceRecord>> ChangeAsync(Capture capture, JsonNode entry)
    {
        List<SourceRecord> records = [];
        foreach (string line in Script("changes.sql", entry).Split('\n', StringSplitOptions.RemoveEmptyEntries)[1..])
        {
            if (line.Contains("ADD COLUMN", StringComparison.Ordinal))
                records.AddRange(await capture.DrainAsync());
            if (entry["messages"] is null || !line.Contains("emit_message", StringComparison.Ordinal))
                await capture.SqlAsync(line);
        }
        records.AddRange(await capture.DrainAsync());
        return records;
    }

    private static async Task<List<SourceRecord>> SignalAsync(Capture capture, string signal)
    {
        await capture.SqlAsync(signal);
        return await capture.SettleAsync();
    }

    // What moldau connector move sets.
    private static IEnumerable<string> DebeziumsDefaults(JsonNode entry) =>
        [
            "include.unknown.datatypes=false",
            "event.converting.failure.handling.mode=warn",
            entry["config"]!["truncate.handling.mode"] is null ? "skipped.operations=t" : "skipped.operations=none",
            "key.converter.replace.null.with.default=true",
            "value.converter.replace.null.with.default=true",
            .. from alias in $"{entry["config"]!["transforms"]}".Split(',', StringSplitOptions.TrimEntries)
            select $"transforms.{alias}.replace.null.with.default=true",
        ];

    // Debezium's snapshot writes the rows of a partition to its topic and to that of its root, though only one gets their changes.
    private static bool IsSecondCopy(JsonNode record) =>
        $"{record["topic"]}".EndsWith((string?)record["case"] == "masks" ? ".parts_low" : ".parts", StringComparison.Ordinal);

    // Unless read.only is set, Debezium writes the watermarks of an incremental snapshot to the table of signals.
    private static bool IsWatermark(JsonNode record) => $"{record["value"]}".Contains("snapshot-window-", StringComparison.Ordinal);

    private static string Read(string file) =>
        File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "golden", file)).ReplaceLineEndings("\n");

    /// <summary>Returns a script with the names of a case's tables.</summary>
    internal static string Script(string file, JsonNode entry) =>
        Read(file)
            .Replace("{main}", (string?)entry["main"] ?? "kinds", StringComparison.Ordinal)
            .Replace("{outbox}", (string?)entry["outbox"] ?? "outbox_events", StringComparison.Ordinal);

    private static ILookup<string, JsonNode> ReadRecorded()
    {
        using StreamReader lines = new(
            new GZipStream(File.OpenRead(Path.Combine(AppContext.BaseDirectory, "golden", "records.jsonl.gz")), CompressionMode.Decompress)
        );
        return lines
            .ReadToEnd()
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => JsonNode.Parse(line)!)
            .ToLookup(static record => (string)record["case"]!);
    }

    private static string Line(JsonNode record) =>
        $"{record["topic"]} {record["key"]} {record["value"]}{string.Concat(record["headers"]!.AsArray().Select(static header => $" {header![0]}={header[1]}"))}";

    private static IEnumerable<string> Serialize(IEnumerable<SourceRecord> records, Dictionary<string, string> config)
    {
        using Converter keys = Json("key", ConverterRoles.Key),
            values = Json("value", ConverterRoles.Value),
            headers = Capture.Plugins.CreateConverter("SimpleHeaderConverter", new Dictionary<string, string>(), ConverterRoles.Header);
        foreach (SourceRecord r in records)
        {
            yield return $"{r.Topic} {Write(keys, r.KeySchema, r.Key)} {Write(values, r.ValueSchema, r.Value)}"
                + string.Concat(r.Headers.Select(header => $" {header.Key}={Write(headers, header.Schema, header.Value)}"));
        }

        Converter Json(string part, ConverterRoles role) =>
            Capture.Plugins.CreateConverter("JsonConverter", ConnectConfig.WithPrefix(config, part + ".converter."), role);
    }

    private static string Write(Converter converter, Schema? schema, object? value)
    {
        ArrayBufferWriter<byte> bytes = new();
        Assert.True(converter.FromConnectDataAsync("topic", schema, value, bytes, default).AsTask().IsCompletedSuccessfully);
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    private static string Excuse(string line, string version, string name)
    {
        // decoderbufs sends 0 for a NULL of the type money.
        line = name == "default_decoder" ? NoMoney().Replace(line, "") : line;
        // Debezium sends the first chunk within the signal's transaction, when it has seen no commit yet.
        line = name == "incremental_read_only" ? line.Replace("[null,", "[\\\"0\\\",", StringComparison.Ordinal) : line;
        // Debezium sends a masked column in the clear once it is renamed. Here the table's new columns are withheld.
        line = name == "masks" ? NewColumns().Replace(line, "") : line;
        return Excused
            .Where(entry => entry.Versions.Contains(version, StringComparison.Ordinal))
            .Aggregate(line, static (text, entry) => Regex.Replace(text, entry.Pattern, ""));
    }

    internal static string? Difference(string expected, string actual)
    {
        int start = Math.Max(0, expected.AsSpan().CommonPrefixLength(actual) - 70);
        return expected == actual ? null : $"{expected.Split(' ')[0]}\n  Debezium: {Part(expected)}\n  here:     {Part(actual)}";

        string Part(string line) => line[start..Math.Min(line.Length, start + 200)];
    }

    [GeneratedRegex("""(?<="c_money":)(null|"AA==")""")]
    private static partial Regex NoMoney();

    [GeneratedRegex(""",\{[^{]+"field":"(field_name|deleted_at)"\}|,"(field_name|deleted_at)":\w+""")]
    private static partial Regex NewColumns();
}
