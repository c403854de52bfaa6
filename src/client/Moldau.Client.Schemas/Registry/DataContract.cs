using System.Text.Json;
using Moldau.Client.Schemas.Wire;

namespace Moldau.Client.Schemas.Registry;

/// <summary>Represents the enabled rules in the <c>ruleSet</c> of a schema. None of them is executed here.</summary>
internal sealed class DataContract
{
    private readonly Rule[] rules;

    private DataContract(Rule[] rules) => this.rules = rules;

    /// <summary>Gets the contract without rules.</summary>
    public static DataContract None { get; } = new([]);

    /// <summary>Reads the rules of all kinds from a registry's response with a schema.</summary>
    public static DataContract Read(JsonElement response)
    {
        if (!response.TryGetProperty("ruleSet", out JsonElement set) || set.ValueKind != JsonValueKind.Object)
            return None;
        return new DataContract([
            .. from list in set.EnumerateObject()
            where list.Value.ValueKind == JsonValueKind.Array
            from rule in list.Value.EnumerateArray()
            where
                rule.ValueKind == JsonValueKind.Object
                && !bool.TrueString.Equals(Text(rule, "disabled"), StringComparison.OrdinalIgnoreCase)
            select new Rule(Text(rule, "name") ?? "", Text(rule, "type") ?? "unknown", Text(rule, "mode")?.ToUpperInvariant()),
        ]);

        static string? Text(JsonElement rule, string name) =>
            rule.TryGetProperty(name, out JsonElement value) && value.ValueKind != JsonValueKind.Null ? value.ToString() : null;
    }

    /// <summary>Returns what stands against writing or reading with the schema, without advice; null if nothing does.</summary>
    /// <param name="schema">The schema, for the message.</param>
    /// <param name="writes">Whether records are written. Otherwise they are read.</param>
    /// <param name="waived">The names of the rules that need not be executed.</param>
    public (string[] Names, string Reason)? Objection(string schema, bool writes, IReadOnlyCollection<string> waived)
    {
        Rule[] open = [.. rules.Where(rule => rule.AppliesTo(writes) && !waived.Contains(rule.Name, StringComparer.Ordinal))];
        if (open.Length == 0)
            return null;
        string listed = string.Join(", ", open.Select(static rule => $"'{rule.Name}' ({rule.Type})"));
        return (
            [.. open.Select(static rule => rule.Name).Distinct()],
            $"the data contract of {schema} has rules for {(writes ? "writing" : "reading")} that Moldau does not execute: {listed}"
        );
    }

    /// <summary>Checks that a serializer or deserializer may use the schema.</summary>
    /// <exception cref="DataContractException">A rule is neither executed nor waived.</exception>
    public void Check(SchemaIdentifier id, bool writes, SchemaRegistryOptions options)
    {
        if (rules.Length > 0 && Objection($"schema {id}", writes, options.WaivedRules) is var (names, reason))
            throw new DataContractException(
                names,
                $"{reason}. Use a serializer that executes them, or waive them by name: SchemaRegistryOptions.WaivedRules (moldau.waived.rules={string.Join(',', names)})"
            );
    }

    private sealed record Rule(string Name, string Type, string? Mode)
    {
        // Migrations run when a record is read. A mode that is missing or unknown counts for both.
        public bool AppliesTo(bool writes) => writes ? Mode is not ("READ" or "UPGRADE" or "DOWNGRADE" or "UPDOWN") : Mode != "WRITE";
    }
}
