using System.Security.Cryptography;
using System.Text;

namespace Moldau.Connect.Postgres;

/// <summary>Represents one scan of a snapshot.</summary>
/// <param name="Table">The table whose topic gets the rows.</param>
/// <param name="Store">The table that holds them: the same one, or a partition of it.</param>
/// <param name="Hash">Identifies this scan together with all before it.</param>
internal sealed record Scan(Table Table, Table Store, string Hash);

/// <summary>Decides which rows a snapshot reads, in particular one that continues after an interruption.</summary>
/// <remarks>
/// A transaction's snapshot ends with its connection, but a row that has not changed since keeps its <c>ctid</c>, and its <c>xmin</c> tells
/// so. A later attempt reads those rows after the stored <c>ctid</c>. Every other row is in the stream, which starts where the first
/// attempt did. Where the stream may not have a whole row, the changed rows are read as well, so that a row can come twice but is never
/// missing.
/// </remarks>
/// <param name="firstXids">The transactions that the first attempt saw, or null if this is the first.</param>
internal sealed class SnapshotPlan(Database database, Settings settings, Survey survey, string? firstXids, long nextXid)
{
    private const long XidMask = uint.MaxValue;
    private const string NoCtid = "'(0,0)'";

    // xmin has 32 bits. It stands for the latest id with those bits.
    private string Xid => Invariant($"greatest(0, {nextXid} - (({nextXid} - xmin::text::bigint) & {XidMask}))");

    private string IsOld => firstXids is null ? "false" : $"txid_visible_in_snapshot({Xid}, {Database.Literal(firstXids)})";

    /// <summary>Returns the tables in Debezium's order: that of the include list, and then of the names.</summary>
    /// <remarks>A table whose changes do not reach its topic is not read, because its rows would go stale.</remarks>
    public static IEnumerable<Table> Tables(Survey survey, TableFaults faults, Settings settings) =>
        survey
            .Captured.Where(table => settings.Snapshot.Includes(table.FullName) && faults.WhyInterrupted(table) is null)
            .OrderBy(table => settings.Tables.Included.IndexOf(table.FullName));

    /// <summary>Returns the scans of some tables. A root without partitions has none.</summary>
    public static List<Scan> Scans(IEnumerable<Table> tables, Settings settings)
    {
        List<Scan> scans = [];
        foreach (Table table in tables)
        {
            foreach (Table store in settings.Snapshot.Overrides.ContainsKey(table.FullName) ? [table] : table.Stores)
            {
                byte[] identity = Encoding.UTF8.GetBytes(Invariant($"{scans.LastOrDefault()?.Hash} {table.Oid} {store.Oid} {table}"));
                scans.Add(new(table, store, Convert.ToHexStringLower(SHA256.HashData(identity), 0, 8)));
            }
        }
        return scans;
    }

    /// <summary>Locks a table as a SELECT does, and returns the query for its rows.</summary>
    /// <param name="afterRow">The last row that is done, or 0.</param>
    /// <exception cref="RetriableException">The table was rewritten since the transaction began, so it looks empty.</exception>
    public async Task<(string Query, string Part)> SelectAsync(
        Scan scan,
        Selection selection,
        TableLayout layout,
        long afterRow,
        CancellationToken cancellation
    )
    {
        // A grant on a root does not let a role name its partitions.
        bool isDirect =
            selection.Override is null && (scan.Store == scan.Table || scan.Store is { MaySelect: true, HasRowSecurity: false });
        string from = selection.Override ?? (isDirect ? $"ONLY {scan.Store.Quoted}" : scan.Table.Quoted);
        string filter =
            isDirect || selection.Override is not null
                ? selection.Filter
                : Invariant($"tableoid = {scan.Store.Oid} AND {selection.Filter}");
        await database.ExecuteAsync($"SELECT FROM {from} LIMIT 0", cancellation);
        StoreFacts facts = await ReadFactsAsync(scan, cancellation);

        bool hasCtid = isDirect && facts.HasCtid;
        string select =
            $"SELECT {string.Join(", ", selection.Expressions(layout).Prepend(hasCtid ? "ctid" : NoCtid))} FROM {from} WHERE {filter}";
        if (!hasCtid || !facts.IsUnaltered)
            return (select, "all rows");
        string isUnread = Invariant($"ctid > '({afterRow >> 16},{afterRow & 0xffff})'");
        // The first attempt's list of open transactions lacks their subtransactions, so any id from the oldest open one on may be new.
        string mayBeNew = $"{Xid} >= txid_snapshot_xmin({Database.Literal(firstXids!)})";
        // After transaction ids have wrapped around, an ancient row can look like a new one.
        return facts.HasWholeUpdates && nextXid <= XidMask && selection.Filter == "true" && await IsStreamedAsync(cancellation)
            ? ($"{select} AND {isUnread} AND {IsOld}", "the rows that are neither done nor in the stream")
            : ($"{select} AND ({isUnread} OR {mayBeNew})", "the rows that are not done, or have changed since");
    }

    private async Task<StoreFacts> ReadFactsAsync(Scan scan, CancellationToken cancellation)
    {
        string query = Invariant(
            $"""
            SELECT oid = to_regclass({Database.Literal(scan.Store.Quoted)}) AND NOT EXISTS (
                SELECT FROM pg_class WHERE oid = ANY ({Database.Oids(scan.Store.Stores)}) AND relfilenode <> pg_relation_filenode(oid)),
              relam = 2 AND has_table_privilege(oid, 'SELECT'), {IsOld},
              relreplident = 'f' OR coalesce(pg_relation_size(reltoastrelid), 0) = 0
            FROM pg_class WHERE oid = {scan.Store.Oid}
            """
        );
        return await database.QueryAsync(query, cancellation) is [["t", var hasCtid, var isUnaltered, var hasWholeUpdates]]
            ? new(hasCtid == "t", isUnaltered == "t", hasWholeUpdates == "t")
            : throw new RetriableException($"The table {scan.Store} was rewritten during the snapshot, which continues with its new rows.");
    }

    // Whether the stream has had each insert and update since the first attempt.
    private async Task<bool> IsStreamedAsync(CancellationToken cancellation)
    {
        const Operations writes = Operations.Insert | Operations.Update;
        if (!settings.IsStreaming || settings.Skips(writes) || settings.SkipsUnchanged || survey.Publication?.Sent.HasFlag(writes) != true)
            return false;
        string query = Invariant(
            $"""
            SELECT 1 FROM pg_publication p
            WHERE oid = {survey.Publication.Oid} AND {IsOld} AND NOT EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND NOT {IsOld})
            """
        );
        return (await database.QueryAsync(query, cancellation)).Count > 0;
    }

    /// <param name="IsUnaltered">Whether the table's definition is older than the first attempt.</param>
    /// <param name="HasWholeUpdates">Whether each update in the stream has all values of its row.</param>
    private sealed record StoreFacts(bool HasCtid, bool IsUnaltered, bool HasWholeUpdates);
}
