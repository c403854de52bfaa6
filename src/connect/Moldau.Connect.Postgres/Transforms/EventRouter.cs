using System.Text;
using Microsoft.Extensions.Logging;
using Moldau.Connect.Transforms;

namespace Moldau.Connect.Postgres;

/// <summary>Turns the rows that are inserted into an outbox into the events that they describe.</summary>
internal sealed class EventRouter
{
    private const string PlacementKey = "table.fields.additional.placement";

    private readonly ConnectConfig config;
    private readonly ILogger logger;
    private readonly Transformation route;
    private readonly JsonExpansion? json;
    private readonly (string Field, string Place, string Alias)[] additions;
    private readonly string keyField;
    private readonly string onUpdate;
    private readonly bool ignoresMissing;
    private readonly SchemaCache<Schema> envelopes = new(static schema => schema);
    private readonly HashSet<string> reported = [];

    public EventRouter(ConnectConfig config, ConnectPlugins plugins, ILogger logger)
    {
        (this.config, this.logger) = (config, logger);
        route = CreateRouter(config, plugins);
        additions = [.. config.GetList(PlacementKey).Select(ParseAddition)];
        keyField = Renamed("table.field.event.key", "table.field.event.payload.id");
        onUpdate = Renamed("table.op.invalid.behavior", "debezium.op.invalid.behavior");
        ignoresMissing = config.IsSet("table.field.additional.missing")
            ? config.GetString("table.field.additional.missing") == "ignore"
            : !config.GetBoolean("table.fields.additional.error.on.missing");
        if (config.GetBoolean("table.expand.json.payload"))
        {
            json = new(
                config.GetString("table.json.payload.null.behavior") != "ignore",
                config.GetString("table.json.payload.empty.array.behavior") != "ignore",
                config.GetString("field.name.adjustment.mode")
            );
        }

        string Renamed(string key, string oldKey) => (config.IsSet(key) ? null : config.GetStringOrNull(oldKey)) ?? config.GetString(key);
    }

    public static ConfigDef Keys { get; } =
        new ConfigDef()
            .Define("table.field.event.id", ConfigType.String, "id", "The column for the header id.")
            .Define("table.field.event.key", ConfigType.String, "aggregateid", "The column for the key.")
            .Define("table.field.event.payload", ConfigType.String, "payload", "The column for the value.")
            .Define(
                "table.field.event.timestamp",
                ConfigType.String,
                null,
                "The column for the timestamp. By default it is the time of capture."
            )
            .Define("table.field.event.schema.version", ConfigType.String, null, "The column for the version of the envelope's schema.")
            .Define(
                PlacementKey,
                ConfigType.List,
                "",
                "More columns, as COLUMN:PLACE or COLUMN:PLACE:NAME. PLACE is header, envelope or partition."
            )
            .Choose("table.field.additional.missing", "error", ["error", "ignore"], "What happens if a row lacks such a column.")
            .Choose(
                "table.op.invalid.behavior",
                "warn",
                ["warn", "error", "fatal"],
                "Whether an update is logged and dropped, or fails the task."
            )
            .Define("table.expand.json.payload", ConfigType.Boolean, "false", "Whether a payload with a JSON object becomes a struct.")
            .Choose("table.json.payload.null.behavior", "ignore", ["ignore", "optional_bytes"], "What a member that is null becomes.")
            .Choose("table.json.payload.empty.array.behavior", "ignore", ["ignore", "optional_string"], "What an empty array becomes.")
            .Choose("field.name.adjustment.mode", "none", Names.Modes, "How names of members are made valid for Avro.")
            .Define("route.by.field", ConfigType.String, "aggregatetype", "The column from which the topic is derived.")
            .Define("route.topic.regex", ConfigType.String, "(?<routedByValue>.*)", "The expression that its value has to match.")
            .Define("route.topic.replacement", ConfigType.String, "outbox.event.${routedByValue}", "The topic.")
            .Define("route.tombstone.on.empty.payload", ConfigType.Boolean, "false", "Whether an empty payload gives a tombstone.")
            .Define("table.field.event.payload.id", ConfigType.String, null, "The old name of table.field.event.key.")
            .Choose("debezium.op.invalid.behavior", null, ["warn", "error", "fatal"], "The old name of table.op.invalid.behavior.")
            .Define(
                "table.fields.additional.error.on.missing",
                ConfigType.Boolean,
                "true",
                "The old form of table.field.additional.missing."
            )
            .Ignore("Debezium does not read it either. Put the column into a header with " + PlacementKey + ".", "table.field.event.type")
            .Ignore("No spans are created.", "tracing.span.context.field", "tracing.operation.name", "tracing.with.context.field.only");

    public ConnectRecord? Apply(ConnectRecord record)
    {
        if (record.Value is null)
            return null;
        if (record.Value is not Struct envelope || !EventSchemas.IsEnvelope(record.ValueSchema))
            return record;
        if (envelope.Get("op") is "u")
            ReportUpdate(record.Topic);
        return envelope.Get("op") is not "u" && envelope.Get("after") is Struct row ? route(ToEvent(record, envelope, row)) : null;
    }

