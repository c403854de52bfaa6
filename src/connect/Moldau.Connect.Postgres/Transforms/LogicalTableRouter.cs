using Moldau.Connect.Java;

namespace Moldau.Connect.Postgres;

/// <summary>Sends the changes of several tables to one topic, as Debezium's <c>ByLogicalTableRouter</c> does.</summary>
/// <remarks>The schemas are named after the new topic, and each key gets a field that tells the tables apart.</remarks>
internal sealed class LogicalTableRouter
{
    private const int RoutesMax = 10_000;

    private readonly Replacement topics;
    private readonly Replacement? identifiers;
    private readonly string? identifierField;
    private readonly NameMode schemaNames;
    private readonly Dictionary<string, Route?> routes = [];

    public LogicalTableRouter(ConnectConfig config)
    {
        topics = Replacement.Read(config, "topic.regex", "topic.replacement");
        identifiers = config.Text("key.field.regex") is null ? null : Replacement.Read(config, "key.field.regex", "key.field.replacement");
        identifierField = config.GetBoolean("key.enforce.uniqueness") ? config.GetString("key.field.name") : null;
        schemaNames = config.Mode<NameMode>("schema.name.adjustment.mode");
    }

    public static ConfigDef Keys { get; } =
        new ConfigDef()
            .Require("topic.regex", ConfigType.String, "The expression that the whole name of a topic has to match.", JavaRegex.Check)
            .Require("topic.replacement", ConfigType.String, "The new topic, with $1 for the first group.")
            .Define("key.enforce.uniqueness", ConfigType.Boolean, "true", "Whether keys get a field that tells the tables apart.")
            .Define("key.field.name", ConfigType.String, "__dbz__physicalTableIdentifier", "The name of that field.")
            .Define(
                "key.field.regex",
                ConfigType.String,
                null,
                "The expression that derives its value from the old topic.",
                JavaRegex.Check
            )
            .Define(
                "key.field.replacement",
                ConfigType.String,
                null,
                "Its value, with $1 for the first group. By default it is the old topic."
            )
            .Choose("schema.name.adjustment.mode", "none", Names.Modes, "How the new names of schemas are made valid for Avro.")
            .Ignore("The caches have fixed sizes.", "logical.table.cache.size", "logical.destination.cache.size");

    public ConnectRecord Apply(ConnectRecord record)
    {
        if (RouteOf(record.Topic) is not { } route)
            return record;
        Struct? key = record.Key switch
        {
            null => null,
            Struct old when identifierField is null => new(route.Keys.Get(old.Schema), [.. old.Values]),
            Struct old => new(route.Keys.Get(old.Schema), [.. old.Values, route.Identifier]),
            _ => throw new DataException("the key is not a struct. Put ByLogicalTableRouter before the transformation that changes it"),
        };
        record = record with { Topic = route.Topic, KeySchema = key?.Schema, Key = key };
        if (record.Value is not Struct envelope || !EventSchemas.IsEnvelope(record.ValueSchema))
            return record;
        Schema schema = route.Envelopes.Get(envelope.Schema);
        object?[] values = [.. envelope.Values];
        foreach (Field field in schema.Fields)
        {
            if (IsRow(field) && values[field.Index] is Struct row)
                values[field.Index] = new Struct(field.Schema, [.. row.Values]);
        }
        return record with { ValueSchema = schema, Value = new Struct(schema, values) };
    }

    private static bool IsRow(Field field) => field.Name is "before" or "after";

    private Route? RouteOf(string topic)
    {
        if (routes.TryGetValue(topic, out Route? route))
            return route;
        if (routes.Count >= RoutesMax)
            routes.Clear();
        if (topics.Apply(topic) is { Length: > 0 } logical)
            route = new(logical, identifiers?.Apply(topic) ?? topic, new(key => KeyOf(key, logical)), new(old => EnvelopeOf(old, logical)));
        routes[topic] = route;
        return route;
    }

    private Schema KeyOf(Schema key, string topic)
    {
        IEnumerable<(string, Schema)> fields = key.Fields.Select(static field => (field.Name, field.Schema));
        return Rebuilt(key, topic + ".Key", identifierField is null ? fields : fields.Append((identifierField, Schema.String)));
    }

    private Schema EnvelopeOf(Schema envelope, string topic)
    {
        string rowName = Names.Adjust(topic + ".Value", schemaNames, allowsDots: true);
        IEnumerable<(string, Schema)> fields = envelope.Fields.Select(field =>
            (field.Name, IsRow(field) ? field.Schema with { Name = rowName } : field.Schema)
        );
        return Rebuilt(envelope, topic + EventSchemas.EnvelopeSuffix, fields);
    }

    private Schema Rebuilt(Schema old, string name, IEnumerable<(string, Schema)> fields) =>
        Schema.Struct(fields) with
        {
            Name = Names.Adjust(name, schemaNames, allowsDots: true),
            Version = old.Version,
            Doc = old.Doc,
            Parameters = old.Parameters,
            IsOptional = old.IsOptional,
        };

    private sealed record Route(string Topic, string Identifier, SchemaCache<Schema> Keys, SchemaCache<Schema> Envelopes);

    private sealed record Replacement(JavaRegex Regex, string Text)
    {
        public static Replacement Read(ConnectConfig config, string regexKey, string textKey)
        {
            JavaRegex regex = new(config.GetString(regexKey));
            string text = config.Text(textKey) ?? throw new ConfigException(textKey, $"needs a value, because {regexKey} has one");
            return regex.CheckReplacement(text) is { } problem ? throw new ConfigException(textKey, problem) : new(regex, text);
        }

        /// <summary>Returns the new name, or null if the expression does not match.</summary>
        public string? Apply(string name) => Regex.Matches(name) ? Regex.ReplaceFirst(name, Text) : null;
    }
}
