namespace Moldau.Schemas.Avro;

/// <summary>Lists the attributes that Avro defines. All others are properties of the schema.</summary>
internal static class AvroReserved
{
    public static readonly HashSet<string> Schema =
    [
        "doc",
        "fields",
        "items",
        "name",
        "namespace",
        "size",
        "symbols",
        "values",
        "type",
        "aliases",
    ];

    public static readonly HashSet<string> Enum = [.. Schema, "default"];

    public static readonly HashSet<string> Field = ["default", "doc", "name", "order", "type", "aliases"];
}
