using Npgsql;

namespace Moldau.Connect.Postgres;

/// <summary>Reads the rows of the captured tables in one transaction, on a connection that it owns.</summary>
/// <remarks>A table that cannot be read is recorded as unread, and the snapshot goes on with the next one.</remarks>
internal sealed class SnapshotReader : IAsyncDisposable
{
    // Rows must come in the order of their ctid.
    private const string PlainScans =
        "SET LOCAL synchronize_seqscans = off; SET LOCAL max_parallel_workers_per_gather = 0; SET LOCAL enable_indexscan = off; "
        + "SET LOCAL enable_bitmapscan = off";

    private readonly TaskParts parts;
    private readonly Database database;
    private readonly Catalog catalog;
    private readonly Survey survey;
    private readonly Table[] tables;
    private readonly List<Scan> scans;
    private readonly Provenance provenance;
    private readonly long nextXid;
    private readonly string xids;
    private SnapshotPlan plan = null!;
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

    /// <param name="seen">The transaction's snapshot, as XMIN:XMAX:OPEN,OPEN.</param>
    private SnapshotReader(TaskParts parts, Database database, Survey survey, string seen)
    {
        this.parts = parts;
        this.database = database;
        this.survey = survey;
        string[] bounds = seen.Split(':');
        // In the snapshot of a slot, rollbacks can leave xmax below xmin. PostgreSQL writes such a text, but refuses to read it.
        nextXid = Math.Max(Database.Number(bounds[0]), Database.Number(bounds[1]));
        xids = Invariant($"{bounds[0]}:{nextXid}:{bounds[2]}");
        catalog = new(database, parts.Rules);
        tables = [.. SnapshotPlan.Tables(survey, parts.Watch.FaultsIn(survey), parts.Settings)];
        scans = SnapshotPlan.Scans(tables, parts.Settings);
        provenance = new(new(Stamp.Now(parts.Context.Time)), nextXid, null);
    }

    /// <summary>Gets the position after the records that have been added. At the end it has no snapshot.</summary>
    public Position Position { get; private set; } = null!;

    private TableStates States => parts.Watch.States;

    /// <summary>Begins a snapshot of all tables.</summary>
    /// <param name="origin">Where the stream will start.</param>
    /// <param name="exported">The snapshot of a slot that has just been created, or null.</param>
    public static async Task<SnapshotReader> BeginAsync(TaskParts parts, Position origin, string? exported, CancellationToken cancellation)
    {
        SnapshotReader reader = await OpenAsync(parts, exported, cancellation);
        parts.Watch.NoteSnapshot(reader.tables);
        reader.StartAt(OriginOf(origin) with { Snapshot = new(reader.xids, null) }, scan: 0, isResumed: false);
        return reader;
    }

    /// <summary>Continues the snapshot of a position. Returns null if it has none, or if the tables up to the stored one are others now.</summary>
    public static async Task<SnapshotReader?> ResumeAsync(TaskParts parts, Position stored, CancellationToken cancellation)
    {
        if (stored.Snapshot is not { Xids.Length: > 0 } earlier)
            return null;
        SnapshotReader reader = await OpenAsync(parts, exported: null, cancellation);
        int scan = earlier.Tables is null or "" ? 0 : reader.scans.FindIndex(each => each.Hash == earlier.Tables);
        if (scan < 0)
        {
            await reader.DisposeAsync();
            return null;
        }
        reader.StartAt(OriginOf(stored) with { Snapshot = earlier, Row = stored.Row }, scan, isResumed: true);
        return reader;
    }

    /// <summary>Adds rows until the batch is full, or a table ends.</summary>
    public async ValueTask ReadAsync(CancellationToken cancellation)
    {
        if (next == scans.Count)
        {
            Position = OriginOf(latest) with { TimeUs = provenance.Time.UnixUs, IsInitial = true };
            if (held is { } last)
                Add(last with { Position = Position }, "last");
            parts.Context.Logger.SnapshotComplete(rows);
            return;
        }
        try
        {
            copy ??= await OpenScanAsync(scans[next], cancellation);
            if (await CopyAsync(copy, cancellation))
                return;
        }
        catch (PostgresException failure) when (Database.ConcernsStatement(failure) && !failure.IsTransient)
        {
            Table table = scans[next].Table;
            string cause = parts.Watch.Faults.WhyUnreadable(table) ?? $"{Database.TextOf(failure)}.";
            States.MarkUnread(table.FullName, $"The snapshot could not read the table. {cause}");
        }
        await EndScanAsync(cancellation);
    }

    // Closing the connection cancels an unfinished COPY. Disposing its stream would read it to the end.
    public ValueTask DisposeAsync() => database.DisposeAsync();

    private static Position OriginOf(Position position) => new(position.Wal, position.Start) { LastCommit = position.LastCommit };

