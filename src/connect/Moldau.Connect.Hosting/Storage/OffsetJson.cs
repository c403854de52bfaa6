using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Moldau.Connect.Hosting.Storage;

/// <summary>Translates between JSON and the partitions and offsets of sources.</summary>
internal static class OffsetJson
{
    /// <summary>Returns a partition or offset as JSON.</summary>
    /// <exception cref="ConnectException">A value has another type than Connect allows.</exception>
    public static JsonObject Write(IReadOnlyDictionary<string, object?> entries) =>
        new(entries.Select(static entry => KeyValuePair.Create(entry.Key, Write(entry.Key, entry.Value))));

    /// <summary>Returns a partition or offset.</summary>
    /// <exception cref="ConnectException">It is no object of strings, numbers and booleans.</exception>
    public static Dictionary<string, object?> Read(JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Object)
            throw new ConnectException($"a source's partition or offset must be a JSON object, but is {value.GetRawText()}");
        Dictionary<string, object?> entries = [];
        foreach (JsonProperty each in value.EnumerateObject())
        {
            entries[each.Name] = each.Value.ValueKind switch
            {
                JsonValueKind.Null => null,
                JsonValueKind.String => each.Value.GetString(),
                JsonValueKind.True or JsonValueKind.False => each.Value.GetBoolean(),
                JsonValueKind.Number => each.Value.TryGetInt64(out long number) ? number : (object)each.Value.GetDouble(),
                _ => throw NotPrimitive(each.Name),
            };
        }

        return entries;
    }

    private static JsonNode? Write(string name, object? value) =>
        value switch
        {
            null => null,
            string text => text,
            bool flag => flag,
            sbyte or short or int or long => Convert.ToInt64(value, CultureInfo.InvariantCulture),
            float or double when Convert.ToDouble(value, CultureInfo.InvariantCulture) is var number && double.IsFinite(number) =>
            // With a fraction, so that it comes back as a double.
            JsonNode.Parse(number.ToString(double.IsInteger(number) ? "0.0" : "R", CultureInfo.InvariantCulture)),
            _ => throw NotPrimitive(name),
        };

    private static ConnectException NotPrimitive(string name) =>
        new($"'{name}' of a source's partition or offset is no string, number or boolean");
}
