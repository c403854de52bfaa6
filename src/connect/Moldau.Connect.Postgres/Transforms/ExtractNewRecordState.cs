namespace Moldau.Connect.Postgres;

/// <summary>Replaces the envelope of a change with its row.</summary>
internal sealed class ExtractNewRecordState
{
    private const string ModeKey = "delete.tombstone.handling.mode";

    private readonly Deletes deletes;
    private readonly bool keepsTombstones;
    private readonly bool fillsDefaults;
    private readonly string routeField;
    private readonly Reference[] fields;
    private readonly Reference[] headers;
    private readonly SchemaCache<Plan> plans;

    // In Debezium a tombstone shares the list of headers with its delete, and so gets those that were added to the delete.
    private (object? Key, IReadOnlyList<Header> Headers)? lastDelete;

    public ExtractNewRecordState(ConnectConfig config)
    {
        bool isOld = !config.IsSet(ModeKey) && (config.IsSet("drop.tombstones") || config.IsSet("delete.handling.mode"));
        string mode = config.GetString(isOld ? "delete.handling.mode" : ModeKey);
        deletes = mode switch
        {
            "drop" => Deletes.Drop,
            "none" or "tombstone" => Deletes.NullValue,
            "delete-to-tombstone" => Deletes.Tombstone,
            _ => Deletes.Rewrite,
        };
        keepsTombstones = isOld ? !config.GetBoolean("drop.tombstones") : mode == "rewrite-with-tombstone";
        fillsDefaults = deletes == Deletes.Rewrite && config.GetBoolean("replace.null.with.default");
        routeField = config.GetString("route.by.field");
        fields = Reference.List(config, "add.fields");
        headers = Reference.List(config, "add.headers");
        plans = new(CreatePlan);
    }

    private enum Deletes
    {
        Drop,
        NullValue,
        Tombstone,
        Rewrite,
    }

    public static ConfigDef Keys { get; } =
        new ConfigDef()
            .Choose(
                ModeKey,
                "tombstone",
                ["drop", "tombstone", "rewrite", "rewrite-with-tombstone", "delete-to-tombstone"],
                "What a delete and its tombstone become. If it is not set, the two old keys decide if either is."
            )
            .Choose("delete.handling.mode", "drop", ["drop", "rewrite", "none"], "The old key for deletes.")
            .Define("drop.tombstones", ConfigType.Boolean, "true", "The old key for tombstones.")
            .Define("route.by.field", ConfigType.String, "", "The column whose value is the topic.")
            .Define(
                "add.fields",
                ConfigType.List,
                "",
                "Fields of the envelope or its source to add to the row, as in op,source.ts_ms:time."
            )
            .Define("add.fields.prefix", ConfigType.String, "__", "What their names begin with.")
            .Define("add.headers", ConfigType.List, "", "Such fields to add as headers.")
            .Define("add.headers.prefix", ConfigType.String, "__", "What their names begin with.")
            .Define("replace.null.with.default", ConfigType.Boolean, "false", "Whether rewrite turns a null into its field's default.")
            .Refuse("drop.fields.header.name", null, "Drop fields with ReplaceField.")
            .Ignore("It only concerns drop.fields.header.name.", "drop.fields.from.key", "drop.fields.keep.schema.compatible");

    public ConnectRecord? Apply(ConnectRecord record)
    {
        if (record.Value is null)
            return keepsTombstones ? record with { Headers = HeadersOfTombstone(record) } : null;
        if (record.Value is not Struct envelope || !EventSchemas.IsEnvelope(record.ValueSchema))
            return record;
        Plan plan = plans.Get(envelope.Schema);
        IReadOnlyList<Header> all =
            plan.Headers.Length == 0
                ? record.Headers
                : [.. record.Headers, .. plan.Headers.Select(h => new Header(h.Name, h.Schema, h.Read(envelope)))];
        Struct? after = (Struct?)envelope.Values[plan.After.Index];
        lastDelete = after is null ? (record.Key, all) : null;
        // A truncation has neither row.
        if ((after ?? envelope.GetWithoutDefault("before")) is not Struct row || (after is null && deletes == Deletes.Drop))
            return null;
        record = record with { Topic = TopicOf(row) ?? record.Topic, Headers = all };
        if (after is not null || deletes == Deletes.Rewrite)
            return record with { ValueSchema = plan.Result, Value = Extend(plan, row, envelope, isDeleted: after is null) };
        return record with { ValueSchema = deletes == Deletes.NullValue ? plan.After.Schema : null, Value = null };
    }

