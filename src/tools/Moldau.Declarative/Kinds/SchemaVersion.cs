using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Declarative.Yaml;

namespace Moldau.Declarative.Kinds;

/// <summary>Represents a declared version of a subject. Methods take the path of the subject in the registry's API.</summary>
internal sealed record SchemaVersion(
    Place Place,
    string Title,
    string Type,
    string Text,
    (string Name, string Subject, int Version)[] References
)
{
    /// <summary>Reads the name of a file, or a mapping with a file or a text.</summary>
    public static SchemaVersion Read(YamlValue item)
    {
        YamlFields fields = (item.Text is null ? item : YamlValue.MapOf(item.Place, ("file", item))).AsFields(
            "file",
            "schema",
            "type",
            "references"
        );
        if (fields["file"] is null == fields["schema"] is null)
            throw item.Place.Error("a version needs either 'file' or 'schema'");
        string? file = fields["file"] is { } name ? ResourceFiles.PathOf(name) : null;
        string type = fields["type"]?.AsWord("avro", "json", "protobuf")
            ?? Path.GetExtension(file)?.ToLowerInvariant() switch
            {
                ".avsc" => "avro",
                ".json" => "json",
                ".proto" => "protobuf",
                _ => throw item.Place.Error("'type' is missing: avro, json or protobuf"),
            };
        return new SchemaVersion(
            item.Place,
            file ?? $"{type} in {item.Place}",
            type,
            file is null ? fields.Require("schema").AsText() : TextFile.Read(file, item.Place),
            [
                .. from reference in fields["references"]?.AsList() ?? []
                let parts = reference.AsFields("name", "subject", "version")
                select (
                    parts.Require("name").AsName(),
                    parts.Require("subject").AsName(),
                    parts.Require("version").AsNumber(1, int.MaxValue)
                ),
            ]
        );
    }

    /// <summary>Returns a version in the response of a registry as an export has it.</summary>
    public static JsonNode Export(JsonElement version)
    {
        var item = new JsonObject
        {
            ["type"] = version.TryGetProperty("schemaType", out JsonElement type) ? type.GetString()!.ToLowerInvariant() : "avro",
            ["schema"] = version.GetProperty("schema").GetString(),
        };
        if (
            version.TryGetProperty("references", out JsonElement references)
            && references is { ValueKind: JsonValueKind.Array }
            && references.GetArrayLength() > 0
        )
            item["references"] = JsonNode.Parse(references.GetRawText());
        return item;
    }

    /// <summary>Returns the number that the subject has for this schema; null if it is not registered.</summary>
    public async Task<int?> FindAsync(string path, RegistryCall registry)
    {
        try
        {
            return (await registry(HttpMethod.Post, path, Body()))?.GetProperty("version").GetInt32();
        }
        catch (KafkaException invalid) when (!invalid.IsRetriable)
        {
            // The check or the registration tells why.
            return null;
        }
    }

    /// <summary>Has the registry parse the schema.</summary>
    /// <param name="path">The subject.</param>
    /// <param name="isNext">Whether it follows the latest version under the current level, so that its compatibility counts.</param>
    /// <param name="registry">The registry.</param>
    /// <exception cref="ResourceException">The schema is not compatible.</exception>
    public async Task CheckAsync(string path, bool isNext, RegistryCall registry)
    {
        JsonElement? answer = await registry(HttpMethod.Post, $"compatibility/{path}/versions{(isNext ? "?verbose=true" : "")}", Body());
        if (!isNext || answer is not { } verdict || verdict.GetProperty("is_compatible").GetBoolean())
            return;
        string[] messages = verdict.TryGetProperty("messages", out JsonElement all)
            ? [.. all.EnumerateArray().Select(static each => each.GetString()!)]
            : [];
        throw Place.Error(
            $"the registry refuses {Title}: {string.Join("; ", RegistryReasons.In(messages).DefaultIfEmpty("it is not compatible"))}"
        );
    }

    public async Task RegisterAsync(string path, RegistryCall registry) =>
        _ = await registry(HttpMethod.Post, $"{path}/versions", Body())
            ?? throw new KafkaException(
                Protocol.ErrorCode.ResourceNotFound,
                $"{Place}: the registry lacks a schema that {Title} refers to"
            );

    private JsonObject Body() =>
        new()
        {
            ["schema"] = Text,
            ["schemaType"] = Type.ToUpperInvariant(),
            ["references"] = new JsonArray([
                .. References.Select(static each => new JsonObject
                {
                    ["name"] = each.Name,
                    ["subject"] = each.Subject,
                    ["version"] = each.Version,
                }),
            ]),
        };
}
