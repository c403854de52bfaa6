namespace Moldau.Connect.Sinks.Jdbc;

internal enum InsertMode
{
    Insert,
    Upsert,
    Update,
}

/// <summary>Specifies where the primary key comes from.</summary>
internal enum KeyMode
{
    None,
    Kafka,
    RecordKey,
    RecordValue,
}

/// <summary>Specifies what a tombstone or a delete event does.</summary>
internal enum DeleteMode
{
    Delete,
    Ignore,
    BadRecord,
    Wait,
}

internal enum DeliveryGuarantee
{
    ExactlyOnce,
    AtLeastOnce,
}

/// <summary>Holds the names that one connector class has for the keys that messages mention.</summary>
/// <param name="Creating">The setting that creates tables, with its value.</param>
/// <param name="Evolving">The setting that changes tables, with its value.</param>
internal sealed record JdbcKeyNames(string KeyMode, string KeyFields, string Table, string Fields, string Creating, string Evolving);

/// <summary>Holds the settings of the sink for PostgreSQL, which Confluent's and Debezium's classes read from different keys.</summary>
internal sealed class JdbcSettings(ConnectConfig config)
{
    public const string GuaranteeKey = "moldau.delivery.guarantee";
    public const string OffsetsTableKey = "moldau.offsets.table";
    public const string LossyKey = "moldau.lossy.columns";

    private readonly IReadOnlyList<string> lossyColumns = config.GetList(LossyKey);

    /// <summary>Gets the keys that both classes have.</summary>
    public static ConfigDef SharedKeys { get; } =
        new ConfigDef()
            .Require(
                "connection.url",
                ConfigType.Password,
                "The address, as jdbc:postgresql://HOST:PORT/DATABASE. It may contain a password."
            )
            .Define("connection.password", ConfigType.Password, null, "The password.")
            .Choose("insert.mode", "insert", ["insert", "upsert", "update"], "The statement that writes a record.")
            .Define("replace.null.with.default", ConfigType.Boolean, "false", "Whether a null becomes the default of its field.")
            .Choose(
                GuaranteeKey,
                "exactly_once",
                ["exactly_once", "at_least_once"],
                "Whether the offsets are stored with the rows. Without that, a crash repeats records, and zombies are not fenced."
            )
            .Define(OffsetsTableKey, ConfigType.String, "moldau_sink_offsets", "The table for the offsets, or schema.table.", static name =>
                ((string)name).Split('.') is { Length: <= 2 } parts && parts.All(PostgresText.IsName)
                    ? null
                    : "expected TABLE or SCHEMA.TABLE"
            )
            .Define(LossyKey, ConfigType.List, "", "The columns that may round or otherwise change a value, as COLUMN, TABLE.COLUMN or *.")
            .Include(UnavailableValue.Config);

    /// <summary>Gets the topics that the configuration lists. With a pattern there are none.</summary>
    public IReadOnlyList<string> Topics { get; } = ConfigKey.SplitList(config.Originals.GetValueOrDefault("topics") ?? "");

    public string Url { get; } = config.GetString("connection.url");

    public string? Password { get; } = config.GetStringOrNull("connection.password");

    public InsertMode InsertMode { get; } = Settings.Choice<InsertMode>(config, "insert.mode");

    public bool ReplacesNull { get; } = config.GetBoolean("replace.null.with.default");

    public DeliveryGuarantee Guarantee { get; } = Settings.Choice<DeliveryGuarantee>(config, GuaranteeKey);

    public string OffsetsTable { get; } = config.GetString(OffsetsTableKey);

    public UnavailableValue Unavailable { get; } = new(config);

    /// <summary>Gets the most records in one transaction.</summary>
    public int BatchSize { get; } = Math.Max(1, config.GetInt("batch.size"));

    public required JdbcKeyNames Keys { get; init; }

    public required string? User { get; init; }

    public required KeyMode KeyMode { get; init; }

    public required IReadOnlyList<string> KeyFields { get; init; }

    public required DeleteMode Deletes { get; init; }

    public required TableFormat Table { get; init; }

    public required FieldFilter Fields { get; init; }

    public required bool CreatesTables { get; init; }

    public required bool EvolvesTables { get; init; }

    public required bool LowersNames { get; init; }

    public required TimeZoneInfo Zone { get; init; }

    /// <summary>Gets whether a value that is one of Debezium's change events stands for its change, and not for a row.</summary>
    public bool ReadsEnvelopes { get; init; }

    public bool Truncates { get; init; }

    /// <summary>Gets whether the configuration lists several topics for one table.</summary>
    public bool MergesTopics => Table.IsConstant && Topics.Count > 1;

    /// <summary>Returns whether the configuration accepts that a column changes values.</summary>
    public bool IsLossy(string table, string column) =>
        lossyColumns.Any(name => name == "*" || name == column || name == $"{table}.{column}");

    /// <exception cref="ConfigException">The keys contradict each other.</exception>
    public void Check()
    {
        if (Deletes == DeleteMode.Delete && KeyMode != KeyMode.RecordKey)
            throw new ConfigException("delete.enabled", $"needs {Keys.KeyMode}=record_key, because a tombstone has only a key");
        if (KeyMode == KeyMode.None && InsertMode != InsertMode.Insert)
            throw new ConfigException(Keys.KeyMode, "upserts and updates need a primary key: choose kafka, record_key or record_value");
        if (KeyMode == KeyMode.Kafka && KeyFields.Count is not (0 or 3))
            throw new ConfigException(
                Keys.KeyFields,
                $"{Keys.KeyMode}=kafka needs three names, for the topic, the partition and the offset"
            );
    }
}
