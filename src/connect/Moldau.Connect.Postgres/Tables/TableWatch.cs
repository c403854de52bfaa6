namespace Moldau.Connect.Postgres;

/// <summary>Surveys the catalog, adapts the publication to it, and keeps the states of the tables up to date. Not thread-safe.</summary>
internal sealed class TableWatch
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Database database;
    private readonly Settings settings;
    private readonly TimeProvider time;
    private readonly HashSet<long> released = [];
    private List<NewFile> newFiles = [];
    private bool isTakeover;
    private long? surveyedAt;

    /// <param name="stored">The stored position, or null.</param>
    public TableWatch(Database database, Settings settings, ISourceTaskContext context, Position? stored)
    {
        this.database = database;
        this.settings = settings;
        time = context.Time;
        isTakeover = stored is { Tables: null };
        States = new(settings, time, stored?.Tables?.State ?? CaptureState.Empty);
        Guards = new(settings, States);
        Guards.Renew(context.ConfigRevision);
        Publisher = new(database, settings, context.Logger);
    }

    public TableStates States { get; }

    public ColumnGuards Guards { get; }

    public Publisher Publisher { get; }

    /// <summary>Gets the last survey. There is one after <see cref="Compare"/>.</summary>
    public Survey Survey { get; private set; } = null!;

    /// <summary>Gets the faults in that survey.</summary>
    public TableFaults Faults { get; private set; } = null!;

    public bool IsDue => surveyedAt is not { } then || time.GetElapsedTime(then) >= Interval - settings.Tick;

    public TableFaults FaultsIn(Survey survey) => new(settings, survey, States.IsStreaming);

    /// <summary>Records what has changed up to a survey.</summary>
    public void Compare(Survey survey)
    {
        Survey = survey;
        surveyedAt = time.GetTimestamp();
        Faults = FaultsIn(survey);
        released.UnionWith(
            from entry in States.State.Tables
            where !entry.Value.IsGone && survey.FindCaptured(entry.Key) is null
            select entry.Value.Oid
        );
        List<NewFile> found = new TableComparison(settings, States, survey, Faults, isTakeover).Run();
        // A file that was found before keeps its place in the WAL, so that a stream which lags still reaches it.
        Dictionary<(long, long), long> places = newFiles.ToDictionary(
            static file => (file.Store.Oid, file.Store.File),
            static file => file.Lsn
        );
        newFiles = found.ConvertAll(file => file with { Lsn = places.GetValueOrDefault((file.Store.Oid, file.Store.File), file.Lsn) });
        foreach (Table table in survey.Captured)
            Guards.Check(Target.Of(table), survey.ColumnsOf(table));
        isTakeover = false;
    }

    /// <summary>Compares the catalog, and adapts the publication and the replica identities to it.</summary>
    /// <param name="mayCreate">Whether a missing publication is created.</param>
    public async Task PublishAsync(Survey survey, bool mayCreate, CancellationToken cancellation)
    {
        Compare(survey);
        Survey changed = await Publisher.ApplyAsync(survey, mayCreate, released, cancellation);
        released.Clear();
        if (changed != survey)
            Compare(changed);
    }

    public async Task RefreshAsync(CancellationToken cancellation) =>
        await PublishAsync(await Survey.TakeAsync(database, settings, cancellation), mayCreate: false, cancellation);

    /// <summary>Surveys the catalog for a stream that does not continue an earlier one, and so cannot explain what has changed.</summary>
    /// <param name="gap">Why changes are missing, or null for a new connector.</param>
    public async Task BeginAgainAsync(string? gap, CancellationToken cancellation)
    {
        foreach (string table in States.State.Tables.Keys)
            States.UpdateStores(table, static store => store with { File = 0 });
        States.State = States.State with { CheckedXid = 0 };
        await RefreshAsync(cancellation);
        if (gap is not null)
            States.MarkAllGaps($"Changes are missing: {gap}.");
    }

    /// <summary>Records that a snapshot begins which reads all rows of some tables.</summary>
    public void NoteSnapshot(IEnumerable<Table> tables)
    {
        HashSet<string> names = [.. tables.Where(States.IsStreaming).Select(static table => table.FullName)];
        foreach (string name in names)
        {
            States.MarkRead(name);
            States.ClearDamage(name);
        }
        States.State = States.State with
        {
            Reads = States.State.Reads.RemoveAll(read => !read.IsAsked && names.Contains(read.Table)),
            IsSnapshotPending = false,
        };
    }

    /// <summary>Returns the table whose topic gets the changes of a relation, or null if they are not captured.</summary>
    /// <param name="commitLsn">The commit of the transaction that has a change of it.</param>
    /// <param name="isFirst">Whether that is the first change since the stream has described the relation.</param>
    public async Task<Target?> RouteAsync(Relation relation, long commitLsn, bool isFirst, CancellationToken cancellation)
    {
        bool isAsSurveyed =
            Survey.Find(relation.Oid)?.FullName == relation.FullName
            && States.Find(relation.FullName) is not { Stores: null, IsGone: false };
        if (isFirst && commitLsn >= Survey.Lsn && !isAsSurveyed)
            await RefreshAsync(cancellation);
        Table? table = Survey.Find(relation.Oid);
        Table? owner = table is null ? null : Survey.OwnerOf(table);
        if (owner is not null && owner != table)
            return RouteToRoot(owner);
        if (isFirst)
            NoteIdentity(relation, commitLsn);
        if (!settings.Captures(relation.Schema, relation.Name))
            return null;
        Table? named = Survey.FindCaptured(relation.FullName);
        if ((owner is not null && Faults.WhyBlocked(owner) is not null) || (named is not null && Faults.WhyBlocked(named) is not null))
            return null;
        if (isFirst)
            NoteChange(relation);
        return new(relation.Oid, relation.Schema, relation.Name, [.. (table?.Aliases ?? []).Union([relation.FullName])]);
    }

    /// <summary>Records that the stream has a truncation of a table or partition, which explains its new files.</summary>
    public void NoteTruncation(Target target, long oid, uint xid)
    {
        HashSet<long> truncated = [oid, .. Survey.Find(oid)?.Stores.Select(static store => store.Oid) ?? []];
        States.UpdateStores(target.FullName, store =>
            truncated.Contains(store.Oid) ? store with { TruncatedXid = xid, Refill = null } : store
        );
        newFiles.RemoveAll(file => truncated.Contains(file.Store.Oid));
        // The next survey reads the new files, after which a further rewrite shows.
        surveyedAt = null;
    }

    /// <summary>Records the first change of a store since the stream has described or truncated it.</summary>
    public void NoteFirstChange(Target target, long oid, FirstChange change)
    {
        if (States.Find(target.FullName)?.Stores?.FirstOrDefault(store => store.Oid == oid) is not { WasEmptied: true } emptied)
            return;
        FirstChange first = emptied.Refill ?? change;
        // The stream describes a table again after each statement that has altered it.
        if (change.Xid == first.Xid && change.Lsn > first.Lsn)
            first = first with { IsSplit = true };
        States.UpdateStores(target.FullName, store => store.Oid == oid ? store with { Refill = first } : store);
    }

    /// <summary>Records that a change which is sent as a root's is one of a partition, which may have come and gone between two surveys.</summary>
    public async Task NotePartitionAsync(Target root, long partition, long commitLsn, CancellationToken cancellation)
    {
        if (IsUnknown() && commitLsn >= Survey.Lsn)
            await RefreshAsync(cancellation);
        if (IsUnknown() && !settings.Skips(Operations.Truncate))
            States.MarkStale(root.FullName, TableComparison.PartitionGone);

        bool IsUnknown() => States.Find(root.FullName)?.Stores?.All(store => store.Oid != partition) == true;
    }

    /// <summary>Records that a record of a table has lacked a value.</summary>
    public void NoteDamage(string table, string cause)
    {
        if (States.Find(table) is { Damage: null } record)
            States.Set(
                table,
                record with
                {
                    Damage = cause,
                    DamagedWith = TableComparison.CircumstancesOf(settings, Survey.FindCaptured(table)),
                }
            );
    }

    /// <summary>Finds out what the new files mean that the stream has passed.</summary>
    public async Task ExplainNewFilesAsync(long reachedLsn, CancellationToken cancellation)
    {
        foreach (NewFile file in newFiles.FindAll(file => file.Lsn <= reachedLsn))
        {
            newFiles.Remove(file);
            // If the check cannot tell yet, the next survey finds the file again.
            await new RewriteCheck(settings, States, Survey, file).RunAsync(database, cancellation);
        }
    }

    /// <summary>Queues a snapshot of each table that has unread rows, and may be read without a request.</summary>
    public void QueueRepairs()
    {
        HashSet<string> queued = [.. States.State.Reads.Where(static read => read.Condition is null).Select(static read => read.Table)];
        foreach (
            (string name, TableRecord record) in States
                .State.Tables.Where(static entry => entry.Value.Unread is not null)
                .OrderBy(static entry => entry.Key, StringComparer.Ordinal)
        )
        {
            bool isWaiting = record is { Stores: not null, IsDeclined: false } && !queued.Contains(name);
            if (isWaiting && Survey.FindCaptured(name) is { } table && Faults.WhyNotReadUnasked(table) is null)
                States.Request(new(name));
        }
    }

    private Target? RouteToRoot(Table root)
    {
        if (Faults.WhyBlocked(root) is not null)
            return null;
        States.NoteRecords(root.FullName);
        return Target.Of(root);
    }

    // A table that is renamed and renamed back between two surveys shows only in the stream.
    private void NoteIdentity(Relation relation, long commitLsn)
    {
        foreach ((string name, TableRecord record) in States.State.Tables)
        {
            if (record.Oid != relation.Oid || name == relation.FullName || record.Stores is null)
                continue;
            if (record.HasRecords)
                States.MarkGap(name, "The table had another name for some time.");
            else if (commitLsn >= record.Since)
                States.MarkUnread(name, "The table had another name when it got rows.");
        }
    }

    // So does a table that had a name, or was published, only between two surveys.
    private void NoteChange(Relation relation)
    {
        string name = relation.FullName;
        TableRecord record = States.Find(name) ?? new(relation.Oid) { IsGone = true, Since = Survey.Lsn };
        States.Set(name, record with { HasRecords = true });
        if (record.Oid != relation.Oid)
            States.MarkGap(name, "Another table had this name for some time.");
        else if (record.Stores is null)
            States.MarkGap(name, "Only some changes of the table have reached its topic.");
    }
}
