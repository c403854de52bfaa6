namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>
/// Reads the configuration of Debezium's JDBC sink, with the keys of its versions 2 and 3. It applies change events as they are.
/// </summary>
internal sealed class DebeziumSinkConnector : PostgresSinkConnector
{
    private const string Naming = "Rename with the transformations RegexRouter and ReplaceField.";

    private static readonly ConfigDef Keys = new ConfigDef()
        .Include(JdbcSettings.SharedKeys)
        .Define("connection.username", ConfigType.String, null, "The user.")
        .Define(
            "delete.enabled",
            ConfigType.Boolean,
            "false",
            "Whether a delete event or tombstone deletes its row. It needs primary.key.mode=record_key. If the key is not "
                + "set, the task waits at one."
        )
        .Define(
            "truncate.enabled",
            ConfigType.Boolean,
            "false",
            "Whether a truncate event empties the table. Its topic must have one partition."
        )
        .Define(
            "collection.name.format",
            ConfigType.String,
            "${topic}",
            "The table, or schema.table. ${topic} stands for the topic with underscores for its dots, and "
                + "${source.FIELD} for a field of source."
        )
        .Define("table.name.format", ConfigType.String, "${topic}", "The old name of collection.name.format.")
        .Choose("primary.key.mode", "none", ["none", "kafka", "record_key", "record_value"], "Where the primary key comes from.")
        .Define("primary.key.fields", ConfigType.List, "", "The fields of the primary key. Without any, it has all that the mode offers.")
        .Define("field.include.list", ConfigType.List, "", "The fields to write, as FIELD or TOPIC:FIELD. Without any, all are written.")
        .Define("field.exclude.list", ConfigType.List, "", "The fields to leave out, as FIELD or TOPIC:FIELD.")
        .Choose("schema.evolution", "none", ["none", "basic"], "With basic, tables are created, and changed as their records need it.")
        .Define("quote.identifiers", ConfigType.Boolean, "false", "Without it, the names of tables and columns are in lower case.")
        .Define("batch.size", ConfigType.Int, "500", "The most records in one transaction.", ConfigDef.Between(0))
        .Define("use.time.zone", ConfigType.String, "UTC", "The time zone of columns of the type timestamp.")
        .Define("database.time_zone", ConfigType.String, "UTC", "The old name of use.time.zone.")
        .Refuse("collection.naming.strategy", "io.debezium.sink.naming.DefaultCollectionNamingStrategy", Naming)
        .Refuse("table.naming.strategy", "io.debezium.connector.jdbc.naming.DefaultTableNamingStrategy", Naming)
        .Refuse("column.naming.strategy", "io.debezium.connector.jdbc.naming.DefaultColumnNamingStrategy", Naming)
        .Ignore(SinkChecks.Retries, "flush.max.retries", "flush.retry.delay.ms", "connection.restart.on.errors")
        .Ignore(
            "A task has one connection.",
            "connection.provider",
            "connection.pool.min_size",
            "connection.pool.max_size",
            "connection.pool.acquire_increment",
            "connection.pool.timeout"
        )
        .Ignore(
            "A batch always has one statement, with the last change of each key.",
            "use.reduction.buffer",
            "dialect.postgres.unnest.insert.enabled"
        )
        .Ignore("Geometries are written as JSON.", "dialect.postgres.postgis.schema")
        .Ignore("This sink writes only to PostgreSQL.", "hibernate.dialect", "dialect.sqlserver.identity.insert");

    public override ConfigDef Config => Keys;

    public override JdbcSettings SettingsOf(ConnectConfig config)
    {
        string tableKey = KeyInUse(config, "collection.name.format", "table.name.format");
        bool evolves = config.GetString("schema.evolution") == "basic";
        const string Evolving = "schema.evolution=basic";
        return new(config)
        {
            Keys = new("primary.key.mode", "primary.key.fields", tableKey, "field.include.list", Creating: Evolving, Evolving),
            User = config.GetStringOrNull("connection.username"),
            KeyMode = Settings.Choice<KeyMode>(config, "primary.key.mode"),
            KeyFields = config.GetList("primary.key.fields"),
            Deletes = DeleteModeOf(config),
            Table = new(config.GetString(tableKey), isDebezium: true),
            Fields = new(config.GetList("field.include.list"), config.GetList("field.exclude.list"), HasTopics: true),
            CreatesTables = evolves,
            EvolvesTables = evolves,
            LowersNames = !config.GetBoolean("quote.identifiers"),
            Zone = Settings.Zone(config, KeyInUse(config, "use.time.zone", "database.time_zone")),
            ReadsEnvelopes = true,
            Truncates = config.GetBoolean("truncate.enabled"),
        };
    }

    // Debezium drops deletes by default. Here that takes the explicit key, because the copy then has rows that the source lacks.
    private static DeleteMode DeleteModeOf(ConnectConfig config)
    {
        if (config.GetBoolean("delete.enabled"))
            return DeleteMode.Delete;
        return config.IsSet("delete.enabled") ? DeleteMode.Ignore : DeleteMode.Wait;
    }

    private static string KeyInUse(ConnectConfig config, string key, string oldKey) =>
        config.IsSet(oldKey) && !config.IsSet(key) ? oldKey : key;
}
