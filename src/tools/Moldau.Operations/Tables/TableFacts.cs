using System.Globalization;
using System.Text.Json;
using Moldau.DataFiles;
using Moldau.Operations.Formats;
using Moldau.Tables;

namespace Moldau.Operations.Tables;

/// <summary>Describes a table for people, in the same words on the command line and in the console.</summary>
internal static class TableFacts
{
    /// <summary>Returns a state, format or cause as commands spell it: <c>not-allowed</c>.</summary>
    public static string Word<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    /// <summary>Returns what a definition says.</summary>
    public static IEnumerable<(string Title, string Text)> Of(TableDefinition table) =>
        [
            ("Topic", table.Topic),
            ("Destination", table.Destination),
            ("Mode", Word(table.Mode)),
            ("Formats", $"key {Word(table.KeyFormat)}, value {Word(table.ValueFormat)}"),
            ("Partitioning", table.Partitioning.ToString()),
            ("Commit interval", string.Create(CultureInfo.InvariantCulture, $"{table.CommitInterval.TotalSeconds:0.###} s")),
        ];

    /// <summary>Returns what the worker has last reported.</summary>
    public static IEnumerable<(string Title, string Text)> Of(TableDescription table)
    {
        TableStatus status = table.Status;
        yield return ("State", Word(status.State));
        if (status.Problem is { } problem)
            yield return ("Problem", $"{problem.Message} (since {Time(problem.Since)})");
        yield return ("Owner", (table.Definition.Owner ?? "none") + (status.OwnerUnchecked is { } why ? $" (not checked: {why})" : ""));
        if (table.LastChange is { } change)
            yield return ("Last change", $"{Word(change.Kind)} by {change.User ?? "an unknown user"}, {Time(change.Time)}");
        if (table.Ignored is { } ignored)
            yield return (
                "Ignored change",
                $"offset {ignored.Offset} of {TableAdmin.DefinitionTopic}: {ignored.Reason} (noticed {Time(ignored.Noticed)})"
            );
        if (status.Reported is not { } reported)
            yield break;
        yield return ("Worker", $"{status.Owner}, last report {Time(reported)}");
        if (status.Location is { } location && location != table.Definition.Destination)
            yield return ("Location", location);
        yield return ("Rows", Numbers.Of(status.Rows));
        if (status.ErrorRows > 0)
            yield return ("Error rows", $"{Numbers.Of(status.ErrorRows)}, in {table.Definition.ErrorDestination}");
        if (status.RescuedRows > 0)
            yield return ("Rescued rows", $"{Numbers.Of(status.RescuedRows)}, with values that are only in the column _kafka_rescued");
        foreach (RescuedField field in status.RescuedFields)
            yield return ("Rescued field", $"{field.Path}: {Numbers.Of(field.Values, "value")}");
        yield return ("Lag", $"{Numbers.Of(status.LagRecords, "record")}, {Numbers.Duration((long)status.Lag.TotalSeconds)}");
        yield return ("Last commit", status.LastCommit is { } commit ? Time(commit) : "none");
        if (status.GapCount > status.Gaps.Count)
            yield return ("Earlier gaps", Numbers.Of(status.GapCount - status.Gaps.Count));
        foreach (TableGap gap in status.Gaps)
            yield return ("Gap", $"{gap} (noticed {Time(gap.Noticed)})");
    }

    /// <summary>Returns the names and types of columns.</summary>
    public static Listing Of(IEnumerable<TableColumn> columns)
    {
        var listing = new Listing(new("Column", "name"), new("Type", "type"));
        foreach (TableColumn column in columns)
            listing.Add(column.Name, column.Type);
        return listing;
    }

    private static string Time(DateTimeOffset time) => $"{Numbers.Time(time.ToUnixTimeMilliseconds())} UTC";
}
