namespace Moldau.Operations.Groups;

/// <summary>Represents for how long a group has been behind.</summary>
/// <param name="Seconds">The greatest known age of its first unread records; null if none is known.</param>
/// <param name="IsComplete">Whether the age is known in every partition in which the group is behind.</param>
internal readonly record struct GroupDelay(long? Seconds, bool IsComplete)
{
    /// <summary>Returns the delay of each group among the lags.</summary>
    public static async Task<Dictionary<string, GroupDelay>> ReadAsync(IClusterAccess cluster, IReadOnlyList<GroupLag> lags)
    {
        IReadOnlyDictionary<RecordPlace, long> known = await FirstUnread.AgesAsync(cluster, lags.SelectMany(static each => each.Unread));
        Dictionary<string, GroupDelay> delays = new(StringComparer.Ordinal);
        foreach (IGrouping<string, GroupLag> topics in lags.GroupBy(static each => each.Group, StringComparer.Ordinal))
        {
            long?[] ages = [.. topics.SelectMany(static each => each.Unread).Select(AgeOf)];
            delays[topics.Key] = new GroupDelay(ages.Max(), ages.Length > 0 && Array.TrueForAll(ages, static age => age is not null));
        }

        return delays;

        long? AgeOf(RecordPlace place) => known.TryGetValue(place, out long age) ? age : null;
    }
}
