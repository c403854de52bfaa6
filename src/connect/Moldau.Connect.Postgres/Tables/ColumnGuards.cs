namespace Moldau.Connect.Postgres;

/// <summary>Keeps a masked or excluded column from being sent under another name.</summary>
/// <remarks>
/// Once such a column is missing, any new column may hold its values. The table's new columns are then withheld until it is back, or until
/// the configuration is saved again.
/// </remarks>
internal sealed class ColumnGuards(Settings settings, TableStates states)
{
    private readonly NamePatterns[] lists = [.. settings.HiddenColumns];

    /// <summary>Trusts the present columns of all tables, if the configuration has been saved since the guards were made.</summary>
    public void Renew(long? configRevision)
    {
        if (configRevision is null || configRevision == states.State.ConfigRevision)
            return;
        bool isKnown = states.State.ConfigRevision is not null;
        states.State = states.State with { ConfigRevision = configRevision };
        foreach (string table in isKnown ? states.State.Tables.Keys : [])
            states.Update(table, static record => record with { Guard = null });
    }

    /// <summary>Compares the present columns of a table with its guard, and returns those that are withheld.</summary>
    public string[] Check(Target table, IReadOnlyList<ColumnName> present)
    {
        TrustedColumns? guard = states.Find(table.FullName)?.Guard;
        ColumnName[] hidden = [.. present.Where(column => IsHidden(table, column.Name))];
        string[] missing = guard is null ? FindMisspelled(table, present) : FindMissing(table, guard, present);
        string[] withheld =
        [
            .. from column in present.Except(hidden) where missing.Length > 0 && !IsTrusted(guard, column) select column.Name,
        ];
        // The table has been dropped.
        if (present.Count == 0 && lists.Length > 0)
            return withheld;
        if (missing.Length == 0 && hidden.Length > 0)
            guard = new([.. present.Select(static column => column.Name)], hidden);
        string? cause = withheld.Length == 0 ? null : CauseOf(missing, withheld);
        if (cause is null && states.Find(table.FullName) is { Withheld: not null })
            states.MarkUnread(table.FullName, "Some columns were withheld.");
        states.Update(table.FullName, record => record with { Guard = guard, Withheld = cause });
        return withheld;
    }

    /// <summary>Returns the columns to withhold from changes in the stream, which may have names that the table has no longer.</summary>
    public string[] Check(Target table, IReadOnlyList<Column> present, IReadOnlyList<Column> sent)
    {
        if (lists.Length == 0)
            return [];
        string[] withheld = Check(table, [.. present.Select(static column => new ColumnName(column.Name, column.Number))]);
        TrustedColumns? guard = states.Find(table.FullName)?.Guard;
        if (guard is null || guard.Hidden.All(hidden => sent.Any(column => column.Name == hidden.Name)))
            return withheld;
        IEnumerable<string> former = sent.Where(static column => column.Number == 0).Select(static column => column.Name);
        return [.. withheld, .. former.Where(name => !guard.Known.Contains(name) && !IsHidden(table, name))];
    }

    private static bool IsTrusted(TrustedColumns? guard, ColumnName column) =>
        guard is not null && guard.Known.Contains(column.Name) && !guard.Hidden.Any(hidden => hidden.Number == column.Number);

    private static string CauseOf(string[] missing, string[] withheld) =>
        $"The masked or excluded column {Names.List(missing)} is missing, so these columns are withheld: {Names.List(withheld)}. "
        + "Check the masks and column.exclude.list, and save the configuration again.";

    private bool IsHidden(Target table, string column) => lists.Any(list => list.MatchesColumn(table.Aliases, column));

    private static string[] FindMissing(Target table, TrustedColumns guard, IReadOnlyList<ColumnName> present) =>
        [
            .. from hidden in guard.Hidden
            where !present.Any(column => column.Name == hidden.Name && (hidden.Number == 0 || column.Number == hidden.Number))
            select $"{table.FullName}.{hidden.Name}",
        ];

    // Validation refuses these names, but cannot know a table that is created later.
    private string[] FindMisspelled(Target table, IReadOnlyList<ColumnName> present) =>
        [
            .. from literal in lists.SelectMany(static list => list.Literals)
            let dot = literal.LastIndexOf('.')
            where dot > 0 && table.Aliases.Contains(literal[..dot], StringComparer.OrdinalIgnoreCase)
            where !present.Any(column => column.Name.Equals(literal[(dot + 1)..], StringComparison.OrdinalIgnoreCase))
            select literal,
        ];
}
