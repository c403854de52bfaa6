using System.Text.Json.Nodes;

namespace Moldau.Operations.Formats;

/// <summary>Creates JSON arrays without reflection.</summary>
internal static class JsonArrays
{
    public static JsonArray Of(IEnumerable<int> numbers) => Of(numbers, static number => number);

    public static JsonArray Of(IEnumerable<string> texts) => Of(texts, static text => text);

    public static JsonArray Of<T>(IEnumerable<T> items, Func<T, JsonNode?> convert) => new([.. items.Select(convert)]);
}
