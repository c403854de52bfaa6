using Moldau.Client;

namespace Moldau.Connect.Postgres;

/// <summary>Declares the keys of Debezium 3.7, and those that it has removed since 1.9.</summary>
internal static class PostgresKeys
{
    private const string Patterns = "Regular expressions, with commas between them, for the whole name of";

    public static ConfigDef All { get; } =
        new ConfigDef()
            .Include(Connection)
            .Include(Replication)
            .Include(Selection)
            .Include(Snapshots)
            .Include(Values)
            .Include(Events)
            .Include(Removed)
            .Include(Refused)
            .Include(Ignored);

    private static ConfigDef Connection =>
        new ConfigDef()
            .Require("database.hostname", ConfigType.String, "The host of PostgreSQL.")
            .Define("database.port", ConfigType.Int, "5432", "Its port.", ConfigDef.Between(1, 65535))
            .Require("database.user", ConfigType.String, "A role with the attribute REPLICATION, which may read the captured tables.")
            .Define("database.password", ConfigType.Password, null, "The password of the role.")
            .Require("database.dbname", ConfigType.String, "The database to capture.")
            .Choose(
                "database.sslmode",
                "prefer",
                ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"],
                "As libpq's sslmode."
            )
            .Define("database.sslrootcert", ConfigType.String, null, "A PEM file with the CA of the server's certificate.")
            .Define("database.sslcert", ConfigType.String, null, "A file with the client's certificate: PEM, DER or PKCS #12.")
            .Define("database.sslkey", ConfigType.String, null, "A file with the client's key: PEM, DER, or PKCS #12 with the certificate.")
            .Define("database.sslpassword", ConfigType.Password, null, "The password of that key.")
            .Define("database.tcpKeepAlive", ConfigType.Boolean, "true", "Whether idle connections send TCP keep-alive probes.")
            .Define("database.initial.statements", ConfigType.String, null, "SQL that runs on each connection except that of the stream.")
            .Define("database.query.timeout.ms", ConfigType.Int, "600000", "How long a query may take, or 0.", ConfigDef.Between(0));

    private static ConfigDef Replication =>
        new ConfigDef()
            .Choose(
                "plugin.name",
                null,
                ["pgoutput", "decoderbufs", "wal2json", "wal2json_rds", "wal2json_streaming", "wal2json_rds_streaming"],
                "The decoder. Every value is served with pgoutput."
            )
            .Define("slot.name", ConfigType.String, "debezium", "The replication slot. Each connector needs its own.", SlotName)
            .Define("slot.drop.on.stop", ConfigType.Boolean, "false", "Whether a task drops the slot when it stops, which loses changes.")
            .Define("slot.failover", ConfigType.Boolean, "false", "Whether PostgreSQL 17 or later copies a new slot to its standbys.")
            .Choose("lsn.flush.mode", null, ["connector", "manual", "connector_and_driver"], "With manual, the slot is never confirmed.")
            .Choose(
                "offset.mismatch.strategy",
                "no_validation",
                ["no_validation", "trust_offset", "trust_slot", "trust_greater_lsn"],
                "A gap between offset and slot stops the task. With trust_slot or trust_greater_lsn it continues at the slot."
            )
            .Define(
                "status.update.interval.ms",
                ConfigType.Int,
                "10000",
                "How often the slot is confirmed, if below 1000.",
                ConfigDef.Between(1)
            )
            .Define("publication.name", ConfigType.String, "dbz_publication", "The publication.")
            .Choose(
                "publication.autocreate.mode",
                "all_tables",
                ["all_tables", "filtered", "no_tables", "disabled"],
                "How a missing publication is created. With filtered, the connector also adds the captured tables to it."
            )
            .Define(
                "publish.via.partition.root",
                ConfigType.Boolean,
                "false",
                "Whether changes of partitions go to the topic of their root."
            )
            .Define("replica.identity.autoset.values", ConfigType.String, null, "Replica identities to set, as in public\\..*:FULL.");