    private static Transformation CreateRouter(ConnectConfig config, ConnectPlugins plugins)
    {
        try
        {
            return plugins.CreateTransformation(
                "org.apache.kafka.connect.transforms.RegexRouter",
                new Dictionary<string, string>
                {
                    ["regex"] = config.GetString("route.topic.regex"),
                    ["replacement"] = config.GetString("route.topic.replacement"),
                }
            );
        }
        catch (ConfigException invalid)
        {
            throw new ConfigException("route.topic." + invalid.Key, invalid.Problem);
        }
    }

    private static (string, string, string) ParseAddition(string entry) =>
        entry.Split(':', StringSplitOptions.TrimEntries) is { Length: 2 or 3 } parts
        && parts[1].ToLowerInvariant() is ("header" or "envelope" or "partition") and var place
            ? (parts[0], place, parts.ElementAtOrDefault(2) ?? parts[0])
            : throw new ConfigException(PlacementKey, $"'{entry}' must be a column, a colon, and header, envelope or partition");

    private static Field Column(Struct row, string name, string key) =>
        row.Schema.Field(name) ?? throw new DataException($"the outbox has no column '{name}'. Set {key}");

    private Field Column(Struct row, string key) => Column(row, config.GetString(key), key);

    private void ReportUpdate(string topic)
    {
        if (onUpdate == "fatal")
            throw new DataException("a row of the outbox was updated, and table.op.invalid.behavior is fatal");
        logger.OutboxUpdated(onUpdate == "error" ? LogLevel.Error : LogLevel.Warning, topic);
    }

    private ConnectRecord ToEvent(ConnectRecord record, Struct envelope, Struct row)
    {
        (Field id, Field key) = (Column(row, "table.field.event.id"), Column(row, keyField, "table.field.event.key"));
        string topic =
            row.Get(Column(row, "route.by.field")) as string ?? throw new DataException("the column of route.by.field must hold a string");
        (Schema? schema, object? value) = Payload(row, record.Topic);
        bool isTombstone =
            config.GetBoolean("route.tombstone.on.empty.payload")
            && (value is null || (value is string text && string.IsNullOrWhiteSpace(text)));
        if (Array.Exists(additions, static addition => addition.Place == "envelope"))
            (schema, value) = Wrap(row, topic, schema!, value);
        return record with
        {
            Topic = topic,
            Partition = Placed(row, "partition")
                .Select(static p =>
                    p.Value is null or int ? (int?)p.Value : throw new DataException($"the column '{p.Key}' is not an integer")
                )
                .LastOrDefault(),
            KeySchema = key.Schema,
            Key = row.Get(key),
            ValueSchema = isTombstone ? null : schema,
            Value = isTombstone ? null : value,
            TimestampMs = Timestamp(row) ?? (long?)envelope.Get("ts_ms"),
            Headers = [.. record.Headers, new("id", id.Schema, row.Get(id)), .. Placed(row, "header")],
        };
    }

    private IEnumerable<Header> Placed(Struct row, string place) =>
        from addition in additions
        where addition.Place == place && (!ignoresMissing || row.Schema.Field(addition.Field) is not null)
        let column = Column(row, addition.Field, PlacementKey)
        select new Header(addition.Alias, column.Schema, row.Get(column));

    private SchemaAndValue Payload(Struct row, string table)
    {
        Field column = Column(row, "table.field.event.payload");
        object? payload = row.Get(column);
        try
        {
            if (json is not null && payload is string text && json.Expand(column.Name, Encoding.UTF8.GetBytes(text)) is var expanded)
                return new(expanded.Schema, expanded);
        }
        catch (DataException invalid)
        {
            if (reported.Add(table + invalid.Message))
                logger.PayloadNotExpanded(table, invalid.Message);
        }
        return new(column.Schema, payload);
    }

    // The name has the topic before its last part, as in shop.public.outbox.orders.Value.
    private SchemaAndValue Wrap(Struct row, string topic, Schema schema, object? payload)
    {
        Header[] members = [new("payload", schema, payload), .. Placed(row, "envelope")];
        Schema wrapper = Schema.Struct(members.Select(static member => (member.Key, member.Schema!))) with
        {
            Name = row.Schema.Name is { } name ? name.Insert(name.LastIndexOf('.') + 1, topic + ".") : topic,
            Version = config.IsSet("table.field.event.schema.version")
                ? row.Get(Column(row, "table.field.event.schema.version")) as int?
                : null,
        };
        wrapper = envelopes.Get(wrapper);
        return new(wrapper, new Struct(wrapper, [.. members.Select(static member => member.Value)]));
    }

    private long? Timestamp(Struct row)
    {
        if (config.GetStringOrNull("table.field.event.timestamp") is null or "")
            return null;
        Field column = Column(row, "table.field.event.timestamp");
        return (row.Get(column), column.Schema.Name) switch
        {
            (null, _) => null,
            (Instant time, _) => time.UnixMs,
            (long time, "io.debezium.time.Timestamp") => time,
            (long time, "io.debezium.time.MicroTimestamp") => time / 1000,
            (long time, "io.debezium.time.NanoTimestamp") => time / 1_000_000,
            _ => throw new DataException(
                $"the column '{column.Name}' of table.field.event.timestamp must be a timestamp without time zone"
            ),
        };
    }
}
