namespace Moldau.Schemas.Json;

/// <summary>Represents what an object may contain beside its properties, or an array beside its first items.</summary>
/// <param name="IsOpen">Whether it may contain anything.</param>
/// <param name="Others">The schema for all others; null if there is none.</param>
internal readonly record struct JsonContentModel(bool IsOpen, JsonRules? Others)
{
    public static JsonContentModel Of(bool permitsMore, JsonRules? more, JsonRules? unevaluated)
    {
        if (!permitsMore)
            return new JsonContentModel(false, null);
        if (more is not null)
            return new JsonContentModel(false, more);
        return unevaluated switch
        {
            null or SimpleRules { Kind: JsonRuleKind.Anything } => new JsonContentModel(true, null),
            SimpleRules { Kind: JsonRuleKind.Nothing } => new JsonContentModel(false, null),
            _ => new JsonContentModel(false, unevaluated),
        };
    }

    /// <summary>Returns what is wrong with removing a part whose data may still exist.</summary>
    /// <param name="schemas">Compares schemas.</param>
    /// <param name="kind">PROPERTY or ITEM.</param>
    /// <param name="part">The schema of the part.</param>
    /// <param name="model">The content model of the new schema.</param>
    public static IEnumerable<JsonChange> Remove(JsonComparison schemas, string kind, JsonRules part, JsonContentModel model)
    {
        if (model.IsOpen)
            return [];
        if (model.Others is { } others)
        {
            IReadOnlyList<JsonChange> changes = schemas.Compare(part, others);
            return changes.Count == 0
                ? []
                : [.. changes, new JsonChange($"{kind}_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", "")];
        }

        return part is SimpleRules { Kind: JsonRuleKind.Nothing } ? [] : [new JsonChange($"{kind}_REMOVED_FROM_CLOSED_CONTENT_MODEL", "")];
    }

    /// <summary>Returns what is wrong with adding a part, whose name or place data may use for something else.</summary>
    /// <param name="schemas">Compares schemas.</param>
    /// <param name="kind">PROPERTY or ITEM.</param>
    /// <param name="part">The schema of the part.</param>
    /// <param name="model">The content model of the old schema.</param>
    /// <param name="ifOpen">The kind of the change if the old schema allows anything there.</param>
    public static IEnumerable<JsonChange> Add(JsonComparison schemas, string kind, JsonRules part, JsonContentModel model, string ifOpen)
    {
        if (model.IsOpen)
            return part is SimpleRules { Kind: JsonRuleKind.Anything } ? [] : [new JsonChange(ifOpen, "")];
        if (model.Others is not { } others)
            return [];
        IReadOnlyList<JsonChange> changes = schemas.Compare(others, part);
        return changes.Count == 0 ? [] : [.. changes, new JsonChange($"{kind}_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", "")];
    }

    /// <summary>Compares <c>unevaluatedProperties</c> or <c>unevaluatedItems</c>.</summary>
    public static IEnumerable<JsonChange> CompareUnevaluated(
        JsonComparison schemas,
        string keyword,
        string kind,
        JsonRules? old,
        JsonRules? changed
    )
    {
        if (changed is null || old is SimpleRules { Kind: JsonRuleKind.Nothing })
            return [];
        if (changed is SimpleRules { Kind: JsonRuleKind.Nothing })
            return [new JsonChange($"{kind}_REMOVED", keyword)];
        if (
            old is null
            || (old is SimpleRules { Kind: JsonRuleKind.Anything } && changed is not SimpleRules { Kind: JsonRuleKind.Anything })
        )
            return [new JsonChange($"{kind}_NARROWED", keyword)];
        return changed is SimpleRules { Kind: JsonRuleKind.Anything } ? [] : schemas.CompareAt(keyword, old, changed);
    }
}
