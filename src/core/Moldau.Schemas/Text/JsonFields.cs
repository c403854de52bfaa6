using System.Text.Json;

namespace Moldau.Schemas.Text;

/// <summary>Reads JSON in which any part may be missing, or have another type than expected. Both count as absent.</summary>
internal static class JsonFields
{
    /// <summary>Returns a property of an object; an undefined element if there is none.</summary>
    public static JsonElement Member(this JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out JsonElement found) ? found : default;

    public static JsonElement? Find(this JsonElement value, string name, JsonValueKind kind) =>
        value.Member(name) is var found && found.ValueKind == kind ? found : null;

    public static string? FindText(this JsonElement value, string name) => value.Find(name, JsonValueKind.String)?.GetString();

    public static int? FindInt(this JsonElement value, string name) =>
        value.Find(name, JsonValueKind.Number) is { } number && number.TryGetInt32(out int result) ? result : null;

    public static bool Flag(this JsonElement value, string name) => value.Member(name).ValueKind == JsonValueKind.True;

    public static JsonElement[] Items(this JsonElement value) => value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [];

    public static JsonProperty[] Properties(this JsonElement value) =>
        value.ValueKind == JsonValueKind.Object ? [.. value.EnumerateObject()] : [];
}
