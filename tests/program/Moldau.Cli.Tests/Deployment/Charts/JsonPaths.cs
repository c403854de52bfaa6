using System.Text.Json.Nodes;

namespace Moldau.Cli.Tests.Deployment.Charts;

/// <summary>Reads the objects of Kubernetes, which omit what is empty.</summary>
internal static class JsonPaths
{
    /// <summary>Returns the value at a path; null if there is none.</summary>
    public static JsonNode? At(this JsonNode? node, params string[] path) => path.Aggregate(node, static (parent, key) => parent?[key]);

    /// <summary>Returns the value at a path as a text; empty if there is none.</summary>
    public static string Text(this JsonNode? node, params string[] path) => node.At(path)?.ToString() ?? "";

    /// <summary>Returns the items of the list at a path.</summary>
    public static JsonNode[] Items(this JsonNode? node, params string[] path) => [.. node.At(path)?.AsArray().OfType<JsonNode>() ?? []];

    /// <summary>Returns the texts of the map at a path.</summary>
    public static Dictionary<string, string> Map(this JsonNode? node, params string[] path) =>
        node.At(path)?.AsObject().ToDictionary(static pair => pair.Key, static pair => pair.Value.Text()) ?? [];
}