    private static async Task<SnapshotReader> OpenAsync(TaskParts parts, string? exported, CancellationToken cancellation)
    {
        Database database = await Database.OpenAsync(parts.Settings.Connection, parts.Context, cancellation);
        try
        {
            string import = exported is null ? "" : $"; SET TRANSACTION SNAPSHOT {Database.Literal(exported)}";
            await database.ExecuteAsync(Database.BeginReading + import, cancellation);
            string? seen = await database.ScalarAsync("SELECT txid_current_snapshot()", cancellation);
            return new(parts, database, await Survey.ReadAsync(database, parts.Settings, cancellation), seen!);
        }
        catch
        {
            await database.DisposeAsync();
            throw;
        }
    }

    private void StartAt(Position origin, int scan, bool isResumed)
    {
        latest = origin with { TimeUs = provenance.Time.UnixUs };
        Position = latest;
        plan = new(database, parts.Settings, survey, isResumed ? origin.Snapshot!.Xids : null, nextXid);
        next = scan;
        parts.Context.SetGauge("snapshot_remaining_tables", scans.Count - next);
    }

    private async Task<CopyReader> OpenScanAsync(Scan scan, CancellationToken cancellation)
    {
        await database.ExecuteAsync("SAVEPOINT scan", cancellation);
        if (latest.Snapshot!.Tables != scan.Hash)
            latest = latest with { Snapshot = latest.Snapshot with { Tables = scan.Hash }, Row = 0 };
        string? custom = parts.Settings.Snapshot.Overrides.GetValueOrDefault(scan.Table.FullName);
        Selection selection = await Selection.ReadAsync(database, catalog, parts.Settings, survey, scan.Table, custom, cancellation);
        layout = parts.LayoutOf(scan.Table, selection);
        cells = new object?[layout.Columns.Count];
        (string query, string part) = await plan.SelectAsync(scan, selection, layout, latest.Row, cancellation);
        parts.Context.Logger.ReadingTable(scan.Store.FullName, part);
        if (custom is null)
            await database.ExecuteAsync(PlainScans, cancellation);
        return new(await database.CopyAsync(query, cancellation));
    }

    // Returns whether the scan has more rows.
    private async ValueTask<bool> CopyAsync(CopyReader reader, CancellationToken cancellation)
    {
        RecordBatch batch = parts.Batch;
        while (!batch.IsFull)
        {
            int size = reader.Read(layout, cells, out long ctid);
            if (size > 0)
                Hold(ctid);
            else if (!await reader.FillAsync(cancellation))
                return false;
            batch.Bytes += size;
        }
        return true;
    }

    // The rollback ends a failure and the settings of the scan, and releases the table for the application's migrations.
    private async Task EndScanAsync(CancellationToken cancellation)
    {
        if (copy is not null)
            await copy.DisposeAsync();
        copy = null;
        await database.ExecuteAsync("ROLLBACK TO scan; RELEASE scan", cancellation);
        next++;
        parts.Context.SetGauge("snapshot_remaining_tables", scans.Count - next);
    }

    private void Hold(long ctid)
    {
        Table table = scans[next].Table;
        bool isFirstOfTable = held?.Table != table;
        if (held is { } previous)
            Add(previous, MarkOf(previous, isLastOfTable: isFirstOfTable));
        if (isFirstOfTable)
        {
            middleSource = null;
            States.NoteRecords(table.FullName);
        }
        bool isFirst = isFirstOfTable && latest.Row == 0;
        // A row that has changed since the first attempt can lie before the stored position.
        latest = latest with { Row = Math.Max(ctid, latest.Row), Tables = States.Stored };
        layout = layout.Admitting(cells);
        held = new(table, layout, layout.Key(cells), layout.Row(cells), latest, isFirst);
    }

    private string? MarkOf(in HeldRow row, bool isLastOfTable)
    {
        if (row.IsFirst && row.Table == scans[0].Table)
            return "first";
        if (isLastOfTable)
            return "last_in_data_collection";
        return row.IsFirst ? "first_in_data_collection" : null;
    }

    private void Add(in HeldRow row, string? mark)
    {
        RecordBatch batch = parts.Batch;
        middleSource ??= batch.Source(row.Layout, provenance, latest.Start, "true");
        Struct source = mark is null ? middleSource : batch.Source(row.Layout, provenance, latest.Start, mark);
        Position = row.Position.Tables == States.Stored ? row.Position : row.Position with { Tables = States.Stored };
        batch.Records.Add(batch.Change(row.Layout, Position, row.Key, batch.Envelope(row.Layout, "r", null, row.Value, source)));
        rows++;
    }

    private readonly record struct HeldRow(Table Table, TableLayout Layout, Struct? Key, Struct Value, Position Position, bool IsFirst);
}
