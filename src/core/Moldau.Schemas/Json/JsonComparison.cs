using System.Collections.Frozen;
using System.Text.Json;

namespace Moldau.Schemas.Json;

/// <summary>Represents a change that breaks compatibility.</summary>
/// <param name="Kind">The kind, as Confluent's registry names it.</param>
/// <param name="Path">The place below the compared schemas.</param>
internal readonly record struct JsonChange(string Kind, string Path)
{
    public static readonly JsonChange[] None = [];

    public JsonChange Below(string segment) => this with { Path = Path.Length == 0 ? segment : $"{segment}/{Path}" };
}

/// <summary>
/// Finds the changes after which a schema no longer accepts all data of an earlier one, by the rules of Confluent's registry. They compare
/// keywords, and take a few changes for incompatible that are not.
/// </summary>
/// <param name="isLenient">Whether properties of objects can come and go.</param>
internal sealed class JsonComparison(bool isLenient = false)
{
    // Data of the old schema could only be refused if it has properties that this schema does not describe.
    private static readonly FrozenSet<string> Minor = FrozenSet.Create(
        StringComparer.Ordinal,
        "ADDITIONAL_PROPERTIES_NARROWED",
        "ADDITIONAL_PROPERTIES_REMOVED",
        "UNEVALUATED_PROPERTIES_NARROWED",
        "UNEVALUATED_PROPERTIES_REMOVED",
        "REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL",
        "OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL",
        "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
        "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
        "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"
    );

    private readonly Dictionary<(JsonRules Old, JsonRules New), List<JsonChange>?> results = [];

    // The pairs that were found compatible, in this order. See Compare.
    private readonly List<(JsonRules, JsonRules)> compatible = [];
    private readonly Dictionary<string, JsonPattern> patterns = new(StringComparer.Ordinal);
    private readonly SchemaBudget steps = SchemaBudget.ForComparison();

    /// <summary>Returns the changes; nothing if the new schema accepts all data of the old one.</summary>
    /// <exception cref="SchemaException">The schemas are too large to be compared.</exception>
    public IReadOnlyList<JsonChange> Compare(JsonRules? old, JsonRules? changed)
    {
        SchemaLimits.CheckStack();
        if (old is null || changed is null)
            return old is null && changed is not null ? [new JsonChange("SCHEMA_ADDED", "")] : [];
        (JsonRules, JsonRules) pair = (Follow(old), Follow(changed));
        // A pair in progress is compatible unless something else in it is not.
        if (results.TryGetValue(pair, out List<JsonChange>? known))
            return Counted(known ?? []);
        steps.Spend(SchemaLimits.PairSteps + pair.Item1.Size + pair.Item2.Size);
        results[pair] = null;
        int start = compatible.Count;
        List<JsonChange> changes = [.. CompareRules(pair.Item1, pair.Item2).Where(Counts).Take(SchemaLimits.DifferencesMax)];
        results[pair] = changes;
        if (changes.Count == 0)
        {
            compatible.Add(pair);
            return changes;
        }

        // Pairs inside this one may have been found compatible only because it was in progress.
        foreach ((JsonRules, JsonRules) assumed in compatible.Skip(start))
            results.Remove(assumed);
        compatible.RemoveRange(start, compatible.Count - start);
        return Counted(changes);
    }

    /// <summary>Returns whether a property has a name that a pattern describes.</summary>
    /// <exception cref="SchemaException">The pattern is invalid, or takes too long.</exception>
    public bool IsMatch(string pattern, string property)
    {
        if (!patterns.TryGetValue(pattern, out JsonPattern? known))
            patterns[pattern] = known = new JsonPattern(pattern, steps);
        steps.Spend(pattern.Length / 16);
        return known.IsMatch(property);
    }

    public IEnumerable<JsonChange> CompareAt(string segment, JsonRules? old, JsonRules? changed) =>
        Compare(old, changed).Select(change => change.Below(segment));

    /// <summary>Returns whether a change breaks compatibility by the policy of this comparison.</summary>
    public bool Counts(JsonChange change) => !isLenient || !Minor.Contains(change.Kind);

    public bool IsCompatible(JsonRules old, JsonRules changed) => Compare(old, changed).Count == 0;

    // The caller makes each path longer.
    private List<JsonChange> Counted(List<JsonChange> changes)
    {
        steps.Spend(1 + changes.Sum(static change => 1L + (change.Path.Length / 16)));
        return changes;
    }

    private JsonRules Follow(JsonRules rules)
    {
        // A reference can name another one, and in the end itself.
        for (int i = 0; rules is ReferenceRules reference; i++)
        {
            if (i > SchemaLimits.JsonDepthMax)
                throw new SchemaException("a reference leads back to itself");
            steps.Spend(1);
            rules = reference.Target;
        }

        return rules;
    }

