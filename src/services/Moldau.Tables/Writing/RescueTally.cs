using Moldau.Tables.Columns;
using Moldau.Tables.Upserts;

namespace Moldau.Tables.Writing;

/// <summary>Counts the values that a query of the columns misses, for each field.</summary>
internal sealed class RescueTally
{
    // Each snapshot has the list in its summary.
    private const int ListedMax = 20,
        PendingMax = 1000,
        PathLettersMax = 120;

    private readonly Dictionary<string, long> counts = [];

    /// <summary>Counts the rescued values of a row. Returns whether a query misses one of them.</summary>
    public bool Count(List<RescuedValue> values)
    {
        bool isMissed = false;
        foreach (RescuedValue value in values)
        {
            if (value.MissedPath is not { } path || Placeholder.Is(value.Json))
                continue;
            isMissed = true;
            path = path.Length <= PathLettersMax ? path : string.Concat(path.EnumerateRunes().Take(PathLettersMax));
            if (counts.TryGetValue(path, out long count) || counts.Count < PendingMax)
                counts[path] = count + 1;
        }
        return isMissed;
    }

    /// <summary>Returns the fields with the most values, of a table's and of those that were counted.</summary>
    public IReadOnlyList<RescuedField> AddTo(IReadOnlyList<RescuedField> committed) =>
        [
            .. committed
                .Concat(counts.Select(static each => new RescuedField(each.Key, each.Value)))
                .GroupBy(static field => field.Path, static (path, same) => new RescuedField(path, same.Sum(static each => each.Values)))
                .OrderByDescending(static field => field.Values)
                .Take(ListedMax),
        ];

    public void Clear() => counts.Clear();
}
