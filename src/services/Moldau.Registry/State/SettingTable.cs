using System.Text.Json;
using Moldau.Schemas.Text;

namespace Moldau.Registry.State;

/// <summary>Represents the configuration of a subject. Immutable.</summary>
/// <param name="Values">The values by their names, as JSON.</param>
internal sealed record SettingTable(IReadOnlyDictionary<string, JsonElement> Values)
{
    public const string Level = "compatibilityLevel";

    /// <summary>The names, in the order in which they are written.</summary>
    public static readonly string[] Names =
    [
        "alias",
        "aliasForDeks",
        "normalize",
        "validateFields",
        "validateNewSchemas",
        "validateRules",
        Level,
        "compatibilityPolicy",
        "compatibilityGroup",
        "defaultMetadata",
        "overrideMetadata",
        "defaultRuleSet",
        "overrideRuleSet",
    ];

    // What a subject takes from the global configuration if it has a configuration, but not this value.
    private static readonly string[] Common =
    [
        "normalize",
        "validateFields",
        "validateNewSchemas",
        "validateRules",
        "compatibilityPolicy",
        "compatibilityGroup",
    ];

    public static SettingTable Empty { get; } = new(new Dictionary<string, JsonElement>());

    public string? TextOf(string name) =>
        Values.TryGetValue(name, out JsonElement value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    /// <summary>Returns an object as JSON; null if there is none.</summary>
    public string? ObjectOf(string name) =>
        Values.TryGetValue(name, out JsonElement value) && value.ValueKind == JsonValueKind.Object ? JsonText.KeyOf(value) : null;

    public bool IsTrue(string name) => Values.TryGetValue(name, out JsonElement value) && value.ValueKind == JsonValueKind.True;

    public bool IsFalse(string name) => Values.TryGetValue(name, out JsonElement value) && value.ValueKind == JsonValueKind.False;

    public SettingTable Complete(SettingTable common)
    {
        Dictionary<string, JsonElement> values = new(Values);
        foreach (string name in Common)
        {
            if (common.Values.TryGetValue(name, out JsonElement value))
                values.TryAdd(name, value);
        }

        return new SettingTable(values);
    }
}
