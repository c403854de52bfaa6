namespace Moldau.Operations.Groups;

/// <summary>Represents for how long a group has been behind.</summary>
/// <param name="Seconds">The greatest known age of its first unread records; null if none is known.</param>
/// <param name="IsComplete">Whether the age is known in every partition in which the group is behind.</param>
internal readonly record struct GroupDelay(long? Seconds, bool IsComplete)
{
    /// <summary>Returns the delay of each group that is behind.</summary>
    public static Dictionary<string, GroupDelay> Of(IEnumerable<GroupLag> lags) =>
        lags.SelectMany(static lag => lag.Ages, static (lag, age) => (lag.Group, Age: age))
            .GroupBy(static each => each.Group, static each => each.Age, StringComparer.Ordinal)
            .ToDictionary(
                static ages => ages.Key,
                static ages => new GroupDelay(ages.Max(), ages.All(static age => age is not null)),
                StringComparer.Ordinal
            );
}
