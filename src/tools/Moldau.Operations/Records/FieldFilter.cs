using Moldau.Protocol.Batches;

namespace Moldau.Operations.Records;

/// <summary>Selects records by conditions on JSON fields, and explains why they may miss what was meant. Serves one search.</summary>
/// <param name="text">The conditions, joined by <c>and</c>; empty for none.</param>
/// <exception cref="UsageException">The text is invalid.</exception>
internal sealed class FieldFilter(string text)
{
    // The first records meet every condition, also after one has failed, so that each learns the type of its field.
    private const int ExaminedMax = 1000;

    private readonly FieldCondition[] conditions = FieldCondition.Parse(text);
    private int examined;

    /// <summary>Gets whether there are no conditions.</summary>
    public bool TakesAll => conditions.Length == 0;

    /// <summary>Gets the conditions as they were understood.</summary>
    public string Understood => string.Join(", and ", conditions.Select(static each => $"{each}"));

    /// <summary>Returns whether a record meets all conditions.</summary>
    public bool Matches(NullableBytes key, NullableBytes value)
    {
        bool isThorough = examined < ExaminedMax,
            isMet = true;
        if (isThorough)
            examined++;
        foreach (FieldCondition condition in conditions)
        {
            if (isMet || isThorough)
                isMet &= condition.IsMetBy(condition.IsOfKey ? key.Span : value.Span);
        }

        return isMet;
    }

    /// <summary>Returns sentences about the fields that the records so far have lacked, or have had in another type.</summary>
    public IEnumerable<string> Hints()
    {
        foreach ((int index, FieldCondition condition) in conditions.Index())
        {
            foreach (string miss in condition.ExplainMisses())
                yield return miss;
            if (examined == 0 || condition.HasSeenField)
                continue;
            string advice =
                index > 0 && conditions[index - 1].JoinedWith(condition) is { } joined
                    ? $"'and' joins conditions. To search for a text that contains it, write {joined}."
                    : "Names are case-sensitive.";
            yield return $"No record that was examined has the field {condition.Field}. {advice}";
        }
    }
}
