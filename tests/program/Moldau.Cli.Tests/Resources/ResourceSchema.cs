using System.Globalization;
using System.Text.Json.Nodes;
using Moldau.Processes;
using NJsonSchema;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Moldau.Cli.Tests.Resources;

/// <summary>Validates resource files against <c>deploy/resources.schema.json</c>, as an editor does.</summary>
internal static class ResourceSchema
{
    /// <summary>Returns the places in a document that the schema refuses, each with the reason.</summary>
    public static async Task<string[]> ProblemsAsync(YamlNode document)
    {
        string text = await File.ReadAllTextAsync(Path.Combine(RepositoryFolder.Root, "deploy", "resources.schema.json"));
        JsonSchema schema = await JsonSchema.FromJsonAsync(text);
        return [.. schema.Validate(ToJson(document)!.ToJsonString()).Select(static each => each.ToString())];
    }

    // Editors give plain scalars the types of YAML's core schema.
    private static JsonNode? ToJson(YamlNode node) =>
        node switch
        {
            YamlMappingNode map => new JsonObject(map.Select(static each => KeyValuePair.Create($"{each.Key}", ToJson(each.Value)))),
            YamlSequenceNode list => new JsonArray([.. list.Select(ToJson)]),
            YamlScalarNode { Style: ScalarStyle.Plain, Value: var plain } => plain switch
            {
                null or "" or "~" or "null" => null,
                "true" or "false" => JsonValue.Create(plain == "true"),
                _ when long.TryParse(plain, CultureInfo.InvariantCulture, out long whole) => JsonValue.Create(whole),
                _ when decimal.TryParse(plain, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal real) => JsonValue.Create(
                    real
                ),
                _ => JsonValue.Create(plain),
            },
            _ => JsonValue.Create($"{node}"),
        };
}
