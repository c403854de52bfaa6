using System.Text;
using Microsoft.Extensions.Logging;
using Moldau.Connect.Transforms;

namespace Moldau.Connect.Postgres;

/// <summary>Turns the rows that are inserted into an outbox into the events that they describe.</summary>
internal sealed class EventRouter
{
    public const string DefaultRouteColumn = "aggregatetype";

    private const string PlacementKey = "table.fields.additional.placement";

    private readonly ILogger logger;
    private readonly Transformation route;
    private readonly JsonExpansion? json;
    private readonly Addition[] additions;
    private readonly NamedColumn id;
    private readonly NamedColumn key;
    private readonly NamedColumn payload;
    private readonly NamedColumn routedBy;
    private readonly NamedColumn? timestamp;
    private readonly NamedColumn? version;
    private readonly OnUpdate onUpdate;
    private readonly bool ignoresMissing;
    private readonly bool hasTombstones;
    private readonly bool replacesNull;
    private readonly SchemaCache<Schema> envelopes = new(static schema => schema);
    private readonly HashSet<string> reported = [];

    public EventRouter(ConnectConfig config, ConnectPlugins plugins, ILogger logger)
    {
        this.logger = logger;
        route = CreateRouter(config, plugins);
        additions = [.. config.GetList(PlacementKey).Select(ParseAddition)];
        id = NamedColumn.Require(config, "table.field.event.id");
        key = new(config.Renamed("table.field.event.key", "table.field.event.payload.id"), "table.field.event.key");
        payload = NamedColumn.Require(config, "table.field.event.payload");
        routedBy = NamedColumn.Require(config, "route.by.field");
        timestamp = NamedColumn.Find(config, "table.field.event.timestamp");
        version = NamedColumn.Find(config, "table.field.event.schema.version");
        onUpdate = ConfigValues.ModeOf<OnUpdate>(config.Renamed("table.op.invalid.behavior", "debezium.op.invalid.behavior"));
        hasTombstones = config.GetBoolean("route.tombstone.on.empty.payload");
        replacesNull = config.GetBoolean("replace.null.with.default");
        ignoresMissing = config.IsSet("table.field.additional.missing")
            ? config.GetString("table.field.additional.missing") == "ignore"
            : !config.GetBoolean("table.fields.additional.error.on.missing");
        if (config.GetBoolean("table.expand.json.payload"))
        {
            json = new(
                config.GetString("table.json.payload.null.behavior") != "ignore",
                config.GetString("table.json.payload.empty.array.behavior") != "ignore",
                config.Mode<NameMode>("field.name.adjustment.mode")
            );
        }
    }

    private enum OnUpdate
    {
        Warn,
        Error,
        Fatal,
    }

    private enum Place
    {
        Header,
        Envelope,
        Partition,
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
            .Define("route.by.field", ConfigType.String, DefaultRouteColumn, "The column from which the topic is derived.")
            .Define("route.topic.regex", ConfigType.String, "(?<routedByValue>.*)", "The expression that its value has to match.")
            .Define("route.topic.replacement", ConfigType.String, "outbox.event.${routedByValue}", "The topic.")
            .Define("route.tombstone.on.empty.payload", ConfigType.Boolean, "false", "Whether an empty payload gives a tombstone.")
            .Define(
                "replace.null.with.default",
                ConfigType.Boolean,
                "false",
                "Whether a NULL becomes its column's default, as in Debezium."
            )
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

    private static Addition ParseAddition(string entry)
    {
        string[] parts = entry.Split(':', StringSplitOptions.TrimEntries);
        if (parts.Length is not (2 or 3) || parts[1].ToLowerInvariant() is not ("header" or "envelope" or "partition"))
            throw new ConfigException(PlacementKey, $"'{entry}' must be a column, a colon, and header, envelope or partition");
        return new(new(parts[0], PlacementKey), ConfigValues.ModeOf<Place>(parts[1]), parts.ElementAtOrDefault(2) ?? parts[0]);
    }

    private SchemaAndValue Read(Struct row, NamedColumn column)
    {
        Field field = row.Schema.Field(column.Name)
            ?? throw new DataException($"the outbox has no column '{column.Name}'. Set {column.Key}");
        return new(field.Schema, replacesNull ? row.Get(field) : row.Values[field.Index]);
    }

