namespace Moldau.Connect.Postgres;

/// <summary>Represents which transactions a query sees. The stream has ids of 32 bits, so they are compared in that width.</summary>
internal sealed class Visibility
{
    private readonly uint oldestOpen;
    private readonly uint next;
    private readonly HashSet<uint> open;

    // The text is XMIN:XMAX:OPEN,OPEN.
    private Visibility(string snapshot, bool isStandby, long lsn)
    {
        string[] parts = snapshot.Split(':');
        oldestOpen = Narrow(parts[0]);
        // A standby lists no open transactions, so only those before the oldest one are certain.
        next = isStandby ? oldestOpen : Narrow(parts[1]);
        open = [.. parts[2].Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Narrow)];
        IsStandby = isStandby;
        Lsn = lsn;
    }

    /// <summary>Gets the high watermark: the end of the WAL just after the snapshot was taken.</summary>
    public long Lsn { get; }

    private bool IsStandby { get; }

    /// <summary>Returns the snapshot of the open transaction, or else of this moment.</summary>
    public static async Task<Visibility> ReadAsync(Database database, CancellationToken cancellation)
    {
        string?[] row = (
            await database.QueryAsync($"SELECT txid_current_snapshot(), pg_is_in_recovery(), {Database.CurrentLsn}", cancellation)
        )[0];
        return new(row[0]!, row[1] == "t", Database.Lsn(row[2]!));
    }

    /// <summary>Returns whether a committed transaction is certain to be visible.</summary>
    public bool Sees(uint xid) => unchecked((int)(xid - next)) < 0 && !open.Contains(xid);

    /// <summary>Returns whether transactions are visible that the stream had sent before the snapshot was taken.</summary>
    /// <remarks>A primary sends a commit before it shows it, for as long as it waits for a synchronous standby.</remarks>
    public bool SeesStreamed(IEnumerable<uint> xids) => IsStandby || xids.All(Sees);

    private static uint Narrow(string xid) => unchecked((uint)Database.Number(xid));
}

/// <summary>Represents the transactions that were changing some tables at one moment.</summary>
/// <remarks>
/// What they have changed before a table was published is in no stream. The table is therefore read only after they have ended.
/// </remarks>
internal sealed class OpenWriters
{
    private readonly string query;

    private OpenWriters(string query) => this.query = query;

    public static async Task<OpenWriters> FindAsync(Database database, IEnumerable<Table> stores, CancellationToken cancellation)
    {
        // A standby knows neither the locks nor the tables of the primary's transactions, so it waits for all of them.
        if (await database.IsStandbyAsync(cancellation))
        {
            string? next = await database.ScalarAsync("SELECT txid_snapshot_xmax(txid_current_snapshot())", cancellation);
            return new($"SELECT 'the primary' WHERE txid_snapshot_xmin(txid_current_snapshot()) < {next}");
        }
        string writers = $"""
            FROM pg_locks WHERE mode = 'RowExclusiveLock' AND granted AND relation = ANY ({Database.Oids(stores)})
              AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
            """;
        string? ids = await database.ScalarAsync($"SELECT array_agg(virtualtransaction) {writers}", cancellation);
        // A transaction that is prepared meanwhile has no process, and may have another virtual id.
        return new(
            $"SELECT DISTINCT coalesce('the server process ' || pid, 'a prepared transaction') {writers} "
                + $"AND (virtualtransaction = ANY ({Database.Literal(ids ?? "{}")}) OR pid IS NULL)"
        );
    }

    /// <summary>Returns what is waited for as a sentence, or null if all have ended.</summary>
    public async Task<string?> FindWaitAsync(Database database, CancellationToken cancellation)
    {
        string[] open = [.. (await database.QueryAsync(query, cancellation)).Select(static row => row[0]!)];
        return open.Length == 0 ? null : $"The snapshot waits for the end of a transaction of {Names.List(open)}.";
    }
}
