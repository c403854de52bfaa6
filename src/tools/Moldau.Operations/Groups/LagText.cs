using Moldau.Client.Admin;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Groups;

/// <summary>Words a lag that may not be known exactly, alike for the command line, the console and the doctor.</summary>
internal static class LagText
{
    /// <summary>Returns a number of records with its bounds: <c>1,334</c>, <c>1,334 to 8,595</c> or <c>up to 2,000</c>.</summary>
    public static string Of(LagSum lag) =>
        (lag.Records, lag.AtMost) switch
        {
            _ when lag.IsExact => Numbers.Of(lag.Known),
            ({ } least, { } most) => $"{Numbers.Of(least)} to {Numbers.Of(most)}",
            ({ } least, null) => $"at least {Numbers.Of(least)}",
            (null, { } most) => $"up to {Numbers.Of(most)}",
            _ => "unknown",
        };

    /// <summary>Returns a phrase about the records in partitions without a committed offset; null if there are none.</summary>
    /// <param name="partitions">All measured partitions of a group.</param>
    public static string? ExplainUncommitted(IReadOnlyList<GroupPartition> partitions)
    {
        if (LagSum.Add(partitions.Select(static each => each.Total)) is not { Uncommitted: > 0 } total)
            return null;
        string names = Phrases.Topics(partitions.Where(static each => each.Total?.Uncommitted > 0).Select(static each => each.Partition));
        return $"group '{partitions[0].Group}' has no committed offset in {names}, so it is unknown how many of the "
            + $"{Numbers.Of(total.Uncommitted, "record")} there it has read: its lag is {Of(total)}";
    }
}
