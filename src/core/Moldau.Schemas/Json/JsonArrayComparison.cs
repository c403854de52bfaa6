namespace Moldau.Schemas.Json;

/// <summary>Compares the rules for arrays.</summary>
internal sealed class JsonArrayComparison(JsonComparison schemas, ArrayRules old, ArrayRules changed)
{
    public IEnumerable<JsonChange> Compare() =>
        [
            .. schemas.CompareAt("items", old.AllItems, changed.AllItems),
            .. CompareItems(),
            .. CompareMore(),
            .. JsonContentModel.CompareUnevaluated(schemas, "unevaluatedItems", "UNEVALUATED_ITEMS", old.Unevaluated, changed.Unevaluated),
            .. JsonValueComparison.Upper("maxItems", "MAX_ITEMS", old.CountMax, changed.CountMax),
            .. JsonValueComparison.Lower("minItems", "MIN_ITEMS", old.CountMin, changed.CountMin),
            .. changed.AreUnique && !old.AreUnique ? [new JsonChange("UNIQUE_ITEMS_ADDED", "uniqueItems")] : JsonChange.None,
            .. JsonValueComparison.Upper("maxContains", "MAX_CONTAINS", old.ContainsMax, changed.ContainsMax),
            .. JsonValueComparison.Lower("minContains", "MIN_CONTAINS", old.ContainsMin, changed.ContainsMin),
        ];

    private IEnumerable<JsonChange> CompareItems()
    {
        int common = Math.Min(old.Items.Count, changed.Items.Count);
        for (int i = 0; i < Math.Max(old.Items.Count, changed.Items.Count); i++)
        {
            IEnumerable<JsonChange> changes =
                i < common ? schemas.Compare(old.Items[i], changed.Items[i])
                : i < old.Items.Count ? JsonContentModel.Remove(schemas, "ITEM", old.Items[i], ModelOf(changed))
                : JsonContentModel.Add(schemas, "ITEM", changed.Items[i], ModelOf(old), "ITEM_ADDED_TO_OPEN_CONTENT_MODEL");
            foreach (JsonChange change in changes)
                yield return change.Below($"items/{i}");
        }
    }

    private IEnumerable<JsonChange> CompareMore()
    {
        const string Keyword = "additionalItems";
        if (old.PermitsMore != changed.PermitsMore)
            return old.PermitsMore ? [new JsonChange("ADDITIONAL_ITEMS_REMOVED", Keyword)] : [];
        if (old.MoreItems is null && changed.MoreItems is not null)
            return [new JsonChange("ADDITIONAL_ITEMS_NARROWED", Keyword)];
        return schemas.CompareAt(Keyword, old.MoreItems, changed.MoreItems);
    }

    private static JsonContentModel ModelOf(ArrayRules rules) => JsonContentModel.Of(rules.PermitsMore, rules.MoreItems, rules.Unevaluated);
}
