namespace Moldau.Connect.Postgres;

/// <summary>Compares a configuration with the tables that exist.</summary>
/// <param name="layouts">The layouts of the captured tables, with all their columns.</param>
internal sealed class ConfigReview(Settings settings, Survey survey, IReadOnlyList<TableLayout> layouts)
{
    private readonly string[] columns =
    [
        .. from layout in layouts from name in layout.Target.Aliases from column in layout.Columns select $"{name}.{column.Name}",
    ];

    public static async Task<ConfigReview> ReadAsync(Settings settings, Survey survey, Catalog catalog, CancellationToken cancellation)
    {
        List<TableLayout> layouts = [];
        foreach (Table table in survey.Captured)
            layouts.Add(await catalog.DescribeAsync(table, cancellation));
        return new(settings, survey, layouts);
    }

    /// <summary>Returns the names in masks and exclusions that leave a column in the clear.</summary>
    public IEnumerable<ConfigProblem> FindMisspelled() =>
        from list in settings.HiddenColumns
        from literal in list.Literals
        where IsMisspelled(literal)
        select new ConfigProblem(
            list.Key,
            $"'{literal}' matches no column, so the column that it means would be sent as it is. Write SCHEMA.TABLE.COLUMN. "
                + "For a column that comes later, put the name in parentheses"
        );

    /// <summary>Returns what would send a value that is to be hidden, or mix the rows of two tables.</summary>
    public IEnumerable<ConfigProblem> FindErrors() => FindMisspelled().Concat(FindBlocked());

    /// <summary>Returns what is allowed but easily does harm, and the patterns that match nothing.</summary>
    public IEnumerable<ConfigProblem> FindWarnings() => FindRisks().Concat(FindUnmatched()).Distinct();

    private static ConfigProblem Warning(string key, string problem) => new(key, problem, IsWarning: true);

    private IEnumerable<ConfigProblem> FindBlocked()
    {
        TableFaults faults = new(settings, survey, static _ => false);
        foreach (Table table in survey.Captured)
        {
            if (faults.WhyBlocked(table) is { } block)
                yield return block with
                {
                    Message = $"{table}: {block.Message}",
                };
        }
    }

    // A table that does not exist may come later, unless the column of a captured table seems to be meant.
    private bool IsMisspelled(string literal)
    {
        if (columns.Contains(literal, StringComparer.OrdinalIgnoreCase))
            return false;
        if (literal.Count('.') < 2)
            return true;
        string table = literal[..literal.LastIndexOf('.')];
        string column = literal[(table.Length + 1)..];
        if (layouts.Any(layout => layout.Target.Aliases.Contains(table, StringComparer.OrdinalIgnoreCase)))
            return true;
        bool exists = survey.Tables.Any(each => each.FullName.Equals(table, StringComparison.OrdinalIgnoreCase));
        return !exists && layouts.Any(layout => layout.SendsInClear(column));
    }

    private IEnumerable<ConfigProblem> FindRisks()
    {
        if (settings.Slot.NamesOtherDecoder)
            yield return Warning("plugin.name", "pgoutput is used instead, which needs a publication and a slot of its own.");
        if (!settings.Slot.IsConfirmed)
            yield return Warning("lsn.flush.mode", "the slot is never confirmed, so PostgreSQL keeps all WAL until you advance it.");
        if (settings.Slot.IsDroppedOnStop)
            yield return Warning("slot.drop.on.stop", "changes are lost whenever the task is stopped or moves to another worker.");
        if (settings.Signals.Table is { } signals && !survey.Captured.Any(table => settings.Signals.IsSignalTable(table.FullName)))
            yield return Warning("signal.data.collection", $"there is no table {signals}. It must be written as SCHEMA.TABLE.");
        string[] names = [.. survey.Captured.Select(static table => table.FullName)];
        foreach (string table in settings.Snapshot.Overrides.Keys.Except(names, StringComparer.OrdinalIgnoreCase))
            yield return Warning(SnapshotSettings.OverridesKey, $"'{table}' is no captured table. It must be written as SCHEMA.TABLE.");
    }

    private IEnumerable<ConfigProblem> FindUnmatched()
    {
        string[] schemas = [.. survey.Tables.Select(static table => table.Schema).Distinct()];
        string[] all = [.. survey.Tables.Select(static table => table.FullName)];
        string[] matched = [.. survey.Matched.Select(static table => table.FullName)];
        string[] types = [.. layouts.SelectMany(static table => table.Columns.Select(c => $"{table.FullName}.{JdbcSize.TypeName(c)}"))];
        NamePatterns[] forSchemas = [settings.Schemas.Included, settings.Schemas.Excluded];
        NamePatterns[] forTables =
        [
            settings.Tables.Included,
            settings.Snapshot.Tables,
            .. settings.Publication.Identities.Select(static rule => rule.Table),
            .. settings.Keys.Select(static rule => rule.Table),
        ];
        NamePatterns[] forColumns = [settings.Columns.Included, settings.Columns.Excluded, .. settings.Rules.ColumnPatterns];
        return forSchemas
            .SelectMany(list => list.FindUnmatched(schemas, "schema with tables", "SCHEMA"))
            .Concat(settings.Tables.Excluded.FindUnmatched(all, "table", "SCHEMA.TABLE"))
            .Concat(forTables.SelectMany(list => list.FindUnmatched(matched, "captured table", "SCHEMA.TABLE")))
            .Concat(forColumns.SelectMany(list => list.FindUnmatched(columns, "column of a captured table", "SCHEMA.TABLE.COLUMN")))
            .Concat(settings.Rules.TypePatterns.FindUnmatched(types, "type in a captured table", "SCHEMA.TABLE.TYPE"))
            .Concat(settings.Keys.SelectMany(FindUnmatchedInKey));
    }

    private IEnumerable<ConfigProblem> FindUnmatchedInKey(KeyRule rule)
    {
        TableLayout[] keyed = [.. layouts.Where(layout => rule.Table.Matches(layout.FullName))];
        IEnumerable<string> names = keyed.SelectMany(static layout => layout.Columns).Select(static column => column.Name);
        string tables = Names.List([.. keyed.Select(static layout => layout.FullName)]);
        return keyed.Length == 0 ? [] : rule.Column.FindUnmatched(names, $"column of {tables}", "COLUMN");
    }
}
