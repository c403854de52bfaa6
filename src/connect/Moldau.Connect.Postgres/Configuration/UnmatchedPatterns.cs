namespace Moldau.Connect.Postgres;

/// <summary>Warns of patterns that match nothing. They are no errors, because a table or column may come later.</summary>
internal static class UnmatchedPatterns
{
    public static IEnumerable<ConfigProblem> Find(IReadOnlyList<Table> tables, IReadOnlyList<TableLayout> captured, Settings settings)
    {
        string[] schemas = [.. tables.Select(static table => table.Schema).Distinct()];
        string[] names = [.. captured.Select(static table => table.FullName)];
        string[] columns = [.. captured.SelectMany(static table => table.Columns.Select(column => $"{table.FullName}.{column.Name}"))];
        string[] types = [.. captured.SelectMany(static table => table.Columns.Select(c => $"{table.FullName}.{JdbcSize.TypeName(c)}"))];
        NamePatterns[] forSchemas = [settings.Schemas.Included, settings.Schemas.Excluded];
        NamePatterns[] forTables =
        [
            settings.Tables.Included,
            settings.SnapshotTables,
            .. settings.Identities.Select(static entry => entry.Table),
            .. settings.Keys.Select(static entry => entry.Table),
        ];
        NamePatterns[] forColumns = [settings.Columns.Included, settings.Columns.Excluded, .. settings.Rules.ColumnPatterns];
        return forSchemas
            .SelectMany(list => list.FindUnmatched(schemas, "schema with tables", "SCHEMA"))
            .Concat(settings.Tables.Excluded.FindUnmatched(tables.Select(static table => table.ToString()), "table", "SCHEMA.TABLE"))
            .Concat(forTables.SelectMany(list => list.FindUnmatched(names, "captured table", "SCHEMA.TABLE")))
            .Concat(forColumns.SelectMany(list => list.FindUnmatched(columns, "column of a captured table", "SCHEMA.TABLE.COLUMN")))
            .Concat(settings.Rules.TypePatterns.FindUnmatched(types, "type in a captured table", "SCHEMA.TABLE.TYPE"))
            .Concat(settings.Keys.SelectMany(entry => FindInKey(entry.Table, entry.Column, captured)))
            .Distinct();
    }

    private static IEnumerable<ConfigProblem> FindInKey(NamePatterns table, NamePatterns column, IReadOnlyList<TableLayout> captured)
    {
        TableLayout[] keyed = [.. captured.Where(layout => table.Matches(layout.FullName))];
        IEnumerable<string> columns = keyed.SelectMany(static layout => layout.Columns).Select(static each => each.Name);
        string tables = Names.List([.. keyed.Select(static layout => layout.FullName)]);
        return keyed.Length == 0 ? [] : column.FindUnmatched(columns, $"column of {tables}", "COLUMN");
    }
}
