using System.Text.Json;
using Moldau.Registry.State;
using Moldau.Schemas.Text;

namespace Moldau.Registry.Operations;

/// <summary>Checks sets of rules that clients send. Nothing here carries them out: clients do.</summary>
internal static class RuleCheck
{
    private const int NameMax = 256;

    private static readonly string[] DataModes = ["WRITE", "READ", "WRITEREAD"];
    private static readonly string[] VersionModes = ["UPGRADE", "DOWNGRADE", "UPDOWN"];

    /// <param name="rules">The rules as JSON; null if there are none.</param>
    /// <param name="config">The configuration of their subject.</param>
    /// <exception cref="RegistryException">A rule is invalid.</exception>
    public static void Check(string? rules, SettingTable config)
    {
        if (rules is null)
            return;
        JsonElement root = JsonElement.Parse(rules);
        HashSet<string?> names = new(StringComparer.Ordinal);
        bool isValidated = !config.IsFalse("validateRules");
        CheckList(root, "migrationRules", "Migration", VersionModes, names, isValidated);
        CheckList(root, "domainRules", "Domain", DataModes, names, isValidated);
        CheckList(root, "encodingRules", "Encoding", DataModes, names, isValidated);
    }

    private static void CheckList(JsonElement root, string property, string title, string[] modes, HashSet<string?> names, bool isValidated)
    {
        foreach (JsonElement rule in root.Member(property).Items())
        {
            if (rule.ValueKind != JsonValueKind.Object || rule.FindText("kind") is not (null or "TRANSFORM" or "CONDITION"))
                throw RegistryException.BadRequest($"'{property}' has something that is no rule: {rule.GetRawText()}");
            string mode = rule.FindText("mode") ?? "WRITEREAD";
            // Confluent's registry cannot read a record with an unknown kind or mode.
            if (!isValidated && (DataModes.Contains(mode) || VersionModes.Contains(mode)))
                continue;
            string? name = rule.FindText("name");
            if (!names.Add(name))
                throw RegistryException.InvalidRules($"Found rule with duplicate name '{name}'");
            CheckName(name);
            if (rule.FindText("type") is null)
                throw RegistryException.InvalidRules("Missing rule type");
            bool hasActions = $"{rule.FindText("onSuccess")}{rule.FindText("onFailure")}".Contains(',');
            if (hasActions && mode is not ("WRITEREAD" or "UPDOWN"))
                throw RegistryException.InvalidRules("Multiple actions only valid with WRITEREAD and UPDOWN");
            if (!modes.Contains(mode))
                throw RegistryException.InvalidRules($"{title} rules can only be {string.Join(", ", modes)}");
        }
    }

    private static void CheckName(string? name)
    {
        string? problem = name switch
        {
            null => "Missing rule name",
            "" => "Empty rule name",
            { Length: > NameMax } => "Rule name too long",
            _ when !char.IsLetter(name[0]) && name[0] != '_' => $"Illegal initial character in rule name: {name}",
            _ when name.Any(static letter => !char.IsLetterOrDigit(letter) && letter is not ('_' or '-')) =>
                $"Illegal character in rule name: {name}",
            _ => null,
        };
        if (problem is not null)
            throw RegistryException.InvalidRules(problem);
    }
}
