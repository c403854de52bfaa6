namespace Moldau.Operations.Connectors;

/// <summary>
/// Sets the keys whose defaults differ between two workers. Those of Kafka, Confluent and Debezium turn NULL into a column's default, leave
/// out columns of unknown types and skip truncations, and so did Moldau 0.3.0. Later releases of Moldau do not.
/// </summary>
internal sealed class LosslessDefaults(Dictionary<string, string> config)
{
    private const string ReplaceNull = "replace.null.with.default";

    // Kafka's transformations have had the key since 3.9. The others get it only here.
    private static readonly Version KeyInTransformations = new(3, 9);
    private static readonly string[] WithKey =
    [
        "Cast",
        "ExtractField",
        "HeaderFrom",
        "InsertField",
        "MaskField",
        "ReplaceField",
        "SetSchemaMetadata",
        "TimestampConverter",
        "ValueToKey",
    ];
    private static readonly string[] WithoutKey = ["Flatten", "EventRouter"];
    private static readonly string[] Sinks = ["JdbcSink", "S3Sink", "HdfsSink", "Hdfs3Sink"];

    private string Class => config.GetValueOrDefault("connector.class", "").Trim();

    private bool IsPostgresSource => DebeziumKeys.IsClass(Class);

    /// <summary>Keeps the records of a connector that comes from a worker with the defaults that lose data.</summary>
    /// <param name="kafka">The release of Java's worker, or null for Moldau's.</param>
    /// <param name="isDebezium1">Whether the plug-in was Debezium 1.x, where <c>skipped.operations</c> does not decide truncations.</param>
    public void KeepLossy(Version? kafka, bool isDebezium1)
    {
        SetNulls(replaces: true);
        foreach ((string prefix, string type) in Transformations())
        {
            bool wasIgnored = WithoutKey.Contains(type) || (WithKey.Contains(type) && kafka is not null && kafka < KeyInTransformations);
            if (wasIgnored)
                config[prefix + ReplaceNull] = "true";
        }
        foreach (
            (string prefix, _) in Converters().Where(static converter => converter.Class.EndsWith("SimpleHeader", StringComparison.Ordinal))
        )
            config[prefix + ReplaceNull] = "true";
        if (!IsPostgresSource)
            return;
        config.TryAdd("include.unknown.datatypes", "false");
        config.TryAdd("event.converting.failure.handling.mode", "warn");
        if (config.ContainsKey("truncate.handling.mode"))
            return;
        if (!config.TryAdd("skipped.operations", "t") && isDebezium1)
            config["truncate.handling.mode"] = "skip";
    }

    /// <summary>Keeps the records of a connector that goes to such a worker, and returns what no key can keep.</summary>
    public IReadOnlyList<string> KeepLossless()
    {
        SetNulls(replaces: false);
        List<string> remaining =
        [
            .. from step in Transformations()
            where WithoutKey.Contains(step.Type) && config.GetValueOrDefault(step.Prefix + ReplaceNull) != "true"
            select $"{step.Type} turns a NULL into its column's default in the new cluster",
        ];
        if (!IsPostgresSource)
            return remaining;
        if (!config.ContainsKey("truncate.handling.mode"))
            config.TryAdd("skipped.operations", "none");
        if (!config.ContainsKey("include.unknown.datatypes"))
            remaining.Add("columns of types that Debezium does not know, such as composite types, are left out in the new cluster");
        return remaining;
    }

    // The name of a class without its package, its nested class, and an ending that may be left out.
    private static string ShortName(string? name, string ending = "")
    {
        string simple = (name ?? "").Trim().Split('$')[0].Split('.')[^1];
        return simple.EndsWith(ending, StringComparison.Ordinal) ? simple[..^ending.Length] : simple;
    }

    private void SetNulls(bool replaces)
    {
        string value = replaces ? "true" : "false";
        foreach ((string prefix, string name) in Converters())
        {
            if (name == "Json")
                config.TryAdd(prefix + ReplaceNull, value);
            else if (name == "Avro")
                config.TryAdd(prefix + "ignore.default.for.nullables", replaces ? "false" : "true");
        }
        foreach (
            (string prefix, _) in Transformations()
                .Where(static step => WithKey.Contains(step.Type) || step.Type == "ExtractNewRecordState")
        )
            config.TryAdd(prefix + ReplaceNull, value);
        if (Sinks.Contains(ShortName(Class, "Connector")) && !Class.StartsWith("io.debezium.", StringComparison.Ordinal))
            config.TryAdd(ReplaceNull, value);
    }

    private (string Prefix, string Class)[] Converters() =>
        [
            .. from part in WorkerDefaults.Converters
            from key in (string[])[part, part + ".delegate.converter.type"]
            where config.ContainsKey(key)
            select (key + ".", ShortName(config[key], "Converter")),
        ];

    private (string Prefix, string Type)[] Transformations() =>
        [
            .. from alias in config.GetValueOrDefault("transforms", "").Split(',', StringSplitOptions.TrimEntries)
            select ($"transforms.{alias}.", ShortName(config.GetValueOrDefault($"transforms.{alias}.type"))),
        ];
}
