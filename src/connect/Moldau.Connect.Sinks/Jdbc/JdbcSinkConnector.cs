namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Writes records as rows of PostgreSQL. It reads the configuration of Confluent's JDBC sink.</summary>
internal sealed class JdbcSinkConnector : SinkConnector
{
    private static readonly ConfigDef Keys = new ConfigDef()
        .Require("connection.url", ConfigType.Password, "The address, as jdbc:postgresql://HOST:PORT/DATABASE. It may contain a password.")
        .Define("connection.user", ConfigType.String, null, "The user.")
        .Define("connection.password", ConfigType.Password, null, "The password.")
        .Choose("insert.mode", "insert", ["insert", "upsert", "update"], "The statement that writes a record.")
        .Define("delete.enabled", ConfigType.Boolean, "false", "Whether a tombstone deletes its row. It needs pk.mode=record_key.")
        .Define("table.name.format", ConfigType.String, "${topic}", "The table, or schema.table. ${topic} stands for the topic.")
        .Choose("pk.mode", "none", ["none", "kafka", "record_key", "record_value"], "Where the primary key comes from.")
        .Define("pk.fields", ConfigType.List, "", "The fields of the primary key. Without any, it has all that pk.mode offers.")
        .Define("fields.whitelist", ConfigType.List, "", "The fields of the value to write. Without any, all are written.")
        .Define("auto.create", ConfigType.Boolean, "false", "Whether a missing table is created.")
        .Define("auto.evolve", ConfigType.Boolean, "false", "Whether missing columns are added.")
        .Choose("quote.sql.identifiers", "always", ["always", "never"], "With never, the names of tables and columns are in lower case.")
        .Define("replace.null.with.default", ConfigType.Boolean, "true", "Whether a null becomes the default of its field.")
        .Define("batch.size", ConfigType.Int, "3000", "The most records in one transaction.", ConfigDef.Between(0))
        .Choose("dialect.name", "", ["", "PostgreSqlDatabaseDialect"], "The dialect, of which there is one.")
        .Refuse("db.timezone", "UTC", "Times are written in UTC. Use columns of the type timestamptz.")
        .Refuse("date.timezone", "DB_TIMEZONE", "Dates are written in UTC.")
        .Refuse("timestamp.fields.list", null, "Use the transformation TimestampConverter.")
        .Ignore(SinkChecks.Retries, "max.retries", "retry.backoff.ms", "connection.attempts", "connection.backoff.ms")
        .Ignore("Tables, partitioned tables and views are all found.", "table.types")
        .Ignore("Messages leave out the details in which PostgreSQL repeats a row.", "trim.sensitive.log");

    public override ConfigDef Config => Keys;

    public override SinkTask CreateTask() => new JdbcSinkTask();

    public override ValueTask<IReadOnlyList<ConfigProblem>> ValidateAsync(
        ConnectConfig config,
        IConnectorContext context,
        CancellationToken cancellation
    ) =>
        SinkChecks.Collect(() =>
        {
            JdbcUrl url = new(config, context);
            _ = new RowMapping(config);
            SinkChecks.RequireSchemas(config, "The JDBC sink");
            return url.IgnoredParameters.Select(static name => new ConfigProblem(
                "connection.url",
                $"its parameter '{name}' has no effect",
                IsWarning: true
            ));
        });
}