    private static ConfigDef Selection =>
        new ConfigDef()
            .Define("schema.include.list", ConfigType.String, null, $"{Patterns} the schemas to capture.")
            .Define("schema.exclude.list", ConfigType.String, null, $"{Patterns} the schemas to leave out.")
            .Define("table.include.list", ConfigType.String, null, $"{Patterns} the tables to capture, as SCHEMA.TABLE.")
            .Define("table.exclude.list", ConfigType.String, null, $"{Patterns} the tables to leave out.")
            .Define("table.ignore.builtin", ConfigType.Boolean, "true", "Whether PostGIS's table spatial_ref_sys is left out.")
            .Define("column.include.list", ConfigType.String, null, $"{Patterns} the columns in values, as SCHEMA.TABLE.COLUMN.")
            .Define("column.exclude.list", ConfigType.String, null, $"{Patterns} the columns to leave out of values.")
            .Define("message.prefix.include.list", ConfigType.String, null, $"{Patterns} the prefixes of logical messages to capture.")
            .Define("message.prefix.exclude.list", ConfigType.String, null, $"{Patterns} the prefixes of logical messages to leave out.")
            .Define(
                new("skipped.operations", ConfigType.List, "The operations to leave out. Debezium's default is t.")
                {
                    Default = "none",
                    Choices = ["c", "u", "d", "t", "r", "none"],
                }
            )
            .Define(
                "skip.messages.without.change",
                ConfigType.Boolean,
                "false",
                "Whether updates that change no captured column are left out."
            );

    private static ConfigDef Snapshots =>
        new ConfigDef()
            .Choose(
                "snapshot.mode",
                "initial",
                ["initial", "initial_only", "no_data", "always", "when_needed", "never", "exported"],
                "When the rows of the tables are read. never is the old name of no_data, and exported that of initial."
            )
            .Define("snapshot.include.collection.list", ConfigType.String, null, $"{Patterns} the tables that are read without a request.")
            .Define(SnapshotSettings.OverridesKey, ConfigType.List, "", "The tables whose query is in this key followed by .SCHEMA.TABLE.")
            .Open(SnapshotSettings.OverridesKey + ".")
            .Define("incremental.snapshot.chunk.size", ConfigType.Int, "1024", "The number of rows in a chunk.", ConfigDef.Between(1))
            .Define("read.only", ConfigType.Boolean, "false", "With either value, incremental snapshots write nothing to the database.")
            .Define(
                new("signal.enabled.channels", ConfigType.List, "Where signals come from.")
                {
                    Default = "source",
                    Choices = ["source", "kafka"],
                }
            )
            .Define("signal.data.collection", ConfigType.String, null, "The table whose inserts are signals, as SCHEMA.TABLE.")
            .Define("signal.kafka.topic", ConfigType.String, null, "The topic of signals. The default is the prefix with -signal.")
            .Define("signal.kafka.bootstrap.servers", ConfigType.String, null, "The brokers of that topic.")
            .Define(
                "signal.kafka.groupId",
                ConfigType.String,
                "kafka-signal",
                "The group at whose offsets a new connector begins to read it."
            )
            .Include(Client, SignalSettings.ClientPrefix);

    private static ConfigDef Client =>
        KafkaProperties.Names.Aggregate(new ConfigDef(), static (keys, name) =>
            keys.Define(name, SignalSettings.TypeOf(name), null, "A property of the consumer of signals.")
        );

