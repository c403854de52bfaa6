using System.Numerics;

namespace Moldau.Schemas.Json;

/// <summary>Compares the rules for text and numbers.</summary>
internal static class JsonValueComparison
{
    public static IEnumerable<JsonChange> Compare(StringRules old, StringRules changed)
    {
        foreach (JsonChange change in Upper("maxLength", "MAX_LENGTH", old.LengthMax, changed.LengthMax))
            yield return change;
        foreach (JsonChange change in Lower("minLength", "MIN_LENGTH", old.LengthMin, changed.LengthMin))
            yield return change;
        if (changed.Pattern is not null && changed.Pattern != old.Pattern)
            yield return new JsonChange(old.Pattern is null ? "PATTERN_ADDED" : "PATTERN_CHANGED", "pattern");
    }

    public static IEnumerable<JsonChange> Compare(NumberRules old, NumberRules changed)
    {
        IEnumerable<JsonChange> changes =
        [
            .. Upper("maximum", "MAXIMUM", old.Max, changed.Max),
            .. Lower("minimum", "MINIMUM", old.Min, changed.Min),
            .. Upper("exclusiveMaximum", "EXCLUSIVE_MAXIMUM", old.ExclusiveMax, changed.ExclusiveMax),
            .. Lower("exclusiveMinimum", "EXCLUSIVE_MINIMUM", old.ExclusiveMin, changed.ExclusiveMin),
            .. CompareFactors(old.MultipleOf, changed.MultipleOf),
        ];
        return changed.IsInteger && !old.IsInteger ? changes.Append(new JsonChange("TYPE_NARROWED", "")) : changes;
    }

    /// <summary>Compares an upper limit, which may rise.</summary>
    public static IEnumerable<JsonChange> Upper<T>(string keyword, string kind, T? old, T? changed)
        where T : struct, INumber<T>
    {
        if (changed is { } limit && !(old is { } before && before <= limit))
            yield return new JsonChange(old is null ? $"{kind}_ADDED" : $"{kind}_DECREASED", keyword);
    }

    /// <summary>Compares a lower limit, which may fall.</summary>
    public static IEnumerable<JsonChange> Lower<T>(string keyword, string kind, T? old, T? changed)
        where T : struct, INumber<T>
    {
        if (changed is { } limit && !(old is { } before && before >= limit))
            yield return new JsonChange(old is null ? $"{kind}_ADDED" : $"{kind}_INCREASED", keyword);
    }

    private static IEnumerable<JsonChange> CompareFactors(decimal? old, decimal? changed)
    {
        if (changed is not { } factor || old == factor)
            yield break;
        if (old is not { } before)
            yield return new JsonChange("MULTIPLE_OF_ADDED", "multipleOf");
        else if (before != 0 && factor % before == 0)
            yield return new JsonChange("MULTIPLE_OF_EXPANDED", "multipleOf");
        else if (factor == 0 || before % factor != 0)
            yield return new JsonChange("MULTIPLE_OF_CHANGED", "multipleOf");
    }
}
