namespace Moldau.Connect.Postgres;

/// <summary>Holds the schemas that Debezium's records have whatever the tables are.</summary>
internal static class EventSchemas
{
    /// <summary>The release whose records these are. Consumers read it from <c>source.version</c>.</summary>
    public const string DebeziumVersion = "3.7.1.Final";

    public const string MessageName = "io.debezium.connector.postgresql.MessageValue";
    public const string EnvelopeSuffix = ".Envelope";

    private static readonly Schema OptionalString = Schema.String.Optional(),
        OptionalInt64 = Schema.Int64.Optional();

    public static Schema Source { get; } =
        Named(
            "io.debezium.connector.postgresql.Source",
            [
                ("version", Schema.String),
                ("connector", Schema.String),
                ("name", Schema.String),
                ("ts_ms", Schema.Int64),
                (
                    "snapshot",
                    ColumnType
                        .Named(OptionalString with { DefaultValue = "false" }, "data.Enum")
                        .WithParameter("allowed", "true,first,first_in_data_collection,last_in_data_collection,last,false,incremental")
                ),
                ("db", Schema.String),
                ("sequence", OptionalString),
                ("ts_us", OptionalInt64),
                ("ts_ns", OptionalInt64),
                ("schema", Schema.String),
                ("table", Schema.String),
                ("txId", OptionalInt64),
                ("lsn", OptionalInt64),
                ("xmin", OptionalInt64),
                ("origin", OptionalString),
                ("origin_lsn", OptionalInt64),
            ]
        );

    /// <summary>Gets the place of a change in its transaction.</summary>
    public static Schema Block { get; } =
        Named("event.block", [("id", Schema.String), ("total_order", Schema.Int64), ("data_collection_order", Schema.Int64)]).Optional();

    public static Schema EventCount { get; } =
        Named("event.collection", [("data_collection", Schema.String), ("event_count", Schema.Int64)]).Optional();

    public static Schema TransactionKey { get; } = Named("io.debezium.connector.common.TransactionMetadataKey", [("id", Schema.String)]);

    public static Schema Transaction { get; } =
        Named(
            "io.debezium.connector.common.TransactionMetadataValue",
            [
                ("status", Schema.String),
                ("id", Schema.String),
                ("event_count", OptionalInt64),
                ("data_collections", Schema.Array(EventCount).Optional()),
                ("ts_ms", Schema.Int64),
            ]
        );

    public static Schema HeartbeatKey { get; } = Named("io.debezium.connector.common.ServerNameKey", [("serverName", Schema.String)]);

    public static Schema Heartbeat { get; } = Named("io.debezium.connector.common.Heartbeat", [("ts_ms", Schema.Int64)]);

    public static Schema MessageKey { get; } = Named("io.debezium.connector.postgresql.MessageKey", [("prefix", OptionalString)]);

    public static Schema Message(Schema content) =>
        Named(
            MessageName,
            [
                ("op", Schema.String),
                ("ts_ms", OptionalInt64),
                ("source", Source),
                ("transaction", Block),
                (
                    "message",
                    Named("io.debezium.connector.postgresql.Message", [("prefix", OptionalString), ("content", content.Optional())])
                ),
            ]
        );

    public static Schema Envelope(string name, Schema row) =>
        Schema.Struct(
            ("before", row),
            ("after", row),
            ("source", Source),
            ("transaction", Block),
            ("op", Schema.String),
            ("ts_ms", OptionalInt64),
            ("ts_us", OptionalInt64),
            ("ts_ns", OptionalInt64)
        ) with
        {
            Name = name,
            Version = 2,
        };

    public static bool IsEnvelope(Schema? schema) => schema?.Name?.EndsWith(EnvelopeSuffix, StringComparison.Ordinal) == true;

    private static Schema Named(string name, (string, Schema)[] fields) => Schema.Struct(fields) with { Name = name, Version = 1 };
}
