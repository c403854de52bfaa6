using Npgsql;

namespace Moldau.Connect.Postgres;

/// <summary>Defines the age of the oldest row in a sample of a table that has a new file.</summary>
internal enum OldestRow
{
    /// <summary>The table has no rows.</summary>
    None,

    /// <summary>It was written after the file was made.</summary>
    AfterFile,

    /// <summary>It came with the file, and is younger than the last survey that saw the old file.</summary>
    WithFile,

    /// <summary>That survey saw it. <c>VACUUM FULL</c> and <c>CLUSTER</c> keep the age of a row, and no other rewrite does.</summary>
    Surveyed,

    /// <summary>The role cannot read the table.</summary>
    Unknown,
}

/// <summary>Reads what the catalog and the rows tell about the new file of a table.</summary>
internal sealed class RewriteProbe
{
    private const int SampleRows = 1000;

    // A query of a root that is partitioned by hash cannot skip the other partitions, and the stream waits meanwhile.
    private const string LimitTime = "SET LOCAL statement_timeout = '2s'";

    private readonly Database database;
    private readonly Table store;
    private readonly XidHorizon surveyed;
    private readonly long fileCommand;

    private RewriteProbe(Database database, Table store, XidHorizon surveyed, string?[] row)
    {
        this.database = database;
        this.store = store;
        this.surveyed = surveyed;
        FileXid = Database.Number(row[0]);
        fileCommand = Database.Number(row[1]);
        ChangedColumns = row[2]?.Split('\x01') ?? [];
    }

    /// <summary>Gets the transaction that has made the file, or a later one.</summary>
    public long FileXid { get; }

    /// <summary>Gets the columns that were added or altered since the survey that saw the old file.</summary>
    public string[] ChangedColumns { get; }

    /// <summary>Reads the catalog. Returns null if the table has another name or file by now.</summary>
    /// <param name="surveyed">The moment of the last survey that saw the old file.</param>
    public static async Task<RewriteProbe?> ReadAsync(Database database, Table store, XidHorizon surveyed, CancellationToken cancellation)
    {
        // A rewrite writes the rows of the table and of its indexes in pg_class. Later statements can only have made them younger.
        string query = Invariant(
            $"""
            SELECT xmin, cmin, (SELECT string_agg(attname, chr(1)) FROM pg_attribute
              WHERE attrelid = {store.Oid} AND attnum > 0 AND NOT attisdropped AND {surveyed.IsLaterRow()})
            FROM pg_class WHERE (oid = {store.Oid} OR oid IN (SELECT indexrelid FROM pg_index WHERE indrelid = {store.Oid}))
              AND EXISTS (SELECT FROM pg_class WHERE oid = {store.Oid} AND relfilenode = {store.File}
                AND relnamespace = {store.SchemaOid} AND relname = {Database.Literal(store.Name)})
            ORDER BY age(xmin) DESC, cmin::text::bigint LIMIT 1
            """
        );
        return await database.QueryAsync(query, cancellation) is [var row] ? new(database, store, surveyed, row) : null;
    }

    /// <summary>Reads the first rows. Returns null if the table is locked, or has changed again.</summary>
    public async Task<OldestRow?> SampleAsync(CancellationToken cancellation)
    {
        try
        {
            await database.ExecuteAsync($"{Database.BeginReading}; {Database.LimitLockWait}; {LimitTime}", cancellation);
            OldestRow? oldest = await ReadRowsAsync(cancellation);
            await database.ExecuteAsync("ROLLBACK", cancellation);
            return oldest;
        }
        catch (PostgresException failure) when (Database.ConcernsStatement(failure))
        {
            await database.ExecuteAsync("ROLLBACK", cancellation);
            return failure.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.UndefinedTable ? null : OldestRow.Unknown;
        }
    }

    private async Task<OldestRow?> ReadRowsAsync(CancellationToken cancellation)
    {
        // A grant on a root does not let a role name its partitions.
        Table named = store.Lineage.FirstOrDefault(static level => level is { MaySelect: true, HasRowSecurity: false }, store);
        string from = named == store ? $"ONLY {store.Quoted}" : named.Quoted;
        string bounds = named == store ? "true" : await Table.BoundsAsync(database, [store], cancellation);
        string query = Invariant(
            $"""
            SELECT pg_relation_filenode({store.Oid}) = {store.File}, coalesce(max(CASE
              WHEN xmin = '{FileXid}' AND cmin::text::bigint <= {fileCommand} THEN {(int)OldestRow.WithFile}
              WHEN age(xmin) BETWEEN 0 AND age('{FileXid}'::xid) THEN {(int)OldestRow.AfterFile}
              WHEN {surveyed.IsLaterRow()} THEN {(int)OldestRow.WithFile}
              ELSE {(int)OldestRow.Surveyed} END), {(int)OldestRow.None})
            FROM (SELECT xmin, cmin FROM {from} WHERE tableoid = {store.Oid} AND {bounds} LIMIT {SampleRows}) sample
            """
        );
        return await database.QueryAsync(query, cancellation) is [["t", var oldest]] ? (OldestRow)Database.Number(oldest) : null;
    }
}
