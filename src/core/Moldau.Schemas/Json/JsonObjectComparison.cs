namespace Moldau.Schemas.Json;

/// <summary>Compares the rules for objects.</summary>
internal sealed class JsonObjectComparison(JsonComparison schemas, ObjectRules old, ObjectRules changed)
{
    public IEnumerable<JsonChange> Compare() =>
        [
            .. CompareRequired(),
            .. CompareProperties().Where(schemas.Counts).Take(SchemaLimits.DifferencesMax),
            .. CompareDependencies().Where(schemas.Counts).Take(SchemaLimits.DifferencesMax),
            .. CompareMore(),
            .. JsonContentModel.CompareUnevaluated(
                schemas,
                "unevaluatedProperties",
                "UNEVALUATED_PROPERTIES",
                old.Unevaluated,
                changed.Unevaluated
            ),
            .. JsonValueComparison.Upper("maxProperties", "MAX_PROPERTIES", old.CountMax, changed.CountMax),
            .. JsonValueComparison.Lower("minProperties", "MIN_PROPERTIES", old.CountMin, changed.CountMin),
        ];

    private IEnumerable<JsonChange> CompareRequired() =>
        from name in old.Properties.Keys
        where changed.Required.Contains(name) && !old.Required.Contains(name)
        where changed.Properties.TryGetValue(name, out JsonRules? rules) && !rules.HasDefault
        select new JsonChange("REQUIRED_ATTRIBUTE_ADDED", $"required/{name}");

    private IEnumerable<JsonChange> CompareProperties()
    {
        foreach (string name in old.Properties.Keys.Union(changed.Properties.Keys, StringComparer.Ordinal))
        {
            IEnumerable<JsonChange> changes = (old.Properties.GetValueOrDefault(name), changed.Properties.GetValueOrDefault(name)) switch
            {
                ({ } removed, null) => JsonContentModel.Remove(schemas, "PROPERTY", removed, ModelOf(changed, name)),
                (null, { } added) => AddProperty(name, added),
                var (before, after) => schemas.Compare(before, after),
            };
            foreach (JsonChange change in changes)
                yield return change.Below($"properties/{name}");
        }
    }

    private IEnumerable<JsonChange> AddProperty(string name, JsonRules rules)
    {
        JsonContentModel model = ModelOf(old, name);
        bool isRequired = changed.Required.Contains(name);
        string ifOpen =
            !isRequired ? "OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"
            : rules.HasDefault ? "REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL"
            : "REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL";
        IEnumerable<JsonChange> changes = JsonContentModel.Add(schemas, "PROPERTY", rules, model, ifOpen);
        return model.IsOpen || !isRequired || rules.HasDefault
            ? changes
            : changes.Append(new JsonChange("REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL", ""));
    }

    private IEnumerable<JsonChange> CompareDependencies()
    {
        foreach ((string name, HashSet<string> required) in changed.RequiredWith)
        {
            HashSet<string>? before = old.RequiredWith.GetValueOrDefault(name);
            if (before is null)
                yield return new JsonChange("DEPENDENCY_ARRAY_ADDED", $"dependencies/{name}");
            else if (!before.IsSupersetOf(required))
                yield return new JsonChange(
                    required.IsSupersetOf(before) ? "DEPENDENCY_ARRAY_EXTENDED" : "DEPENDENCY_ARRAY_CHANGED",
                    $"dependencies/{name}"
                );
        }

        foreach ((string name, JsonRules rules) in changed.RulesWith)
        {
            IEnumerable<JsonChange> changes = old.RulesWith.TryGetValue(name, out JsonRules? before)
                ? schemas.Compare(before, rules)
                : [new JsonChange("DEPENDENCY_SCHEMA_ADDED", "")];
            foreach (JsonChange change in changes)
                yield return change.Below($"dependencies/{name}");
        }
    }

    private IEnumerable<JsonChange> CompareMore()
    {
        const string Keyword = "additionalProperties";
        if (old.PermitsMore != changed.PermitsMore)
            return old.PermitsMore ? [new JsonChange("ADDITIONAL_PROPERTIES_REMOVED", Keyword)] : [];
        if (old.MoreProperties is null && changed.MoreProperties is not null)
            return [new JsonChange("ADDITIONAL_PROPERTIES_NARROWED", Keyword)];
        return schemas.CompareAt(Keyword, old.MoreProperties, changed.MoreProperties);
    }

    private JsonContentModel ModelOf(ObjectRules rules, string property)
    {
        foreach ((string pattern, JsonRules matching) in rules.Patterns)
        {
            if (schemas.IsMatch(pattern, property))
                return new JsonContentModel(false, matching);
        }

        JsonContentModel model = JsonContentModel.Of(rules.PermitsMore, rules.MoreProperties, rules.Unevaluated);
        // With patterns, an object is never entirely open.
        return rules.Patterns.Count > 0 && model.IsOpen ? new JsonContentModel(false, null) : model;
    }
}
