using System.Text.Json.Nodes;

namespace Moldau.Operations.Formats;

/// <summary>Creates JSON arrays without reflection.</summary>
internal static class JsonArrays
{
    public static JsonArray Of(IEnumerable<int> numbers)
    {
        var array = new JsonArray();
        foreach (int number in numbers)
            array.Add((JsonNode)number);
        return array;
    }

    public static JsonArray Of(IEnumerable<string> texts)
    {
        var array = new JsonArray();
        foreach (string text in texts)
            array.Add((JsonNode?)text);
        return array;
    }
}
