using Moldau.Connect.Configuration;
using Moldau.Connect.Converters;
using Moldau.Connect.Data;
using Moldau.Connect.Java;

namespace Moldau.Connect.Transforms;

/// <summary>The transformations that add or remove headers.</summary>
internal static class HeaderTransforms
{
    public static readonly ConfigDef DropHeadersConfig = new ConfigDef().Require(
        "headers",
        ConfigType.List,
        "The keys of the headers to remove."
    );

    public static readonly ConfigDef InsertHeaderConfig = new ConfigDef()
        .Require("header", ConfigType.String, "The key of the header.")
        .Define("value.literal", ConfigType.String, null, "The value. Its type is guessed as SimpleHeaderConverter does.");

    public static readonly ConfigDef HeaderFromConfig = Transforming
        .KeysWithDefaults()
        .Require("fields", ConfigType.List, "The fields whose values become headers.")
        .Require("headers", ConfigType.List, "The keys of the headers, in the order of the fields.")
        .Define(
            new("operation", ConfigType.String, "Whether the fields are removed or stay.") { IsRequired = true, Choices = ["move", "copy"] }
        );

    public static Transformation DropHeaders(ConnectConfig config)
    {
        HashSet<string> keys = [.. config.GetList("headers")];
        return record => record with { Headers = [.. record.Headers.Where(header => !keys.Contains(header.Key))] };
    }

    public static Transformation InsertHeader(ConnectConfig config)
    {
        SchemaAndValue literal = HeaderTextParser.Parse(config.GetString("value.literal"));
        Header header = new(config.GetString("header"), literal.Schema, literal.Value);
        return record => record with { Headers = [.. record.Headers, header] };
    }

    public static Transformation HeaderFrom(ConnectConfig config, bool isKey)
    {
        IReadOnlyList<string> names = config.GetList("fields");
        IReadOnlyList<string> keys = config.GetList("headers");
        if (names.Count != keys.Count)
            throw new ConfigException("headers", $"needs one key for each of the {names.Count} fields");
        Func<Struct, Field, object?> read = config.FieldReader();
        FieldPath[] paths = [.. names.Select(static name => new FieldPath(name, isNested: false))];
        List<string> moved = config.GetString("operation") == "move" ? [.. names] : [];
        SchemaCache<Schema> rest = new(schema =>
            Schema.Struct(from field in schema.Fields where !names.Contains(field.Name) select (field.Name, field.Schema)).NamedLike(schema)
        );
        return record =>
        {
            SchemaAndValue data = record.Part(isKey);
            IEnumerable<Header> added = paths.Zip(keys, (path, key) =>
                new Header(key, data.Schema is null ? null : path.SchemaIn(data.Schema), path.ValueIn(data, read))
            );
            return record.WithPart(isKey, Remainder(data)) with { Headers = [.. record.Headers, .. added] };
        };

        SchemaAndValue Remainder(SchemaAndValue data)
        {
            if (data.Schema is null)
                return new(null, JavaMap.Copy(Transforming.AsMap(data.Value), copy => moved.ForEach(name => copy.Remove(name))));
            Struct content = Transforming.AsStruct(data.Value);
            return moved.Count > 0 && rest.Get(data.Schema) is var schema
                ? new(schema, Transforming.Fill(schema, field => read(content, content.Schema.Field(field.Name)!)))
                : data;
        }
    }
}
