using System.Collections.Frozen;

namespace Moldau.Schemas.Avro;

/// <summary>Maps the types to their names in the text of schemas.</summary>
internal static class AvroTypeNames
{
    private static readonly FrozenDictionary<string, AvroType> Types = Enum.GetValues<AvroType>().ToFrozenDictionary(NameOf);

    public static string NameOf(AvroType type) =>
        type switch
        {
            AvroType.Null => "null",
            AvroType.Boolean => "boolean",
            AvroType.Int => "int",
            AvroType.Long => "long",
            AvroType.Float => "float",
            AvroType.Double => "double",
            AvroType.Bytes => "bytes",
            AvroType.String => "string",
            AvroType.Record => "record",
            AvroType.Enum => "enum",
            AvroType.Array => "array",
            AvroType.Map => "map",
            AvroType.Union => "union",
            _ => "fixed",
        };

    public static bool IsTypeName(string name) => Types.ContainsKey(name);

    /// <summary>Finds a type that needs no more than its name.</summary>
    public static bool TryGetPrimitive(string name, out AvroType type) => Types.TryGetValue(name, out type) && type <= AvroType.String;
}