    private static ConfigDef Values =>
        new ConfigDef()
            .Choose("decimal.handling.mode", "precise", ["precise", "double", "string"], "The form of numeric and money.")
            .Define("money.fraction.digits", ConfigType.Int, "2", "The scale of money as a decimal.", ConfigDef.Between(0, 100))
            .Choose(
                "time.precision.mode",
                "adaptive",
                ["adaptive", "adaptive_time_microseconds", "connect", "isostring", "microseconds", "nanoseconds"],
                "The form of date, time and timestamp."
            )
            .Choose("interval.handling.mode", "numeric", ["numeric", "string"], "The form of interval.")
            .Choose(
                "binary.handling.mode",
                "bytes",
                ["bytes", "base64", "base64-url-safe", "hex"],
                "The form of bytea and of logical messages."
            )
            .Choose("hstore.handling.mode", "json", ["json", "map"], "The form of hstore.")
            .Define(
                "include.unknown.datatypes",
                ConfigType.Boolean,
                null,
                "If it is not set, a column of another type is its text. As in Debezium, true gives bytes and false leaves it out."
            )
            .Define(
                "unavailable.value.placeholder",
                ConfigType.String,
                "__debezium_unavailable_value",
                "What stands for an unchanged TOAST value."
            )
            .Choose(
                "event.converting.failure.handling.mode",
                null,
                ["warn", "skip", "fail"],
                "What follows a value that its field cannot hold. If it is not set, the table is incomplete. Debezium's default is warn."
            )
            .Define("column.propagate.source.type", ConfigType.String, null, $"{Patterns} the columns whose schemas name their SQL type.")
            .Define("datatype.propagate.source.type", ConfigType.String, null, "The same, for names such as SCHEMA.TABLE.TYPE.")
            .Define(ReselectSettings.ListKey, ConfigType.List, "", "The alias of the post-processor that reads unchanged TOAST values.")
            .Open(ReselectSettings.ListKey + ".")
            .OpenAliases(ReselectSettings.ListKey)
            .Open("column.mask.")
            .Open("column.truncate.");

    private static ConfigDef Events =>
        new ConfigDef()
            .Define("topic.prefix", ConfigType.String, null, "The first part of the topics' names. It also names the offset.")
            .Define("topic.delimiter", ConfigType.String, ".", "What stands between the parts of a topic's name.")
            .Define("message.key.columns", ConfigType.String, null, "Other keys than the primary keys, as in public.a:x,y;public.b:z.")
            .Define("tombstones.on.delete", ConfigType.Boolean, "true", "Whether a tombstone follows each delete.")
            .Choose("schema.name.adjustment.mode", null, Names.Modes, "How names of schemas are made valid for Avro. The default is none.")
            .Choose("field.name.adjustment.mode", null, Names.Modes, "How names of fields are made valid for Avro. The default is none.")
            .Define("extended.headers.enabled", ConfigType.Boolean, "true", "Whether records have the headers __debezium.context.*.")
            .Define(
                "provide.transaction.metadata",
                ConfigType.Boolean,
                "false",
                "Whether transactions get records, and changes a number in them."
            )
            .Define("topic.transaction", ConfigType.String, "transaction", "The topic of those records, after the prefix.")
            .Define("heartbeat.interval.ms", ConfigType.Int, "0", "How often a heartbeat record is sent, or 0.", ConfigDef.Between(0))
            .Define("heartbeat.action.query", ConfigType.String, null, "SQL that runs with each heartbeat.")
            .Define("topic.heartbeat.prefix", ConfigType.String, "__debezium-heartbeat", "The topic of heartbeats, before the prefix.")
            .Define("topic.heartbeat.name", ConfigType.String, null, "The whole name of that topic.")
            .Define("max.batch.size", ConfigType.Int, "2048", "The number of records at which a poll returns.", ConfigDef.Between(1));

    private static ConfigDef Removed =>
        new ConfigDef()
            .Define("database.server.name", ConfigType.String, null, "The old name of topic.prefix.")
            .Define("schema.whitelist", ConfigType.String, null, "The old name of schema.include.list.")
            .Define("schema.blacklist", ConfigType.String, null, "The old name of schema.exclude.list.")
            .Define("table.whitelist", ConfigType.String, null, "The old name of table.include.list.")
            .Define("table.blacklist", ConfigType.String, null, "The old name of table.exclude.list.")
            .Define("column.whitelist", ConfigType.String, null, "The old name of column.include.list.")
            .Define("column.blacklist", ConfigType.String, null, "The old name of column.exclude.list.")
            .Define("toasted.value.placeholder", ConfigType.String, null, "The old name of unavailable.value.placeholder.")
            .Define("heartbeat.topics.prefix", ConfigType.String, null, "The old name of topic.heartbeat.prefix.")
            .Define("transaction.topic", ConfigType.String, null, "The old form of topic.transaction: the whole name.")
            .Define("sanitize.field.names", ConfigType.Boolean, "false", "The old form of field.name.adjustment.mode=avro.")
            .Choose("truncate.handling.mode", null, ["skip", "include"], "The old form of t in skipped.operations.")
            .Define("flush.lsn.source", ConfigType.Boolean, "true", "With false, the old form of lsn.flush.mode=manual.");

