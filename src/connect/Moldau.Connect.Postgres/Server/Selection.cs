namespace Moldau.Connect.Postgres;

/// <summary>Represents the columns and rows of a table that a snapshot reads: those that the stream would send.</summary>
internal sealed class Selection
{
    private Selection() { }

    /// <summary>Gets all columns of the table.</summary>
    public required IReadOnlyList<Column> Present { get; init; }

    /// <summary>Gets the columns that the publication sends.</summary>
    public required IReadOnlyList<Column> Columns { get; init; }

    public required IReadOnlyList<string> Key { get; init; }

    /// <summary>Gets whether the key tells all rows apart.</summary>
    public required bool HasTotalKey { get; init; }

    /// <summary>Gets the publication's row filter, or <c>true</c>.</summary>
    public required string Filter { get; init; }

    /// <summary>Gets the user's query as a source for <c>FROM</c>, or null.</summary>
    public string? Override { get; private init; }

    // The columns that the user's query has.
    private string[]? Offered { get; init; }

    /// <param name="query">The query that replaces the table, or null.</param>
    public static async Task<Selection> ReadAsync(
        Database database,
        Catalog catalog,
        Settings settings,
        Survey survey,
        Table table,
        string? query,
        CancellationToken cancellation
    )
    {
        List<Column> present = await catalog.ColumnsAsync(table.Oid, cancellation);
        (string[] key, bool isTotal) = await catalog.KeyAsync(table.Oid, cancellation);
        List<Restriction> restrictions = await ReadRestrictionsAsync(database, survey, table, cancellation);
        string? source = query is null ? null : $"({query}\n) AS source";
        return new()
        {
            Present = present,
            Columns = [.. present.Where(column => IsSent(column, restrictions, settings, survey))],
            Key = key,
            HasTotalKey = isTotal,
            Filter = string.Join(" AND ", restrictions.Select(static each => each.Filter).OfType<string>().DefaultIfEmpty("true")),
            Override = source,
            Offered = source is null ? null : await database.ColumnNamesAsync($"SELECT * FROM {source} LIMIT 0", cancellation),
        };
    }

    /// <summary>Returns the expression for each cell of a layout with these columns.</summary>
    public IEnumerable<string> Expressions(TableLayout layout) =>
        layout.Columns.Select(
            (column, cell) => layout.IsRead(cell) && Offered?.Contains(column.Name) != false ? Database.Identifier(column.Name) : "NULL"
        );

    /// <summary>Returns whether a layout for another selection also fits this one.</summary>
    public bool HasColumnsOf(Selection other) =>
        Present.SequenceEqual(other.Present) && Columns.SequenceEqual(other.Columns) && Key.SequenceEqual(other.Key);

    private static bool IsSent(Column column, List<Restriction> restrictions, Settings settings, Survey survey)
    {
        string[][] lists = [.. restrictions.Select(static each => each.Columns).OfType<string[]>()];
        if (lists.Length > 0)
            return lists.All(list => list.Contains(column.Name));
        // Debezium's snapshot has the generated columns, although its stream lacks them.
        return column.Generated == Generated.None
            || !settings.IsStreaming
            || settings.Values.HasDebeziumsColumns
            || (column.Generated == Generated.Stored && survey.Publication is { SendsGenerated: true });
    }

    // The row filter and the column list are those of the table under whose name the changes are sent.
    private static async Task<List<Restriction>> ReadRestrictionsAsync(
        Database database,
        Survey survey,
        Table table,
        CancellationToken cancellation
    )
    {
        if (survey is not { MajorVersion: >= 15, Publication: { } publication })
            return [];
        IEnumerable<Table> senders = table.Stores.Select(survey.SentAs).Distinct().Where(sender => !publication.CoversWhole(sender));
        string query = Invariant(
            $"""
            SELECT prrelid, pg_get_expr(prqual, prrelid),
              (SELECT string_agg(attname, chr(1)) FROM pg_attribute WHERE attrelid = prrelid AND attnum = ANY (prattrs))
            FROM pg_publication_rel WHERE prpubid = {publication.Oid} AND prrelid = ANY ({Database.Oids(senders)})
            """
        );
        List<Restriction> restrictions = [];
        foreach (string?[] row in await database.QueryAsync(query, cancellation))
        {
            Table sender = survey.Find(Database.Number(row[0]))!;
            string others = sender == table ? "" : $"tableoid <> ALL ({Database.Oids(sender.Stores)}) OR ";
            restrictions.Add(new(row[1] is null ? null : $"({others}{row[1]})", row[2]?.Split('\x01')));
        }
        return restrictions;
    }

    private sealed record Restriction(string? Filter, string[]? Columns);
}
