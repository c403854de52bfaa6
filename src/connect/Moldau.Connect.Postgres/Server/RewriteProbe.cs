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

/// <summary>Represents what the first rows of a table tell.</summary>
/// <param name="HasWitness">Whether one of them was written by the transaction that was asked for.</param>
/// <param name="IsWitnessIndexed">Whether the table is certain to have had an index when such a row was written.</param>
internal sealed record RowSample(OldestRow Oldest, bool HasWitness = false, bool IsWitnessIndexed = false);

/// <summary>Reads what the catalog and the rows tell about the new file of a table.</summary>
internal sealed class RewriteProbe
{
    private const int SampleRows = 1000;

    // A query of a root that is partitioned by hash cannot skip the other partitions, and the stream waits meanwhile.
    private const string LimitTime = "SET LOCAL statement_timeout = '2s'";

    // The rows that came with a file are at its beginning.
    private const string FromBeginning = "SET LOCAL synchronize_seqscans = off";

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
        IsFromTruncation = row[3] == "t";
    }

    /// <summary>Gets the transaction that has made the file, or a later one.</summary>
    public long FileXid { get; }

    /// <summary>Gets the columns that were added or altered since the survey that saw the old file.</summary>
    public string[] ChangedColumns { get; }

    /// <summary>Gets whether the file is certain to be that of a <c>TRUNCATE</c>.</summary>
    public bool IsFromTruncation { get; }

    /// <summary>Reads the catalog. Returns null if the table has another name or file by now.</summary>
    /// <param name="surveyed">The moment of the last survey that saw the old file.</param>
    public static async Task<RewriteProbe?> ReadAsync(Database database, Table store, XidHorizon surveyed, CancellationToken cancellation)
    {
        // A rewrite writes the rows of the table and of its indexes in pg_class. Later statements can only have made them younger.
        string query = Invariant(
            $"""
            SELECT xmin, cmin, (SELECT string_agg(attname, chr(1)) FROM pg_attribute
              WHERE attrelid = {store.Oid} AND attnum > 0 AND NOT attisdropped AND {surveyed.IsLaterRow()}),
              {HasAdjacentFile(store)}
            FROM pg_class WHERE (oid = {store.Oid} OR oid IN (SELECT indexrelid FROM pg_index WHERE indrelid = {store.Oid}))
              AND EXISTS (SELECT FROM pg_class WHERE oid = {store.Oid} AND relfilenode = {store.File}
                AND relnamespace = {store.SchemaOid} AND relname = {Database.Literal(store.Name)})
            ORDER BY age(xmin) DESC, cmin::text::bigint LIMIT 1
            """
        );
        return await database.QueryAsync(query, cancellation) is [var row] ? new(database, store, surveyed, row) : null;
    }

    /// <summary>Reads the first rows. Returns null if the table is locked, or has changed again.</summary>
    /// <param name="witnessXid">The transaction of which to look for a row, or 0.</param>
    public async Task<RowSample?> SampleAsync(uint witnessXid, CancellationToken cancellation)
    {
        try
        {
            await database.ExecuteAsync($"{Database.BeginReading}; {Database.LimitLockWait}; {LimitTime}; {FromBeginning}", cancellation);
            RowSample? sample = await ReadRowsAsync(witnessXid, cancellation);
            await database.ExecuteAsync("ROLLBACK", cancellation);
            return sample;
        }
        catch (PostgresException failure) when (Database.ConcernsStatement(failure))
        {
            await database.ExecuteAsync("ROLLBACK", cancellation);
            bool mayPass = failure.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.UndefinedTable;
            return mayPass ? null : new(OldestRow.Unknown);
        }
    }

    // Files get their numbers from the counter of OIDs. TRUNCATE gives the next one to the TOAST table or to an index, whereas a rewrite
    // uses up two for the types of a transient table. SET TABLESPACE uses up none.
    private static string HasAdjacentFile(Table store) =>
        Invariant(
            $"""
            EXISTS (SELECT FROM pg_class WHERE relfilenode::bigint - {store.File} IN (1, 2)
              AND (oid = {store.Toast} OR oid IN (SELECT indexrelid FROM pg_index WHERE indrelid = {store.Oid})))
            AND NOT EXISTS (SELECT FROM pg_tablespace WHERE spcname NOT IN ('pg_default', 'pg_global'))
            """
        );

    // An index is older than a row of the sample if a survey has seen it, or if it came with the table and before the row.
    private string HasOlderIndex() =>
        Invariant(
            $"""
            EXISTS (SELECT FROM pg_attribute WHERE attrelid IN (SELECT indexrelid FROM pg_index WHERE indrelid = {store.Oid})
              AND (NOT {surveyed.IsLaterRow()}
                OR xmin = '{store.CreatedXid}' AND (NOT xmin = sample.xmin OR cmin::text::bigint < sample.cmin::text::bigint)))
            """
        );

    private async Task<RowSample?> ReadRowsAsync(uint witnessXid, CancellationToken cancellation)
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
              ELSE {(int)OldestRow.Surveyed} END), {(int)OldestRow.None}), bool_or(xmin = '{witnessXid}'),
              bool_or(xmin = '{witnessXid}' AND {HasOlderIndex()})
            FROM (SELECT xmin, cmin FROM {from} WHERE tableoid = {store.Oid} AND {bounds} LIMIT {SampleRows}) sample
            """
        );
        if (await database.QueryAsync(query, cancellation) is not [["t", var oldest, var hasWitness, var isIndexed]])
            return null;
        return new((OldestRow)Database.Number(oldest), hasWitness == "t", isIndexed == "t");
    }
}
