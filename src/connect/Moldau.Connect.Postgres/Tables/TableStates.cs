namespace Moldau.Connect.Postgres;

/// <summary>Holds the state of a task's tables, and makes each change to it. Not thread-safe.</summary>
/// <remarks>Each position takes the state of its moment, so an offset never lies beyond a gap that it does not record.</remarks>
internal sealed class TableStates(Settings settings, TimeProvider time, CaptureState initial)
{
    // The names of dropped partitions would otherwise fill the offset.
    private const int GoneMax = 500;
    private const int ReadsMax = 10_000;

    public StoredState Stored { get; private set; } = new(initial);

    public CaptureState State
    {
        get => Stored.State;
        set => Stored = value == State ? Stored : new(value);
    }

    public TableRecord? Find(string table) => State.Tables.GetValueOrDefault(table);

    /// <summary>Returns whether the changes of a table go to the topic of its name.</summary>
    public bool IsStreaming(Table table) => Find(table.FullName) is { Stores: not null } record && record.Oid == table.Oid;

    public void Set(string table, TableRecord record) => State = State with { Tables = State.Tables.SetItem(table, record) };

    /// <summary>Changes the record of a table, if it has one.</summary>
    public void Update(string table, Func<TableRecord, TableRecord> change)
    {
        if (Find(table) is { } record)
            Set(table, change(record));
    }

    /// <summary>Changes the records of a table's stores.</summary>
    public void UpdateStores(string table, Func<StoreRecord, StoreRecord> change) =>
        Update(table, record => record with { Stores = record.Stores?.Select(change).ToArray() });

    /// <summary>Records that the topic may lack rows or values. A snapshot of the table that is under way begins again.</summary>
    /// <param name="store">The OID of the only partition that is concerned, or null.</param>
    public void MarkUnread(string table, string cause, long? store = null)
    {
        Update(table, record => record with { Unread = cause, UnreadStores = UnreadStores(record, store), IsDeclined = false });
        State = State with { Reads = State.Reads.RemoveAll(read => read.Table == table && !read.IsAsked) };
        RestartReads(table);
    }

    /// <summary>Makes the snapshots of a table begin again.</summary>
    public void RestartReads(string table) =>
        State = State with { Reads = State.Reads.ConvertAll(read => read.Table == table ? read with { Progress = null } : read) };

    /// <summary>Records that the topic may have rows which the table has not.</summary>
    public void MarkStale(string table, string cause)
    {
        string noticed = Invariant($"Noticed at {time.GetUtcNow():yyyy-MM-dd HH:mm} UTC");
        Update(table, record => record.Stale is null ? record with { Stale = $"{noticed}: {cause}" } : record);
        // A user has accepted an earlier gap, and not this one.
        if (State.Reads.Exists(read => read.Table == table && read.AcceptsGap))
            State = State with { Reads = State.Reads.ConvertAll(read => read.Table == table ? read with { AcceptsGap = false } : read) };
    }

    /// <summary>Records that changes of any kind may be missing.</summary>
    /// <param name="cause">What has happened, as a sentence.</param>
    public void MarkGap(string table, string cause)
    {
        MarkUnread(table, cause);
        if (!settings.Skips(Operations.Delete))
            MarkStale(table, $"{cause} Rows that were deleted meanwhile cannot be known.");
    }

    /// <summary>Records a gap in each table that is streaming.</summary>
    public void MarkAllGaps(string cause)
    {
        foreach ((string table, TableRecord record) in State.Tables)
        {
            if (record.Stores is not null)
                MarkGap(table, cause);
        }
    }

    /// <summary>Records that all rows of a table are about to be read, or have been.</summary>
    public void MarkRead(string table) =>
        Update(table, static record => record with { Unread = null, UnreadStores = null, IsDeclined = false });

    /// <summary>Records that the topic of a table gets rows.</summary>
    public void NoteRecords(string table) => Update(table, static record => record with { HasRecords = true });

    /// <summary>Returns whether the topic of a table may lack rows that a snapshot is to bring.</summary>
    public bool AwaitsRows(string table) => Find(table) is { Unread: not null } || State.Reads.Exists(read => read.Table == table);

    /// <summary>Forgets the values that records have lacked, at the beginning of a snapshot that sends all rows again.</summary>
    public void ClearDamage(string table) => Update(table, static record => record with { Damage = null, DamagedWith = null });

    /// <summary>Adds a snapshot, unless the same one waits already.</summary>
    /// <exception cref="ConnectException">Too many wait.</exception>
    public void Request(ReadRequest request)
    {
        if (State.Reads.Count >= ReadsMax && request.IsAsked)
            throw new ConnectException(Invariant($"{ReadsMax} snapshots are waiting already."));
        if (State.Reads.Contains(request))
            return;
        bool replacesRepair = request is { IsAsked: true, Condition: null };
        State = State with
        {
            Reads = State.Reads.RemoveAll(read => replacesRepair && read.Table == request.Table && !read.IsAsked).Add(request),
        };
    }

    /// <summary>Returns whether a snapshot still waits or runs, and has not been made to begin again.</summary>
    public bool IsCurrent(ReadRequest request) => State.Reads.Contains(request, ReferenceEqualityComparer.Instance);

    /// <summary>Records that a chunk is done, and with it the snapshot if <paramref name="progress"/> is null.</summary>
    public void Advance(ReadRequest request, ReadProgress? progress)
    {
        int index = State.Reads.FindIndex(read => ReferenceEquals(read, request));
        if (progress is not null)
        {
            State = State with { Reads = State.Reads.SetItem(index, request with { Progress = progress }) };
            return;
        }
        State = State with { Reads = State.Reads.RemoveAt(index) };
        if (request.Condition is null)
            MarkRead(request.Table);
        if (request.AcceptsGap)
            Update(request.Table, static record => record with { Stale = null });
    }

    /// <summary>Removes snapshots. Rows that are unread are then read only on request.</summary>
    public void Cancel(Predicate<ReadRequest> isCancelled)
    {
        foreach (ReadRequest read in State.Reads.FindAll(isCancelled).Where(static read => read.Condition is null))
            Update(read.Table, static record => record with { IsDeclined = record.Unread is not null });
        State = State with { Reads = State.Reads.RemoveAll(isCancelled) };
    }

    /// <summary>Records that no captured table has a name any more.</summary>
    public void MarkGone(string table, long lsn)
    {
        if (Find(table) is { Stores: not null } or { HasRecords: true })
            MarkGap(table, "No captured table had this name for some time.");
        Update(table, record => new(record.Oid)
            {
                IsGone = true,
                Since = lsn,
                Stale = record.Stale,
                Guard = record.Guard,
                Key = record.Key,
            });
        IEnumerable<string> forgotten = State
            .Tables.Where(static entry => entry.Value.IsGone)
            .OrderByDescending(static entry => entry.Value.Since)
            .Skip(GoneMax)
            .Select(static entry => entry.Key);
        State = State with { Tables = State.Tables.RemoveRange(forgotten), Reads = State.Reads.RemoveAll(read => read.Table == table) };
    }

    private static long[]? UnreadStores(TableRecord record, long? store)
    {
        if (store is not { } oid || record is { Unread: not null, UnreadStores: null })
            return null;
        return [.. (record.UnreadStores ?? []).Union([oid])];
    }
}