    private IReadOnlyList<Header> HeadersOfTombstone(ConnectRecord record)
    {
        IReadOnlyList<Header> own =
            lastDelete is { } delete && ReferenceEquals(delete.Key, record.Key) && record is SourceRecord ? delete.Headers : record.Headers;
        return
        [
            .. own,
            .. headers.Where(static header => header.Field == "op").Select(static header => new Header(header.Name, Schema.String, "d")),
        ];
    }

    private string? TopicOf(Struct row) =>
        (routeField.Length == 0 ? null : row.Get(routeField)) switch
        {
            null => null,
            string topic => string.IsNullOrWhiteSpace(topic) ? null : topic,
            _ => throw new DataException($"the field '{routeField}' of route.by.field is not a string"),
        };

    private Struct Extend(Plan plan, Struct row, Struct envelope, bool isDeleted)
    {
        object?[] values = new object?[plan.Result.Fields.Count];
        row.Values.CopyTo(values);
        int next = row.Values.Length;
        for (int i = 0; fillsDefaults && i < next; i++)
            values[i] ??= row.Schema.Fields[i].Schema.DefaultValue;
        if (deletes == Deletes.Rewrite)
            values[next++] = isDeleted ? "true" : "false";
        foreach (Addition field in plan.Fields)
            values[next++] = field.Read(envelope);
        return new(plan.Result, values);
    }

    private Plan CreatePlan(Schema envelope)
    {
        Field after = envelope.Field("after") ?? throw new DataException($"the envelope {envelope} has no field 'after'");
        Addition[] added = Resolve(fields);
        List<(string, Schema)> all = [.. after.Schema.Fields.Select(static field => (field.Name, field.Schema))];
        if (deletes == Deletes.Rewrite)
            all.Add(("__deleted", Schema.String.Optional()));
        all.AddRange(added.Select(static field => (field.Name, field.Schema)));
        Schema row = after.Schema;
        return new(
            after,
            Schema.Struct(all) with
            {
                Name = row.Name,
                Version = row.Version,
                Doc = row.Doc,
                Parameters = row.Parameters,
            },
            added,
            Resolve(headers)
        );

        Addition[] Resolve(Reference[] references) => [.. references.Select(reference => reference.Find(envelope)).OfType<Addition>()];
    }

    private sealed record Plan(Field After, Schema Result, Addition[] Fields, Addition[] Headers);

    private sealed record Addition(string Name, Schema Schema, Field? Parent, Field Field)
    {
        public object? Read(Struct envelope) => (Parent is null ? envelope : (Struct?)envelope.Values[Parent.Index])?.Values[Field.Index];
    }

    /// <summary>Represents an entry such as <c>op</c>, <c>table</c>, <c>source.ts_ms</c> or <c>op:operation</c>.</summary>
    private sealed record Reference(string Name, string? Parent, string Field)
    {
        public static Reference[] List(ConnectConfig config, string key) =>
            [.. config.GetList(key).Select(entry => Parse(entry, config.GetString(key + ".prefix"), key))];

        /// <summary>Returns the field in an envelope, or null if it has none of that name.</summary>
        public Addition? Find(Schema envelope)
        {
            Field? parent = Parent is null ? null : envelope.Field(Parent);
            Field? nested = parent?.Schema.Field(Field);
            if ((nested ?? envelope.Field(Field)) is not { } field)
                return null;
            return new(Name, field.Schema with { IsOptional = true, DefaultValue = null }, nested is null ? null : parent, field);
        }

        private static Reference Parse(string entry, string prefix, string key)
        {
            string[] parts = entry.Split(':', StringSplitOptions.TrimEntries);
            string[] path = parts[0].Split('.');
            if (parts.Length > 2 || path.Length > 2)
                throw new ConfigException(key, $"'{entry}' must be FIELD or STRUCT.FIELD, with an optional :NAME");
            string? parent = path switch
            {
                [var named, _] => named,
                ["id" or "total_order" or "data_collection_order"] => "transaction",
                ["op" or "ts_ms" or "ts_us" or "ts_ns"] => null,
                _ => "source",
            };
            return new(prefix + (parts.Length == 2 ? parts[1] : string.Join('_', path)), parent, path[^1]);
        }
    }
}