    private void ReportUpdate(string topic)
    {
        if (onUpdate == OnUpdate.Fatal)
            throw new DataException("a row of the outbox was updated, and table.op.invalid.behavior is fatal");
        logger.OutboxUpdated(onUpdate == OnUpdate.Error ? LogLevel.Error : LogLevel.Warning, topic);
    }

    private ConnectRecord ToEvent(ConnectRecord record, Struct envelope, Struct row)
    {
        SchemaAndValue eventId = Read(row, id);
        SchemaAndValue eventKey = Read(row, key);
        string topic = Read(row, routedBy).Value as string ?? throw new DataException("the column of route.by.field must hold a string");
        SchemaAndValue value = Payload(row, record.Topic);
        if (hasTombstones && (value.Value is null || (value.Value is string text && string.IsNullOrWhiteSpace(text))))
            value = default;
        else if (Array.Exists(additions, static addition => addition.Place == Place.Envelope))
            value = Wrap(row, topic, value);
        return record with
        {
            Topic = topic,
            Partition = Placed(row, Place.Partition).Select(PartitionOf).LastOrDefault(),
            KeySchema = eventKey.Schema,
            Key = eventKey.Value,
            ValueSchema = value.Schema,
            Value = value.Value,
            TimestampMs = Timestamp(row) ?? (long?)envelope.Get("ts_ms"),
            Headers = [.. record.Headers, new("id", eventId.Schema, eventId.Value), .. Placed(row, Place.Header)],
        };

        static int? PartitionOf(Header column) =>
            column.Value is null or int ? (int?)column.Value : throw new DataException($"the column '{column.Key}' is not an integer");
    }

    private IEnumerable<Header> Placed(Struct row, Place place) =>
        from addition in additions
        where addition.Place == place && (!ignoresMissing || row.Schema.Field(addition.Column.Name) is not null)
        let data = Read(row, addition.Column)
        select new Header(addition.Alias, data.Schema, data.Value);

    private SchemaAndValue Payload(Struct row, string table)
    {
        SchemaAndValue plain = Read(row, payload);
        if (json is null || plain.Value is not string text)
            return plain;
        try
        {
            Struct expanded = json.Expand(payload.Name, Encoding.UTF8.GetBytes(text));
            return new(expanded.Schema, expanded);
        }
        catch (DataException invalid)
        {
            if (reported.Add(table + invalid.Message))
                logger.PayloadNotExpanded(table, invalid.Message);
            return plain;
        }
    }

    // The name has the topic before its last part, as in shop.public.outbox.orders.Value.
    private SchemaAndValue Wrap(Struct row, string topic, SchemaAndValue content)
    {
        Header[] members = [new("payload", content.Schema, content.Value), .. Placed(row, Place.Envelope)];
        Schema wrapper = Schema.Struct(members.Select(static member => (member.Key, member.Schema!))) with
        {
            Name = row.Schema.Name is { } name ? name.Insert(name.LastIndexOf('.') + 1, topic + ".") : topic,
            Version = version is null ? null : Read(row, version).Value as int?,
        };
        wrapper = envelopes.Get(wrapper);
        return new(wrapper, new Struct(wrapper, [.. members.Select(static member => member.Value)]));
    }

    private long? Timestamp(Struct row)
    {
        if (timestamp is null)
            return null;
        SchemaAndValue data = Read(row, timestamp);
        return (data.Value, data.Schema!.Name) switch
        {
            (null, _) => null,
            (Instant time, _) => time.UnixMs,
            (long time, "io.debezium.time.Timestamp") => time,
            (long time, "io.debezium.time.MicroTimestamp") => time / 1000,
            (long time, "io.debezium.time.NanoTimestamp") => time / 1_000_000,
            _ => throw new DataException($"the column '{timestamp.Name}' of {timestamp.Key} must be a timestamp without time zone"),
        };
    }

    /// <param name="Key">The key of the configuration that names the column.</param>
    private sealed record NamedColumn(string Name, string Key)
    {
        public static NamedColumn Require(ConnectConfig config, string key) => new(config.GetString(key), key);

        public static NamedColumn? Find(ConnectConfig config, string key) => config.Text(key) is { } name ? new(name, key) : null;
    }

    private sealed record Addition(NamedColumn Column, Place Place, string Alias);
}
