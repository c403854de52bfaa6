using Moldau.Connect.Configuration;
using Moldau.Connect.Data;
using Moldau.Connect.Java;

namespace Moldau.Connect.Transforms;

/// <summary>Registers Kafka's transformations and predicates under their Java names.</summary>
internal static class KafkaTransforms
{
    private const string Package = "org.apache.kafka.connect.transforms.";

    private static readonly ConfigDef SchemaMetadataConfig = Transforming
        .KeysWithDefaults()
        .Define("schema.name", ConfigType.String, null, "The new name of the schema.")
        .Define("schema.version", ConfigType.Int, null, "The new version of the schema.");

    public static void AddTo(ConnectPlugins plugins)
    {
        AddPair(plugins, "Cast", Cast.Config, static config => new Cast(config).Change);
        AddPair(plugins, "ExtractField", FieldSelection.ExtractFieldConfig, FieldSelection.ExtractField);
        AddPair(plugins, "Flatten", Flatten.Config, static config => new Flatten(config).Change);
        AddPair(plugins, "HoistField", FieldSelection.HoistFieldConfig, FieldSelection.HoistField);
        AddPair(plugins, "InsertField", InsertField.Config, static config => new InsertField(config).Change);
        AddPair(plugins, "MaskField", MaskField.Config, static config => new MaskField(config).Change);
        AddPair(plugins, "ReplaceField", FieldSelection.ReplaceFieldConfig, FieldSelection.ReplaceField);
        AddPair(plugins, "SetSchemaMetadata", SchemaMetadataConfig, SetSchemaMetadata);
        AddPair(plugins, "TimestampConverter", TimestampConverter.Config, static config => new TimestampConverter(config).Change);
        plugins
            .AddTransformation(Package + "DropHeaders", HeaderTransforms.DropHeadersConfig, HeaderTransforms.DropHeaders)
            .AddTransformation(Package + "Filter", static _ => null)
            .AddTransformation(Package + "HeaderFrom$Key", HeaderTransforms.HeaderFromConfig, static config =>
                HeaderTransforms.HeaderFrom(config, isKey: true)
            )
            .AddTransformation(Package + "HeaderFrom$Value", HeaderTransforms.HeaderFromConfig, static config =>
                HeaderTransforms.HeaderFrom(config, isKey: false)
            )
            .AddTransformation(Package + "InsertHeader", HeaderTransforms.InsertHeaderConfig, HeaderTransforms.InsertHeader)
            .AddTransformation(Package + "RegexRouter", Routers.RegexRouterConfig, Routers.RegexRouter)
            .AddTransformation(Package + "TimestampRouter", Routers.TimestampRouterConfig, Routers.TimestampRouter)
            .AddTransformation(Package + "ValueToKey", FieldSelection.ValueToKeyConfig, FieldSelection.ValueToKey);
        AddPredicates(plugins);
    }

    private static void AddPredicates(ConnectPlugins plugins) =>
        plugins
            .AddPredicate(Package + "predicates.RecordIsTombstone", new(), static _ => static record => record.Value is null)
            .AddPredicate(
                Package + "predicates.HasHeaderKey",
                new ConfigDef().Require("name", ConfigType.String, "The key of the header."),
                static config =>
                {
                    string name = config.GetString("name");
                    return record => record.Headers.Any(header => header.Key == name);
                }
            )
            .AddPredicate(
                Package + "predicates.TopicNameMatches",
                new ConfigDef().Require(
                    "pattern",
                    ConfigType.String,
                    "The expression that a whole topic name has to match.",
                    JavaRegex.Check
                ),
                static config =>
                {
                    JavaRegex pattern = new(config.GetString("pattern"));
                    return record => pattern.Matches(record.Topic);
                }
            );

    private static void AddPair(ConnectPlugins plugins, string name, ConfigDef keys, Func<ConnectConfig, DataChange> create)
    {
        plugins.AddTransformation($"{Package}{name}$Key", keys, config => Applying(create(config), isKey: true));
        plugins.AddTransformation($"{Package}{name}$Value", keys, config => Applying(create(config), isKey: false));

        static Transformation Applying(DataChange change, bool isKey) =>
            record => record.WithPart(isKey, change(record.Part(isKey), record));
    }

    private static DataChange SetSchemaMetadata(ConnectConfig config)
    {
        string? name = config.GetStringOrNull("schema.name");
        int? version = config.IsSet("schema.version") ? config.GetInt("schema.version") : null;
        if (name is null && version is null)
            throw new ConfigException("schema.name", "set this key, or schema.version");
        Func<Struct, Field, object?> read = config.FieldReader();
        SchemaCache<Schema> schemas = new(schema => schema with { Name = name ?? schema.Name, Version = version ?? schema.Version });
        return (data, _) =>
        {
            if (data.Schema is null)
                return data.Value is null ? data : throw new DataException("the record has no schema whose name or version could be set");
            Schema schema = schemas.Get(data.Schema);
            return new(schema, data.Value is Struct content ? Transforming.Fill(schema, field => read(content, field)) : data.Value);
        };
    }
}
