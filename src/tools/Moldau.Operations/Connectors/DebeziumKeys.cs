namespace Moldau.Operations.Connectors;

/// <summary>Represents the plug-in that runs a connector in one cluster.</summary>
/// <param name="IsMoldau">Whether it is Moldau's, which honours the keys of all versions.</param>
internal readonly record struct PluginVersion(Version Version, bool IsMoldau)
{
    public bool IsBefore(int major, int minor) => Version < new Version(major, minor);
}

/// <summary>
/// Changes a configuration of Debezium for PostgreSQL so that another version gives the same records. Defaults have changed between versions,
/// and each version silently ignores the keys that it has removed or does not have yet. docs/reference/postgres-source.md has the tables.
/// </summary>
internal sealed class DebeziumKeys(Dictionary<string, string> config, PluginVersion old, PluginVersion next)
{
    public const string Class = "io.debezium.connector.postgresql.PostgresConnector";

    private const string Unwrap = "ExtractNewRecordState",
        DeleteMode = "delete.tombstone.handling.mode";

    // The successor is null if it takes other values.
    private static readonly (string? Transformation, string Old, string? Successor, Version Removed)[] Removed =
    [
        (null, "database.server.name", "topic.prefix", new(2, 0)),
        .. from noun in (string[])["schema", "table", "column"]
        from list in ((string Old, string New)[])[("whitelist", "include"), ("blacklist", "exclude")]
        select ((string?)null, $"{noun}.{list.Old}", (string?)$"{noun}.{list.New}.list", new Version(2, 0)),
        (null, "toasted.value.placeholder", "unavailable.value.placeholder", new(2, 0)),
        (null, "heartbeat.topics.prefix", "topic.heartbeat.prefix", new(2, 0)),
        (null, "transaction.topic", null, new(2, 0)),
        (null, "truncate.handling.mode", null, new(2, 0)),
        (null, "sanitize.field.names", null, new(2, 2)),
        ("EventRouter", "table.field.event.payload.id", "table.field.event.key", new(2, 0)),
        ("EventRouter", "debezium.op.invalid.behavior", "table.op.invalid.behavior", new(2, 0)),
        ("EventRouter", "table.fields.additional.error.on.missing", null, new(3, 6)),
        (Unwrap, "drop.tombstones", null, new(3, 2)),
        (Unwrap, "delete.handling.mode", null, new(3, 2)),
    ];

    private static readonly (int Major, int Minor, string Text)[] Differences =
    [
        (3, 7, "source.version; the last rows of a COPY may be repeated; infinite timestamps, quotes in defaults, and geometric columns"),
        (3, 5, "source has the fields origin and origin_lsn, so a registry gets another version of each schema"),
        (3, 3, "columns of the type tsvector are captured"),
        (3, 0, "columns of pgvector's types are captured, and logical messages have the field transaction"),
        (2, 0, "envelopes have ts_us and ts_ns, schemas have versions, and timestamptz has all its digits"),
    ];

    /// <summary>Gets what no key can keep.</summary>
    public IEnumerable<string> Remaining =>
        from difference in Differences
        where old.IsBefore(difference.Major, difference.Minor) != next.IsBefore(difference.Major, difference.Minor)
        select $"from {difference.Major}.{difference.Minor} on: {difference.Text}";

    /// <summary>Returns whether a <c>connector.class</c> names the connector, with or without its package and its ending.</summary>
    public static bool IsClass(string name) => name.Trim() is Class or "PostgresConnector" or "Postgres";

    /// <summary>Changes the configuration.</summary>
    /// <exception cref="UsageException">The records cannot be kept without a decision.</exception>
    public void Adapt()
    {
        if (!old.IsMoldau)
            RemoveIgnored();
        if (old.IsBefore(3, 2) && !next.IsBefore(3, 2))
            config["extended.headers.enabled"] = "false";
        foreach (string prefix in PrefixesOf(Unwrap))
            KeepDeletes(prefix);
        bool hasAvro = config.Any(static entry =>
            entry.Key is "key.converter" or "value.converter" && entry.Value.Contains("Avro", StringComparison.Ordinal)
        );
        if (old.IsBefore(2, 2) && !next.IsBefore(2, 2) && hasAvro && !config.ContainsKey("sanitize.field.names"))
            config["field.name.adjustment.mode"] = "avro";
        if (!next.IsMoldau)
            ReplaceIgnored();
    }

    // These keys had no effect, and would get one.
    private void RemoveIgnored()
    {
        foreach ((string key, _) in OldKeysIgnoredBy(old))
            config.Remove(key);
        if (old.IsBefore(2, 0))
            config.Remove("topic.prefix");
        foreach (string prefix in PrefixesOf(Unwrap))
        {
            if (old.IsBefore(2, 5))
                config.Remove(prefix + DeleteMode);
            if (old.IsBefore(3, 0))
                config.Remove(prefix + "replace.null.with.default");
        }
    }

    private void KeepDeletes(string prefix)
    {
        string? mode = Word(prefix + "delete.handling.mode");
        string? drops = Word(prefix + "drop.tombstones");
        bool hasKeys = mode is not null || drops is not null;
        if (config.ContainsKey(prefix + DeleteMode))
            return;
        if (!hasKeys && !old.IsBefore(3, 2))
        {
            if (next.IsBefore(3, 2))
                config[prefix + DeleteMode] = "tombstone";
        }
        else if (next.IsMoldau && !hasKeys)
        {
            config[prefix + "delete.handling.mode"] = "drop";
            config[prefix + "drop.tombstones"] = "true";
        }
        else if (!next.IsMoldau && !next.IsBefore(3, 2))
        {
            config[prefix + DeleteMode] = (mode, drops == "false") switch
            {
                ("rewrite", var keepsTombstones) => keepsTombstones ? "rewrite-with-tombstone" : "rewrite",
                ("none", false) => "tombstone",
                (_, true) => "delete-to-tombstone",
                _ => "drop",
            };
        }
    }

    private void ReplaceIgnored()
    {
        foreach ((string key, string? successor) in OldKeysIgnoredBy(next))
        {
            config.Remove(key, out string? value);
            if (successor is not null)
                config.TryAdd(successor, value!);
            else if (
                !key.EndsWith("drop.tombstones", StringComparison.Ordinal)
                && !key.EndsWith("delete.handling.mode", StringComparison.Ordinal)
            )
                throw new UsageException(
                    $"Debezium {next.Version} ignores {key}, and its successor takes other values. Replace it in the connector's configuration first"
                );
        }
    }

    private (string Key, string? Successor)[] OldKeysIgnoredBy(PluginVersion plugin) =>
        [
            .. from key in Removed
            where plugin.Version >= key.Removed
            from prefix in key.Transformation is null ? [""] : PrefixesOf(key.Transformation)
            where config.ContainsKey(prefix + key.Old)
            select (prefix + key.Old, key.Successor is null ? null : prefix + key.Successor),
        ];

    private string[] PrefixesOf(string transformation) =>
        [
            .. from alias in (config.GetValueOrDefault("transforms") ?? "").Split(
                ',',
                StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries
            )
            where config.GetValueOrDefault($"transforms.{alias}.type")?.Trim().EndsWith(transformation, StringComparison.Ordinal) == true
            select $"transforms.{alias}.",
        ];

    private string? Word(string key) => config.GetValueOrDefault(key)?.Trim().ToLowerInvariant();
}
