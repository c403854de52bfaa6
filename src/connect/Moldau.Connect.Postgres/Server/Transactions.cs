namespace Moldau.Connect.Postgres;

/// <summary>Represents which transactions had ended at one moment. Rows and the stream have ids of 32 bits, and so has this.</summary>
/// <param name="Next">The id from which on none had ended.</param>
/// <param name="Open">The lower ids that had not.</param>
internal sealed record XidHorizon(uint Next, uint[] Open)
{
    /// <summary>Returns whether a transaction is certain to have ended.</summary>
    public bool Sees(uint xid) => unchecked((int)(xid - Next)) < 0 && !Open.Contains(xid);

    /// <summary>Returns the SQL condition that a row was written later. The age of a row is negative once the ids have wrapped around.</summary>
    public string IsLaterRow() =>
        Invariant($"(age(xmin) BETWEEN 0 AND age('{Next}'::xid) OR xmin = ANY ('{{{string.Join(',', Open)}}}'::xid[]))");
}

/// <summary>Represents which transactions a query sees.</summary>
/// <remarks>A primary streams a commit before it shows it: for a moment, or for as long as it waits for a synchronous standby.</remarks>
internal sealed class Visibility
{
    /// <summary>Says why <see cref="AwaitAsync"/> has failed.</summary>
    public const string Delay = "a transaction that the stream has sent is not visible yet, as while it waits for a synchronous standby";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    private readonly bool isStandby;

    // The text is XMIN:XMAX:OPEN,OPEN.
    private Visibility(string snapshot, bool isStandby, long lsn)
    {
        string[] parts = snapshot.Split(':');
        // A standby lists no open transactions, so only those before the oldest one are certain.
        uint next = Narrow(isStandby ? parts[0] : parts[1]);
        Horizon = new(next, [.. parts[2].Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Narrow)]);
        this.isStandby = isStandby;
        Lsn = lsn;
    }

    public XidHorizon Horizon { get; }

    /// <summary>Gets the high watermark: the end of the WAL just after the snapshot was taken.</summary>
    public long Lsn { get; }

    /// <summary>Returns the snapshot of the open transaction, or else of this moment.</summary>
    public static async Task<Visibility> ReadAsync(Database database, CancellationToken cancellation)
    {
        string?[] row = (
            await database.QueryAsync($"SELECT txid_current_snapshot(), pg_is_in_recovery(), {Database.CurrentLsn}", cancellation)
        )[0];
        return new(row[0]!, row[1] == "t", Database.Lsn(row[2]!));
    }

    /// <summary>Waits briefly until queries see transactions that the stream has sent, and returns whether they do.</summary>
    public static async Task<bool> AwaitAsync(Database database, uint[] xids, TimeProvider time, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        while (xids.Length > 0 && !xids.All((await ReadAsync(database, cancellation)).SeesStreamed))
        {
            if (time.GetElapsedTime(began) > WaitMax)
                return false;
            await Task.Delay(Pause, time, cancellation);
        }
        return true;
    }

    /// <summary>Returns whether a transaction is visible that the stream had sent before the snapshot was taken.</summary>
    public bool SeesStreamed(uint xid) => isStandby || Horizon.Sees(xid);

    private static uint Narrow(string xid) => unchecked((uint)Database.Number(xid));
}

/// <summary>Holds the transactions that the stream has sent, until a query has seen them. Each tick of the task asks. Not thread-safe.</summary>
internal sealed class StreamedCommits
{
    private readonly List<uint> xids = [];

    public bool IsEmpty => xids.Count == 0;

    public void Add(uint xid) => xids.Add(xid);

    public uint[] ToArray() => [.. xids];

    /// <summary>Forgets the transactions that a snapshot sees.</summary>
    public void Forget(Visibility now) => xids.RemoveAll(now.SeesStreamed);
}

/// <summary>Represents the transactions that were changing some tables at one moment.</summary>
/// <remarks>
/// What they have changed before a table was published is in no stream, and an earlier task may have sent a commit that is not visible
/// yet. The table is therefore read only after they have ended.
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
