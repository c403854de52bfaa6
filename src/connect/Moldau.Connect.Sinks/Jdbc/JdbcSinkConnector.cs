namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Reads the configuration of Confluent's JDBC sink.</summary>
internal sealed class JdbcSinkConnector : PostgresSinkConnector
{
    private static readonly JdbcKeyNames Names = new(
        "pk.mode",
        "pk.fields",
        "table.name.format",
        "fields.whitelist",
        Creating: "auto.create=true",
        Evolving: "auto.evolve=true"
    );

    private static readonly ConfigDef Keys = new ConfigDef()
        .Include(JdbcSettings.SharedKeys)
        .Define("connection.user", ConfigType.String, null, "The user.")
        .Define("delete.enabled", ConfigType.Boolean, "false", "Whether a tombstone deletes its row. It needs pk.mode=record_key.")
        .Define("table.name.format", ConfigType.String, "${topic}", "The table, or schema.table. ${topic} stands for the topic.")
        .Choose("pk.mode", "none", ["none", "kafka", "record_key", "record_value"], "Where the primary key comes from.")
        .Define("pk.fields", ConfigType.List, "", "The fields of the primary key. Without any, it has all that pk.mode offers.")
        .Define("fields.whitelist", ConfigType.List, "", "The fields of the value to write. Without any, all are written.")
        .Define("auto.create", ConfigType.Boolean, "false", "Whether a missing table is created.")
        .Define("auto.evolve", ConfigType.Boolean, "false", "Whether columns are added, numbers widened, and NOT NULL dropped as needed.")
        .Choose("quote.sql.identifiers", "always", ["always", "never"], "With never, the names of tables and columns are in lower case.")
        .Define("batch.size", ConfigType.Int, "3000", "The most records in one transaction.", ConfigDef.Between(0))
        .Choose("dialect.name", "", ["", "PostgreSqlDatabaseDialect"], "The dialect, of which there is one.")
        .Define("db.timezone", ConfigType.String, "UTC", "The time zone of columns of the type timestamp.")
        .Ignore("A date has no time zone, and is written as it is.", "date.timezone")
        .Refuse("timestamp.fields.list", null, "Use the transformation TimestampConverter.")
        .Ignore(SinkChecks.Retries, "max.retries", "retry.backoff.ms", "connection.attempts", "connection.backoff.ms")
        .Ignore("Tables, partitioned tables and views are all found.", "table.types")
        .Ignore("Messages leave out the details in which PostgreSQL repeats a row.", "trim.sensitive.log");

    public override ConfigDef Config => Keys;

    public override JdbcSettings SettingsOf(ConnectConfig config) =>
        new(config)
        {
            Keys = Names,
            User = config.GetStringOrNull("connection.user"),
            KeyMode = Settings.Choice<KeyMode>(config, "pk.mode"),
            KeyFields = config.GetList("pk.fields"),
            Deletes = config.GetBoolean("delete.enabled") ? DeleteMode.Delete : DeleteMode.BadRecord,
            Table = new(config.GetString("table.name.format"), isDebezium: false),
            Fields = new(config.GetList("fields.whitelist"), [], HasTopics: false),
            CreatesTables = config.GetBoolean("auto.create"),
            EvolvesTables = config.GetBoolean("auto.evolve"),
            LowersNames = config.GetString("quote.sql.identifiers") == "never",
            Zone = Settings.Zone(config, "db.timezone"),
        };
}
