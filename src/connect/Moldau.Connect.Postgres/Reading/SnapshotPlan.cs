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
internal sealed class SnapshotPlan(Database database, Settings settings, Position from, long nextXid)
{
    private const long XidMask = uint.MaxValue;

    /// <summary>Returns the scans in Debezium's order: that of the include list, and then of the names.</summary>
    public static List<Scan> Scans(Catalog catalog, Settings settings)
    {
        List<Scan> scans = [];
        foreach (
            Table table in catalog
                .Captured.Where(table => settings.SnapshotTables.IsEmpty || settings.SnapshotTables.Matches(table.ToString()))
                .OrderBy(table => settings.Tables.Included.IndexOf(table.ToString()))
        )
        {
            foreach (Table store in table.Stores)
            {
                byte[] identity = Encoding.UTF8.GetBytes(Invariant($"{scans.LastOrDefault()?.Hash} {table.Oid} {store.Oid} {table}"));
                scans.Add(new(table, store, Convert.ToHexStringLower(SHA256.HashData(identity), 0, 8)));
            }
        }
        return scans;
    }

    /// <summary>Locks a table as a SELECT does, and returns the query for its rows.</summary>
    /// <param name="isResumed">Whether an earlier attempt has begun this snapshot.</param>
    /// <param name="afterRow">The last row that is done, or 0.</param>
    /// <exception cref="RetriableException">The table was rewritten since the transaction began, so it looks empty.</exception>
    public async Task<(string Query, string Part)> SelectAsync(
        Scan scan,
        TableLayout layout,
        bool isResumed,
        long afterRow,
        CancellationToken cancellation
    )
    {
        await database.ExecuteAsync($"SELECT FROM ONLY {scan.Store.Quoted} LIMIT 0", cancellation);
        string facts = Invariant(
            $"""
            SELECT relfilenode = pg_relation_filenode(oid) AND oid = to_regclass({Database.Literal(scan.Store.Quoted)}),
              relam = 2 AND has_table_privilege(oid, 'SELECT'), {(isResumed ? IsOld : "false")},
              relreplident = 'f' OR coalesce(pg_relation_size(reltoastrelid), 0) = 0
            FROM pg_class WHERE oid = {scan.Store.Oid}
            """
        );
        if (await database.QueryAsync(facts, cancellation) is not [["t", var hasCtid, var isUnaltered, var hasWholeUpdates]])
            throw new RetriableException($"The table {scan.Store} was rewritten during the snapshot, which continues with its new rows.");

        IEnumerable<string> columns = layout.Columns.Select(
            (column, cell) => layout.IsRead(cell) ? Database.Identifier(column.Name) : "NULL"
        );
        string select = $"SELECT {string.Join(", ", columns.Prepend(hasCtid == "t" ? "ctid" : "'(0,0)'"))} FROM ONLY {scan.Store.Quoted}";
        if (hasCtid != "t" || isUnaltered != "t")
            return (select, "all rows");
        string isUnread = Invariant($"ctid > '({afterRow >> 16},{afterRow & 0xffff})'");
        // The first attempt's list of open transactions lacks their subtransactions, so any id from the oldest open one on may be new.
        string mayBeNew = $"{Xid} >= txid_snapshot_xmin({FirstXids})";
        // After transaction ids have wrapped around, an ancient row can look like a new one.
        return hasWholeUpdates == "t" && nextXid <= XidMask && await IsStreamedAsync(scan.Table, cancellation)
            ? ($"{select} WHERE {isUnread} AND {IsOld}", "the rows that are neither done nor in the stream")
            : ($"{select} WHERE {isUnread} OR {mayBeNew}", "the rows that are not done, or have changed since");
    }

    // xmin has 32 bits. It stands for the latest id with those bits.
    private string Xid => Invariant($"greatest(0, {nextXid} - (({nextXid} - xmin::text::bigint) & {XidMask}))");

    private string IsOld => $"txid_visible_in_snapshot({Xid}, {FirstXids})";

    private string FirstXids => Database.Literal(from.Snapshot!.Xids);

    private async Task<bool> IsStreamedAsync(Table table, CancellationToken cancellation)
    {
        if (!settings.IsStreaming || settings.Skipped.Overlaps(["c", "u"]) || settings.Config.GetBoolean("skip.messages.without.change"))
            return false;
        string query = $"""
            SELECT 1 FROM pg_publication p
            WHERE pubname = {Database.Literal(settings.PublicationName)} AND pubinsert AND pubupdate AND {IsOld}
              AND EXISTS (
                SELECT FROM pg_publication_tables t WHERE t.pubname = p.pubname AND to_jsonb(t) ->> 'rowfilter' IS NULL
                  AND (schemaname, tablename) = ({Database.Literal(table.Schema)}, {Database.Literal(table.Name)}))
              AND NOT EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND NOT {IsOld})
            """;
        return (await database.QueryAsync(query, cancellation)).Count > 0;
    }
}
