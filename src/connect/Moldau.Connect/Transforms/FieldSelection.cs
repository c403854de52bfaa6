using Moldau.Connect.Configuration;
using Moldau.Connect.Data;
using Moldau.Connect.Java;

namespace Moldau.Connect.Transforms;

/// <summary>The transformations that take fields as they are, and put them elsewhere.</summary>
internal static class FieldSelection
{
    public static readonly ConfigDef ExtractFieldConfig = FieldPath
        .Keys()
        .Require("field", ConfigType.String, "The field that replaces the whole.");

    public static readonly ConfigDef HoistFieldConfig = new ConfigDef().Require(
        "field",
        ConfigType.String,
        "The only field of the new struct or map."
    );

    public static readonly ConfigDef ValueToKeyConfig = FieldPath
        .Keys()
        .Require("fields", ConfigType.List, "The fields of the value that form the key.");

    public static readonly ConfigDef ReplaceFieldConfig = Transforming
        .KeysWithDefaults()
        .Define("exclude", ConfigType.List, "", "The fields to remove.")
        .Define("include", ConfigType.List, "", "The fields to keep. Without any, all are kept.")
        .Define("renames", ConfigType.List, "", "Pairs such as old:new.")
        .Define("blacklist", ConfigType.List, "", "The name of exclude before Kafka 4.0.")
        .Define("whitelist", ConfigType.List, "", "The name of include before Kafka 4.0.");

    public static DataChange ExtractField(ConnectConfig config)
    {
        FieldPath path = FieldPath.Of(config.GetString("field"), config);
        Func<Struct, Field, object?> read = config.FieldReader();
        return (data, _) => new(data.Schema is null ? null : path.SchemaIn(data.Schema), path.ValueIn(data, read));
    }

    public static DataChange HoistField(ConnectConfig config)
    {
        string name = config.GetString("field");
        SchemaCache<Schema> schemas = new(inner => Schema.Struct((name, inner)));
        return (data, _) =>
            data.Schema is not null && schemas.Get(data.Schema) is var schema
                ? new(schema, Transforming.Fill(schema, _ => data.Value))
                : new(null, new Dictionary<object, object?> { [name] = data.Value });
    }

    public static Transformation ValueToKey(ConnectConfig config)
    {
        FieldPath[] paths = [.. config.GetList("fields").Distinct().Select(name => FieldPath.Of(name, config))];
        Func<Struct, Field, object?> read = config.FieldReader();
        SchemaCache<Schema> schemas = new(value => Schema.Struct(paths.Select(path => (path.Text, path.SchemaIn(value)))));
        return record =>
        {
            SchemaAndValue value = record.Part(isKey: false);
            if (value.Schema is not null)
            {
                Schema schema = schemas.Get(Transforming.AsStruct(value.Value).Schema);
                return record with
                {
                    KeySchema = schema,
                    Key = Transforming.Fill(schema, field => paths[field.Index].ValueIn(value, read)),
                };
            }
            _ = Transforming.AsMap(value.Value);
            OrderedDictionary<object, object?> key = JavaMap.Linked();
            foreach (FieldPath path in paths)
                key[path.Text] = path.ValueIn(value, read);
            return record with { KeySchema = null, Key = JavaMap.Hashed(key, paths.Length) };
        };
    }

    public static DataChange ReplaceField(ConnectConfig config)
    {
        Func<string, string?> newName = NewNames(config);
        Func<Struct, Field, object?> read = config.FieldReader();
        SchemaCache<(Schema, Field[])> schemas = new(schema =>
        {
            Field[] kept = [.. schema.Fields.Where(field => newName(field.Name) is not null)];
            return (Schema.Struct(kept.Select(field => (newName(field.Name)!, field.Schema))).NamedLike(schema), kept);
        });
        return (data, _) =>
        {
            if (data.Value is null)
                return data;
            if (data.Schema is null)
                return new(null, Rename(Transforming.AsMap(data.Value), newName));
            Struct content = Transforming.AsStruct(data.Value);
            (Schema schema, Field[] sources) = schemas.Get(content.Schema);
            return new(schema, Transforming.Fill(schema, field => read(content, sources[field.Index])));
        };
    }

    // The function returns null for a field that is removed.
    private static Func<string, string?> NewNames(ConnectConfig config)
    {
        HashSet<string> excluded = [.. config.GetList(config.IsSet("exclude") ? "exclude" : "blacklist")];
        HashSet<string> included = [.. config.GetList(config.IsSet("include") ? "include" : "whitelist")];
        Dictionary<string, string> renames = [];
        foreach (string pair in config.GetList("renames"))
        {
            string[] names = pair.Split(':', StringSplitOptions.TrimEntries);
            renames[names[0]] = names is [_, { Length: > 0 }] ? names[1] : throw new ConfigException("renames", $"'{pair}' is not old:new");
        }
        return name =>
            excluded.Contains(name) || (included.Count > 0 && !included.Contains(name)) ? null : renames.GetValueOrDefault(name, name);
    }

    private static OrderedDictionary<object, object?> Rename(IReadOnlyDictionary<object, object?> map, Func<string, string?> newName)
    {
        OrderedDictionary<object, object?> renamed = JavaMap.Linked();
        foreach ((object key, object? value) in map)
        {
            if (newName(JavaText.Of(key)) is { } name)
                renamed[name] = value;
        }
        return JavaMap.Hashed(renamed, map.Count);
    }
}