    private static ConfigDef Refused =>
        new ConfigDef()
            .Refuse("converters", null, "Custom converters are Java classes. Use the modes for types, or a transformation.")
            .Refuse("notification.enabled.channels", "log", "The progress of a snapshot is in the log and in the task's status.")
            .Refuse("snapshot.query.mode", "select_all", "Custom queries are Java classes.")
            .Refuse("topic.naming.strategy", "io.debezium.schema.SchemaTopicNamingStrategy", "Rename topics with RegexRouter.")
            .Refuse("sourceinfo.struct.maker", "io.debezium.connector.postgresql.PostgresSourceInfoStructMaker", "Use a transformation.")
            .Refuse("source.struct.version", "v2", "Debezium 2.0 has removed v1.")
            .Refuse("transaction.metadata.factory", "io.debezium.pipeline.txmetadata.DefaultTransactionMetadataFactory", "Use the default.")
            .Refuse("include.schema.comments", "false", "Comments of columns are not read.")
            .Refuse("xmin.fetch.interval.ms", "0", "The field source.xmin is always null.")
            .Refuse("slot.stream.params", null, "The decoder takes no further options.")
            .Refuse("database.sslfactory", null, "Use database.sslmode and database.sslrootcert.");

    private static ConfigDef Ignored =>
        new ConfigDef()
            .Ignore(
                "Changes are passed on as they arrive, without a queue.",
                [
                    "poll.interval.ms",
                    "poll.dispatch.interval.ms",
                    "max.queue.size",
                    "max.queue.size.in.bytes",
                    "queue.provider.type",
                    "streaming.delay.ms",
                ]
            )
            .Ignore(
                "The snapshot starts at once, and copies one table after the other in one transaction.",
                ["snapshot.delay.ms", "snapshot.fetch.size", "query.fetch.size", "snapshot.max.threads", "snapshot.max.threads.multiplier"]
            )
            .Ignore(
                "The snapshot is a repeatable read, and locks each table only as a SELECT does.",
                ["snapshot.isolation.mode", "snapshot.locking.mode", "snapshot.lock.timeout.ms", "snapshot.tables.order.by.row.count"]
            )
            .Ignore(
                "The watermarks are those of a transaction's snapshot, and are not written.",
                "incremental.snapshot.watermarking.strategy"
            )
            .Ignore("Each chunk is read with the columns of its time.", "incremental.snapshot.allow.schema.changes")
            .Ignore("The topic of signals is read each second.", "signal.poll.interval.ms", "signal.kafka.poll.timeout.ms")
            .Ignore(
                "The worker retries a task with back-off until the cause has passed.",
                ["slot.max.retries", "slot.retry.delay.ms", "retriable.restart.connector.wait.ms", "errors.max.retries"]
            )
            .Ignore("A change is never skipped.", "event.processing.failure.handling.mode")
            .Ignore("The stream describes its tables.", "schema.refresh.mode", "include.schema.changes")
            .Ignore("Confirming the slot does not wait.", "lsn.flush.timeout.ms", "lsn.flush.timeout.action")
            .Ignore("It tunes a part of Debezium that does not exist here.", "topic.cache.size", "custom.metric.tags");

    private static string? SlotName(object value) =>
        (string)value is { Length: > 0 and < 64 } name && name.All(static c => c is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '_')
            ? null
            : "must have 1 to 63 lower-case letters, digits or underscores";
}
