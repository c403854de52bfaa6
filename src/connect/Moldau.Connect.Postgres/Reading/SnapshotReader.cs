namespace Moldau.Connect.Postgres;

/// <summary>Reads the rows of the captured tables in one transaction, on a connection that it owns.</summary>
/// <param name="origin">Where the stream will start, with the progress of an earlier attempt if there was one.</param>
internal sealed class SnapshotReader(Database database, Settings settings, ITaskContext context, Position origin) : IAsyncDisposable
{
    // Rows must come in the order of their ctid.
    private const string PlainScans =
        "SET LOCAL synchronize_seqscans = off; SET LOCAL max_parallel_workers_per_gather = 0; SET LOCAL enable_indexscan = off; "
        + "SET LOCAL enable_bitmapscan = off";

    private Catalog catalog = null!;
    private SnapshotPlan plan = null!;
    private Provenance provenance = null!;
    private List<Scan> scans = [];
    private bool isResumed;
    private int next;
    private long rows;

    // The scan that is being read.
    private CopyReader? copy;
    private TableLayout layout = null!;
    private object?[] cells = [];
    private Position latest = null!;
    private Struct? middleSource;

    // A row is held back until the next one shows whether it is the last of its table, or of all.
    private HeldRow? held;

    /// <summary>Gets the position after the records that have been added. At the end it has no snapshot.</summary>
    public Position Position { get; private set; } = null!;

    /// <param name="exported">The snapshot of a slot that has just been created, or null.</param>
    public async Task BeginAsync(string? exported, CancellationToken cancellation)
    {
        string import = exported is null ? "" : $"; SET TRANSACTION SNAPSHOT {Database.Literal(exported)}";
        await database.ExecuteAsync($"BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY{import}", cancellation);
        string[] seen = (await database.QueryAsync("SELECT txid_current_snapshot()", cancellation))[0][0]!.Split(':');
        // In the snapshot of a slot, rollbacks can leave xmax below xmin. PostgreSQL writes such a text, but refuses to read it.
        long nextXid = Math.Max(Database.Number(seen[0]), Database.Number(seen[1]));
        string xids = Invariant($"{seen[0]}:{nextXid}:{seen[2]}");
        catalog = await Catalog.ReadAsync(database, settings, context.Logger, cancellation);
        (scans, plan) = (SnapshotPlan.Scans(catalog, settings), new(database, settings, origin, nextXid));
        provenance = new(new(Stamp.Now(context.Time)), nextXid, null);

        // If the tables up to the stored one are others now, the snapshot begins again.
        int stored = origin.Snapshot is { Xids.Length: > 0 } earlier
            ? (earlier.Tables is null or "" ? 0 : scans.FindIndex(s => s.Hash == earlier.Tables))
            : -1;
        (isResumed, next) = (stored >= 0, Math.Max(0, stored));
        Position = latest = (isResumed ? origin : origin with { Snapshot = new(xids, null), Row = 0 }) with
        {
            TimeUs = provenance.Time.UnixUs,
        };
        context.SetGauge("snapshot_remaining_tables", scans.Count - next);
    }

    /// <summary>Adds rows until the batch is full, or a table ends.</summary>
    public async ValueTask ReadAsync(RecordBatch batch, CancellationToken cancellation)
    {
        if (copy is null && next == scans.Count)
        {
            Position = new(origin.Wal, origin.Start) { TimeUs = provenance.Time.UnixUs, IsInitial = true };
            if (held is { } last)
                Add(batch, last with { Position = Position }, "last");
            context.Logger.SnapshotComplete(rows);
            return;
        }
        copy ??= await OpenAsync(scans[next], cancellation);
        while (!batch.IsFull)
        {
            if (copy.Read(layout, cells, out long ctid) is > 0 and var size)
            {
                Hold(batch, ctid);
                batch.Bytes += size;
            }
            else if (!await copy.FillAsync(cancellation))
            {
                await Interlocked.Exchange(ref copy, null).DisposeAsync();
                await database.ExecuteAsync("RESET enable_indexscan; RESET enable_bitmapscan", cancellation);
                context.SetGauge("snapshot_remaining_tables", scans.Count - ++next);
                return;
            }
        }
    }

    // Closing the connection cancels an unfinished COPY. Disposing its stream would read it to the end.
    public ValueTask DisposeAsync() => database.DisposeAsync();

    private async Task<CopyReader> OpenAsync(Scan scan, CancellationToken cancellation)
    {
        layout = await catalog.DescribeAsync(scan.Table, cancellation);
        (cells, middleSource) = (new object?[layout.Columns.Count], null);
        if (latest.Snapshot!.Tables != scan.Hash)
            latest = latest with { Snapshot = latest.Snapshot with { Tables = scan.Hash }, Row = 0 };
        (string query, string part) = await plan.SelectAsync(scan, layout, isResumed, latest.Row, cancellation);
        context.Logger.ReadingTable(scan.Store.ToString(), part);
        await database.ExecuteAsync(PlainScans, cancellation);
        return new(await database.CopyAsync(query, cancellation));
    }

    private void Hold(RecordBatch batch, long ctid)
    {
        Table table = scans[next].Table;
        bool isFirstOfTable = !ReferenceEquals(held?.Table, table);
        if (held is { } previous)
        {
            bool isFirstOfAll = previous.IsFirst && ReferenceEquals(previous.Table, scans[0].Table);
            Add(
                batch,
                previous,
                isFirstOfAll ? "first"
                    : isFirstOfTable ? "last_in_data_collection"
                    : previous.IsFirst ? "first_in_data_collection"
                    : null
            );
        }
        bool isFirst = isFirstOfTable && latest.Row == 0;
        // A row that has changed since the first attempt can lie before the stored position.
        latest = latest with { Row = Math.Max(ctid, latest.Row) };
        layout = layout.Admitting(cells);
        held = new(table, layout, layout.Key(cells), layout.Row(cells), latest, isFirst);
    }

    private void Add(RecordBatch batch, in HeldRow row, string? mark)
    {
        Struct source = mark is null
            ? middleSource ??= batch.Source(row.Layout, provenance, origin.Start, "true")
            : batch.Source(row.Layout, provenance, origin.Start, mark);
        batch.AddChange(row.Layout, Position = row.Position, row.Key, batch.Envelope(row.Layout, "r", null, row.Value, source));
        rows++;
    }

    private readonly record struct HeldRow(Table Table, TableLayout Layout, Struct? Key, Struct Value, Position Position, bool IsFirst);
}
