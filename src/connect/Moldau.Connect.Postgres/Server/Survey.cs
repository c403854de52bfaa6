namespace Moldau.Connect.Postgres;

/// <summary>Represents a column by its name, and by the number that it keeps when it is renamed.</summary>
internal readonly record struct ColumnName(string Name, int Number);

/// <summary>Represents the tables and the publication at one moment, and decides which table's topic gets the rows of a partition.</summary>
/// <remarks>It takes no lock on any table. Immutable once it is read.</remarks>
internal sealed class Survey
{
    private readonly Settings settings;
    private readonly Dictionary<long, Table> byOid;
    private readonly HashSet<Table> matched;
    private readonly Dictionary<string, Table> captured = [];
    private ILookup<long, ColumnName>? columns;

    private Survey(Settings settings, IReadOnlyList<Table> tables, Publication? publication, int majorVersion)
    {
        this.settings = settings;
        Tables = tables;
        Publication = publication;
        MajorVersion = majorVersion;
        byOid = tables.ToDictionary(static table => table.Oid);
        Matched = [.. tables.Where(table => settings.Captures(table.Schema, table.Name))];
        matched = [.. Matched];
        Captured = [.. Matched.Where(HasOwnTopic)];
        foreach (Table table in Captured)
            captured.TryAdd(table.FullName, table);
    }

    public IReadOnlyList<Table> Tables { get; }

    /// <summary>Gets the tables that the filters match.</summary>
    public IReadOnlyList<Table> Matched { get; }

    /// <summary>Gets the matched tables that have a topic. The rows of the others are in the topics of their root, or of their partitions.</summary>
    public IReadOnlyList<Table> Captured { get; }

    public Publication? Publication { get; }

    public int MajorVersion { get; }

    /// <summary>Gets an LSN after the commit of everything that the survey shows.</summary>
    public long Lsn { get; private set; }

    /// <summary>Gets a transaction id from which on nothing had committed at <see cref="Lsn"/>.</summary>
    public long NextXid { get; private set; }

    /// <summary>Gets the transactions that the survey shows.</summary>
    public XidHorizon Horizon { get; private set; } = null!;

    /// <summary>Reads the catalog in a transaction of its own.</summary>
    public static async Task<Survey> TakeAsync(Database database, Settings settings, CancellationToken cancellation)
    {
        await database.ExecuteAsync("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL jit = off", cancellation);
        Survey survey = await ReadAsync(database, settings, cancellation);
        survey.Horizon = (await Visibility.ReadAsync(database, cancellation)).Horizon;
        await database.ExecuteAsync("COMMIT", cancellation);
        survey.Lsn = await database.CurrentLsnAsync(cancellation);
        survey.NextXid = Database.Number(await database.ScalarAsync("SELECT txid_snapshot_xmax(txid_current_snapshot())", cancellation));
        return survey;
    }

    /// <summary>Reads the catalog as the open transaction sees it. The result has no position.</summary>
    public static async Task<Survey> ReadAsync(Database database, Settings settings, CancellationToken cancellation)
    {
        IReadOnlyList<Table> tables = await Table.ReadAllAsync(database, cancellation);
        Publication? publication = await Publication.ReadAsync(database, settings.Publication.Name, cancellation);
        Survey survey = new(settings, tables, publication, database.MajorVersion);
        if (!settings.HiddenColumns.Any() && settings.Snapshot.OutboxColumns.Count == 0)
            return survey;
        string query = $"""
            SELECT attrelid, attname, attnum FROM pg_attribute
            WHERE attrelid = ANY ({Database.Oids(survey.Captured)}) AND attnum > 0 AND NOT attisdropped ORDER BY attnum
            """;
        survey.columns = (await database.QueryAsync(query, cancellation)).ToLookup(
            static row => Database.Number(row[0]),
            static row => new ColumnName(row[1]!, (int)Database.Number(row[2]))
        );
        return survey;
    }

    public Table? Find(long oid) => byOid.GetValueOrDefault(oid);

    public Table? FindCaptured(string name) => captured.GetValueOrDefault(name);

    /// <summary>Returns the captured table whose topic gets the changes that are sent for a table, or null.</summary>
    public Table? OwnerOf(Table table) => table.Lineage.FirstOrDefault(level => FindCaptured(level.FullName) == level);

    /// <summary>Returns the table under whose name PostgreSQL sends the changes of a table or partition.</summary>
    public Table SentAs(Table store) => Publication?.SentAs(store) ?? store;

    /// <summary>Returns whether the publication sends a truncation of a table or partition alone.</summary>
    public bool SendsTruncationOf(Table store) => Publication?.Sent.HasFlag(Operations.Truncate) == true && SentAs(store).Oid == store.Oid;

    /// <summary>Returns the columns of a captured table. They are read only if the configuration hides columns, or has an outbox.</summary>
    public IReadOnlyList<ColumnName> ColumnsOf(Table table) => [.. columns?[table.Oid] ?? []];

    /// <summary>Returns whether a transaction id of 32 bits lies between an earlier survey and this one.</summary>
    public bool IsSince(long xid, long earlierNextXid) =>
        earlierNextXid > 0 && unchecked((uint)(xid - earlierNextXid)) < NextXid - earlierNextXid;

    private bool HasOwnTopic(Table table)
    {
        if (table.Lineage.Skip(1).Any(above => matched.Contains(above) && TakesPartitions(above)))
            return false;
        return TakesPartitions(table) || !table.Descendants.Any(matched.Contains);
    }

    private bool TakesPartitions(Table table) =>
        settings.Publication.IsViaRoot || (Publication is { IsViaRoot: true } publication && publication.Covers(table));
}
