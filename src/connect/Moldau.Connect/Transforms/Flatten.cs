using Moldau.Connect.Configuration;
using Moldau.Connect.Data;
using Moldau.Connect.Java;

namespace Moldau.Connect.Transforms;

/// <summary>Moves the fields of nested structs or maps to the top, under their joined names. Arrays stay as they are.</summary>
internal sealed class Flatten
{
    public static readonly ConfigDef Config = Transforming
        .KeysWithDefaults()
        .Define("delimiter", ConfigType.String, ".", "What stands between the names of a nested field.");

    private readonly string delimiter;
    private readonly Func<Struct, Field, object?> read;
    private readonly SchemaCache<(Schema, int[][])> schemas;

    public Flatten(ConnectConfig config)
    {
        delimiter = config.GetString("delimiter");
        read = config.FieldReader();
        schemas = new(FlattenSchema);
    }

    public SchemaAndValue Change(SchemaAndValue data, ConnectRecord _)
    {
        if (data.Value is null)
            return data;
        if (data.Schema is null)
            return new(null, AddEntries(Transforming.AsMap(data.Value), "", JavaMap.Linked()));
        Struct content = Transforming.AsStruct(data.Value);
        (Schema schema, int[][] paths) = schemas.Get(data.Schema);
        return new(schema, Transforming.Fill(schema, field => ValueAt(content, paths[field.Index])));
    }

    private object? ValueAt(Struct? content, ReadOnlySpan<int> path)
    {
        if (content is null)
            return null;
        return path is [var last] ? read(content, content.Schema.Fields[last]) : ValueAt((Struct?)content.Values[path[0]], path[1..]);
    }

    private (Schema, int[][]) FlattenSchema(Schema schema)
    {
        (string Name, Schema Schema, int[] Path)[] leaves = [.. Leaves(schema, "", [])];
        return (
            Schema.Struct(leaves.Select(static leaf => (leaf.Name, leaf.Schema))).NamedLike(schema),
            [.. leaves.Select(static leaf => leaf.Path)]
        );
    }

    // A field inherits from the structs around it that it is optional, and its default.
    private IEnumerable<(string, Schema, int[])> Leaves(Schema outer, string prefix, int[] path) =>
        outer.Fields.SelectMany(field =>
        {
            string name = Join(prefix, field.Name);
            Schema schema = field.Schema with
            {
                IsOptional = outer.IsOptional || field.Schema.IsOptional,
                DefaultValue = field.Schema.DefaultValue ?? (outer.DefaultValue as Struct)?.Get(field),
            };
            return schema.Type switch
            {
                DataType.Struct => Leaves(schema, name, [.. path, field.Index]),
                DataType.Map => throw new DataException(
                    $"the field '{name}' is a map, which cannot be flattened in a record with a schema"
                ),
                _ => [(name, schema, [.. path, field.Index])],
            };
        });

    private OrderedDictionary<object, object?> AddEntries(
        IReadOnlyDictionary<object, object?> map,
        string prefix,
        OrderedDictionary<object, object?> flat
    )
    {
        foreach ((object key, object? value) in map)
        {
            if (value is IReadOnlyDictionary<object, object?> nested)
                AddEntries(nested, Join(prefix, JavaText.Of(key)), flat);
            else
                flat[Join(prefix, JavaText.Of(key))] = value;
        }
        return flat;
    }

    private string Join(string prefix, string name) => prefix.Length == 0 ? name : prefix + delimiter + name;
}
