using System.Text.Json;
using System.Text.Json.Nodes;

namespace Moldau.Registry.Storage;

/// <summary>
/// Brings the metadata, rules and settings of a request into the form that Confluent's registry stores. That registry skips a record in
/// which a value has another type, or a rule lacks its kind or mode. Unknown properties and empty parts are dropped.
/// </summary>
/// <remarks>All methods throw <see cref="RegistryException"/> for a value that has no such form.</remarks>
internal static class RequestFields
{
    /// <summary>Returns a property with metadata as JSON; null if there is none.</summary>
    public static string? MetadataOf(JsonElement request, string property) =>
        Find(request, property) is { } value ? ContractText.Sort(ReadMetadata(value, property)) : null;

    /// <summary>Returns a property with a set of rules as JSON; null if there is none.</summary>
    public static string? RuleSetOf(JsonElement request, string property) =>
        Find(request, property) is { } value ? ContractText.Sort(ReadRuleSet(value, property)) : null;

    /// <summary>Returns the value of a setting other than the compatibility level; null if the value removes the setting.</summary>
    public static JsonElement? ReadSetting(JsonElement value, string name)
    {
        string? json = name switch
        {
            "alias" or "compatibilityGroup" => JsonObjectText.Quote(ReadText(value, name)),
            "aliasForDeks" => ReadText(value, name).Length == 0
                ? null
                : throw RegistryException.Unsupported(name, "it has no keys for encrypted fields"),
            "compatibilityPolicy" => ReadPolicy(value, name),
            "defaultMetadata" or "overrideMetadata" => ContractText.Sort(ReadMetadata(value, name)),
            "defaultRuleSet" or "overrideRuleSet" => ContractText.Sort(ReadRuleSet(value, name)),
            _ => ReadFlag(value, name) ? "true" : "false",
        };
        return json is null ? null : JsonElement.Parse(json);
    }

    private static string? ReadPolicy(JsonElement value, string name) =>
        ReadText(value, name).ToUpperInvariant() switch
        {
            "" => null,
            "LOGICAL" => throw RegistryException.Unsupported($"{name}=LOGICAL", "it lacks the checks for Flink and Iceberg. Use STRICT"),
            _ => JsonObjectText.Quote(ReadChoice(value, name, "STRICT", "LENIENT")),
        };

    private static JsonObject ReadMetadata(JsonElement value, string name)
    {
        Expect(value, name, JsonValueKind.Object);
        JsonObject metadata = new();
        Copy(value, metadata, "tags", static (tags, part) => ReadMap(tags, part, ReadSet));
        Copy(value, metadata, "properties", ReadTexts);
        Copy(value, metadata, "sensitive", ReadSet);
        return metadata;
    }

    private static JsonObject ReadRuleSet(JsonElement value, string name)
    {
        Expect(value, name, JsonValueKind.Object);
        JsonObject rules = new();
        foreach (string list in ContractText.RuleLists)
            Copy(value, rules, list, ReadRules);
        if (Find(value, "enableAt") is { } place)
            rules["enableAt"] = ReadChoice(place, "enableAt", "ALL", "CLIENT", "GATEWAY", "SERVER", "NONE");
        return rules;
    }

    private static JsonArray ReadRules(JsonElement value, string name)
    {
        Expect(value, name, JsonValueKind.Array);
        JsonNode?[] rules = [.. value.EnumerateArray().Select(rule => ReadRule(rule, name))];
        return new JsonArray(rules);
    }

    private static JsonObject ReadRule(JsonElement value, string name)
    {
        Expect(value, name, JsonValueKind.Object);
        JsonObject rule = new() { ["kind"] = "TRANSFORM", ["mode"] = "WRITEREAD" };
        foreach (string part in (string[])["name", "kind", "mode", "type"])
        {
            if (Find(value, part) is { } text)
                rule[part] = ReadText(text, part);
        }

        foreach (string part in (string[])["doc", "expr", "onSuccess", "onFailure"])
        {
            if (Find(value, part) is { } found && ReadText(found, part) is { Length: > 0 } text)
                rule[part] = text;
        }

        Copy(value, rule, "tags", ReadSet);
        Copy(value, rule, "params", ReadTexts);
        rule["disabled"] = Find(value, "disabled") is { } flag && ReadFlag(flag, "disabled");
        return rule;
    }

    private static void Copy(JsonElement source, JsonObject target, string name, Func<JsonElement, string, JsonNode> read)
    {
        if (Find(source, name) is not { } value)
            return;
        JsonNode part = read(value, name);
        if (part is JsonObject { Count: > 0 } or JsonArray { Count: > 0 })
            target[name] = part;
    }

    private static JsonObject ReadTexts(JsonElement value, string name) =>
        ReadMap(value, name, static (text, key) => JsonValue.Create(ReadText(text, key)));

    private static JsonObject ReadMap(JsonElement value, string name, Func<JsonElement, string, JsonNode?> read)
    {
        Expect(value, name, JsonValueKind.Object);
        JsonObject map = new();
        foreach (JsonProperty property in value.EnumerateObject())
            map[property.Name] = read(property.Value, property.Name);
        return map;
    }

    private static JsonArray ReadSet(JsonElement value, string name)
    {
        Expect(value, name, JsonValueKind.Array);
        SortedSet<string> texts = new(value.EnumerateArray().Select(item => ReadText(item, name)), StringComparer.Ordinal);
        JsonNode?[] items = [.. texts.Select(static text => JsonValue.Create(text))];
        return new JsonArray(items);
    }

    private static string ReadText(JsonElement value, string name) =>
        value.ValueKind switch
        {
            JsonValueKind.String => value.GetString()!,
            JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => value.GetRawText(),
            _ => throw Invalid(value, name, "a string"),
        };

    private static bool ReadFlag(JsonElement value, string name) =>
        bool.TryParse(value.ToString(), out bool flag) ? flag : throw Invalid(value, name, "true or false");

    private static string ReadChoice(JsonElement value, string name, params string[] choices) =>
        Array.Find(choices, choice => choice.Equals(value.ToString(), StringComparison.OrdinalIgnoreCase))
        ?? throw Invalid(value, name, $"one of {string.Join(", ", choices)}");

    private static JsonElement? Find(JsonElement value, string property) =>
        value.TryGetProperty(property, out JsonElement found) && found.ValueKind != JsonValueKind.Null ? found : null;

    private static void Expect(JsonElement value, string name, JsonValueKind kind)
    {
        if (value.ValueKind != kind)
            throw Invalid(value, name, kind == JsonValueKind.Object ? "an object" : "an array");
    }

    private static RegistryException Invalid(JsonElement value, string name, string expected) =>
        RegistryException.BadRequest($"'{name}' has {value.GetRawText()} instead of {expected}");
}
