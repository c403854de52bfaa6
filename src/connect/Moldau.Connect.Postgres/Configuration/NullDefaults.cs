namespace Moldau.Connect.Postgres;

/// <summary>Warns of columns whose NULL arrives as the column's default, as it does with Debezium's default settings.</summary>
internal static class NullDefaults
{
    private const string ConverterKey = "value.converter.replace.null.with.default";

    public static ConfigProblem[] Find(IReadOnlyList<TableLayout> captured, Settings settings)
    {
        List<string> columns =
        [
            .. from table in captured
            from field in table.RowSchema.Fields
            where field.Schema is { IsOptional: true, DefaultValue: not null }
            select $"{table.FullName}.{field.Name}",
        ];
        string[] remedies = [.. Remedies(settings.Config.Originals)];
        if (columns.Count == 0 || remedies.Length == 0)
            return [];
        string problem =
            $"a NULL in {Names.List(columns)} may arrive as the column's default, which is 1970 for now() and zeros for a generated UUID. "
            + $"To keep NULLs, set {string.Join(" and ", remedies)}.";
        return [new(ConverterKey, problem, IsWarning: true)];
    }

    private static IEnumerable<string> Remedies(IReadOnlyDictionary<string, string> config)
    {
        if (Value("value.converter").Contains("Avro", StringComparison.Ordinal))
        {
            if (!Is("value.converter.ignore.default.for.nullables", "true"))
                yield return "value.converter.ignore.default.for.nullables=true";
        }
        else if (!config.ContainsKey("value.converter"))
        {
            yield return $"value.converter=org.apache.kafka.connect.json.JsonConverter with {ConverterKey}=false (unless the worker does)";
        }
        else if (Value("value.converter").Contains("Json", StringComparison.Ordinal) && !Is(ConverterKey, "false"))
        {
            yield return $"{ConverterKey}=false";
        }
        foreach (string alias in Value("transforms").Split(',', StringSplitOptions.TrimEntries))
        {
            string prefix = $"transforms.{alias}.";
            string mode = config.GetValueOrDefault(prefix + "delete.tombstone.handling.mode") ?? Value(prefix + "delete.handling.mode");
            if (mode.Contains("rewrite", StringComparison.OrdinalIgnoreCase) && !Is(prefix + "replace.null.with.default", "false"))
                yield return $"{prefix}replace.null.with.default=false";
        }

        string Value(string key) => config.GetValueOrDefault(key)?.Trim() ?? "";
        bool Is(string key, string value) => Value(key).Equals(value, StringComparison.OrdinalIgnoreCase);
    }
}