    private IEnumerable<JsonChange> CompareRules(JsonRules old, JsonRules changed)
    {
        if (old is not CombinedRules && changed is CombinedRules wider)
        {
            if ((wider.Parts.Count == 1 || wider.Criterion != JsonCriterion.All) && wider.Parts.Any(part => IsCompatible(old, part)))
                return [];
        }
        else if (changed is not CombinedRules && old is CombinedRules narrower)
        {
            if (
                (narrower.Parts.Count == 1 || narrower.Criterion == JsonCriterion.All)
                && narrower.Parts.Any(part => IsCompatible(part, changed))
            )
                return [];
        }

        return (old, changed) switch
        {
            (SimpleRules one, SimpleRules other) when one.Kind == other.Kind => [],
            (StringRules one, StringRules other) => JsonValueComparison.Compare(one, other),
            (NumberRules one, NumberRules other) => JsonValueComparison.Compare(one, other),
            (EnumRules one, EnumRules other) => CompareValues(one, other),
            (ConstRules one, ConstRules other) => JsonElement.DeepEquals(one.Value, other.Value)
                ? []
                : [new JsonChange("ENUM_ARRAY_CHANGED", "const")],
            (NotRules one, NotRules other) => IsCompatible(other.Excluded, one.Excluded)
                ? []
                : [new JsonChange("NOT_TYPE_EXTENDED", "not")],
            (CombinedRules one, CombinedRules other) => CompareParts(one, other),
            (ArrayRules one, ArrayRules other) => new JsonArrayComparison(this, one, other).Compare(),
            (ObjectRules one, ObjectRules other) => new JsonObjectComparison(this, one, other).Compare(),
            (SimpleRules { Kind: JsonRuleKind.Nothing }, _) or (_, SimpleRules { Kind: JsonRuleKind.Anything }) => [],
            // Kafka Connect once changed the type of its decimals.
            _ when old.ConnectType == "bytes" && changed.ConnectType == "bytes" => [],
            _ => [new JsonChange("TYPE_CHANGED", "")],
        };
    }

    private static JsonChange[] CompareValues(EnumRules old, EnumRules changed)
    {
        if (changed.Values.IsSupersetOf(old.Values))
            return [];
        return [new JsonChange(old.Values.IsSupersetOf(changed.Values) ? "ENUM_ARRAY_NARROWED" : "ENUM_ARRAY_CHANGED", "enum")];
    }

    private IEnumerable<JsonChange> CompareParts(CombinedRules old, CombinedRules changed)
    {
        if (old.Criterion != changed.Criterion && !IsWider(old, changed))
            return [new JsonChange("COMBINED_TYPE_CHANGED", "")];
        List<JsonChange> changes = [];
        if (old.Parts.Count < changed.Parts.Count && changed.Criterion == JsonCriterion.All)
            changes.Add(new JsonChange("PRODUCT_TYPE_EXTENDED", ""));
        else if (old.Parts.Count > changed.Parts.Count && old.Criterion != JsonCriterion.All)
            changes.Add(new JsonChange("SUM_TYPE_NARROWED", ""));
        if (CountMatches(old.Parts, changed.Parts) < Math.Min(old.Parts.Count, changed.Parts.Count))
            changes.Add(new JsonChange("COMBINED_TYPE_SUBSCHEMAS_CHANGED", ""));
        return changes;
    }

    private static bool IsWider(CombinedRules old, CombinedRules changed) =>
        changed.Criterion == JsonCriterion.Any
        || (old.Parts.Count == 1 && changed.Parts.Count == 1)
        || (old.Parts.Count == 1 && changed.Criterion == JsonCriterion.One)
        || (changed.Parts.Count == 1 && old.Criterion == JsonCriterion.All);

    /// <summary>Returns how many old parts can have a compatible new part of their own: a maximum bipartite matching.</summary>
    private int CountMatches(IReadOnlyList<JsonRules> old, IReadOnlyList<JsonRules> changed)
    {
        int[] partners = new int[changed.Count];
        Array.Fill(partners, -1);
        // The search in which a part was visited last, counted from 1.
        int[] visits = new int[changed.Count];
        (int matches, int next) = (0, 0);
        for (int i = 0; i < old.Count && matches < changed.Count; i++)
        {
            if (TryMatch(i, search: i + 1))
                matches++;
        }

        return matches;

        // Most parts keep their order, so that the search begins after the last match.
        bool TryMatch(int part, int search)
        {
            SchemaLimits.CheckStack();
            for (int i = 0, first = next; i < changed.Count; i++)
            {
                int other = (first + i) % changed.Count;
                steps.Spend(1);
                if (visits[other] == search || !IsCompatible(old[part], changed[other]))
                    continue;
                visits[other] = search;
                if (partners[other] >= 0 && !TryMatch(partners[other], search))
                    continue;
                (partners[other], next) = (part, other + 1);
                return true;
            }

            return false;
        }
    }
}
