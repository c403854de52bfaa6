using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Schemas.Text;

namespace Moldau.Registry.Storage;

/// <summary>Changes metadata and sets of rules, which are kept as JSON.</summary>
internal static class ContractText
{
    /// <summary>The properties of a set of rules that are lists of rules, in the order in which they are hashed.</summary>
    public static readonly string[] RuleLists = ["migrationRules", "domainRules", "encodingRules"];

    // A property that tells in which version the metadata came.
    private const string Version = "confluent:version";

    /// <summary>Returns a property of metadata; null if it has none.</summary>
    public static string? PropertyOf(string? metadata, string name) =>
        metadata is null ? null : JsonElement.Parse(metadata).Member("properties").FindText(name);

    /// <summary>Returns the metadata of a new version. It has the version only if a client asks for that, or has done so before.</summary>
    public static string? SetVersion(string? metadata, int version, bool isAsked) =>
        isAsked || PropertyOf(metadata, Version) is not null
            ? Merge(metadata, $$$"""{"properties":{"{{{Version}}}":"{{{version.ToString(CultureInfo.InvariantCulture)}}}"}}""")
            : metadata;

    /// <summary>Returns whether a set of rules has one of a type.</summary>
    public static bool HasRule(string? rules, string type) =>
        rules is not null
        && JsonElement
            .Parse(rules)
            .EnumerateObject()
            .SelectMany(static list => list.Value.Items())
            .Any(rule => rule.FindText("type") == type);

    /// <summary>Separates the version from metadata.</summary>
    public static VersionedMetadata Split(string? metadata) => new(metadata, PropertyOf(metadata, Version), WithoutVersion(metadata));

    /// <summary>Merges metadata, or sets of rules. Where both have something of the same name, that of the second one counts.</summary>
    public static string? Merge(string? first, string? second)
    {
        if (first is null || second is null)
            return first ?? second;
        JsonObject merged = JsonNode.Parse(first)!.AsObject();
        foreach ((string name, JsonNode? part) in JsonNode.Parse(second)!.AsObject())
        {
            if (part is not null)
                merged[name] = MergePart(merged[name], part);
        }

        return Sort(merged);
    }

    /// <summary>Returns metadata or rules with sorted properties, so that the same content is the same text.</summary>
    public static string Sort(JsonObject value) => JsonText.KeyOf(JsonElement.Parse(value.ToJsonString()));

    private static JsonNode MergePart(JsonNode? first, JsonNode second)
    {
        switch (first, second)
        {
            case (JsonObject one, JsonObject two):
                JsonObject properties = one.DeepClone().AsObject();
                foreach ((string name, JsonNode? value) in two)
                    properties[name] = value?.DeepClone();
                return properties;
            case (JsonArray one, JsonArray two):
                HashSet<string?> names = [.. two.Select(NameOf)];
                return new JsonArray([
                    .. one.Where(item => !names.Contains(NameOf(item))).Concat(two).Select(static item => item?.DeepClone()),
                ]);
            default:
                return second.DeepClone();
        }
    }

    // Rules have names, sensitive properties are names.
    private static string? NameOf(JsonNode? item) => (item is JsonObject rule ? rule["name"] : item)?.ToString();

    // Metadata without content is the same as none.
    private static string? WithoutVersion(string? metadata)
    {
        if (metadata is null)
            return null;
        JsonObject rest = JsonNode.Parse(metadata)!.AsObject();
        if (rest["properties"] is JsonObject properties && properties.Remove(Version) && properties.Count == 0)
            rest.Remove("properties");
        return rest.Count == 0 ? null : Sort(rest);
    }
}

/// <summary>Represents metadata, prepared for comparisons.</summary>
/// <param name="Whole">The metadata; null if there is none.</param>
/// <param name="Version">The version in which it came; null if it does not tell.</param>
/// <param name="Rest">The metadata without the version.</param>
internal sealed record VersionedMetadata(string? Whole, string? Version, string? Rest)
{
    /// <summary>Returns whether a client's metadata is that of a version. It may leave out in which version the metadata came.</summary>
    public bool IsSame(VersionedMetadata other, int otherVersion) =>
        Version is null == other.Version is null
            ? Whole == other.Whole
            : (Version is null || Version == otherVersion.ToString(CultureInfo.InvariantCulture)) && Rest == other.Rest;
}
