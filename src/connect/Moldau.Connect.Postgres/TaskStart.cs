using Npgsql.Replication;

namespace Moldau.Connect.Postgres;

/// <summary>Represents how a task begins: with its parts, at a position, and perhaps with a snapshot.</summary>
/// <param name="Committed">The stored position, if the slot may be confirmed up to it.</param>
internal sealed record TaskStart(TaskParts Parts, Position Position, Position? Committed, SnapshotReader? Snapshot)
{
    /// <summary>Checks the offset against the slot, adapts the publication, and creates the slot if there is none.</summary>
    /// <exception cref="ConnectException">The task cannot continue exactly, and the configuration does not accept that.</exception>
    public static async Task<TaskStart> WithSlotAsync(
        Settings settings,
        ISourceTaskContext context,
        Database database,
        CancellationToken cancellation
    )
    {
        // The server may have only one sender to spare. A check for a reset uses this one up, but then no slot has to be created.
        await using LogicalReplicationConnection replication = await SlotReceiver.ConnectAsync(database, cancellation);
        Slot slot = new(database, settings, context);
        // The slot comes first: an earlier instance stores an offset before it confirms it.
        await slot.InspectAsync(replication, cancellation);
        IReadOnlyDictionary<string, object?>? offset = await context.ReadOffsetAsync(settings.Partition, cancellation);
        Position? stored = offset is null ? null : ReadPosition(offset, settings);
        if (stored is null && await slot.FindSharingAsync(cancellation) is { } sharing)
            context.Logger.Caution(sharing.Key, sharing.Message);
        string? gap = stored is null
            ? null
            : await slot.FindGapAsync(replication, stored, cancellation)
                ?? await new ResetCheck(settings, context, slot).FindGapAsync(replication, stored, cancellation);
        if (gap is not null)
            slot.AcceptOrRefuse(gap, stored!);
        Position? committed = gap is null ? stored : null;

        TaskParts parts = await TaskParts.CreateAsync(settings, context, database, stored, cancellation);
        await PublishAsync(parts, await SurveyAsync(parts, stored, cancellation), isContinued: committed is not null, cancellation);
        string? exported = await slot.CreateIfUnusableAsync(replication, context.ReportWait, cancellation);
        if (committed is null)
            await parts.Watch.BeginAgainAsync(gap, cancellation);
        if (offset is not null)
            parts.Signals.TakeOver(offset);
        await WarnAsync(parts, cancellation);

        // An offset of Debezium keeps having no WAL until the stream has passed it.
        WalIdentity? wal = committed?.Wal is null ? null : slot.Position.Wal;
        Position position = committed is null ? slot.Position : committed with { Wal = wal };
        bool isFinished = stored is { Snapshot: null } && !parts.Watch.States.State.IsSnapshotPending;
        SnapshotReader? snapshot = null;
        if (settings.Snapshot.IsDue(isFinished, hasGap: gap is not null))
            snapshot = await BeginSnapshotAsync(parts, position with { Wal = slot.Position.Wal }, exported, cancellation);
        else
            parts.Watch.States.State = parts.Watch.States.State with { IsSnapshotPending = false };
        return new(parts, snapshot?.Position ?? position with { Snapshot = null }, committed, snapshot);
    }

    /// <summary>Begins or continues the one snapshot of <c>snapshot.mode=initial_only</c>.</summary>
    public static async Task<TaskStart> WithoutSlotAsync(
        Settings settings,
        ISourceTaskContext context,
        Database database,
        CancellationToken cancellation
    )
    {
        Position? stored = await context.ReadOffsetAsync(settings.Partition, cancellation) is { } offset ? Position.Parse(offset) : null;
        TaskParts parts = await TaskParts.CreateAsync(settings, context, database, stored, cancellation);
        parts.Watch.Compare(await SurveyAsync(parts, stored, cancellation));
        await WarnAsync(parts, cancellation);
        if (stored is { Snapshot: null } && !parts.Watch.States.State.IsSnapshotPending)
            return new(parts, stored, null, null);
        Position origin = stored ?? new(null, await database.CurrentLsnAsync(cancellation));
        SnapshotReader snapshot = await SnapshotReader.ResumeAsync(parts, origin, cancellation)
            ?? await SnapshotReader.BeginAsync(parts, origin, exported: null, cancellation);
        return new(parts, snapshot.Position, null, snapshot);
    }

    // Another publication would have sent other transactions.
    private static Position? ReadPosition(IReadOnlyDictionary<string, object?> offset, Settings settings)
    {
        if (Position.Parse(offset) is not { } position)
            return null;
        return position.Tables?.State.Publication?.Name == settings.Publication.Name ? position : position with { LastCommit = null };
    }

    // Without recorded tables, as after an upgrade, neither validation nor a guard may have checked the names of the hidden columns.
    private static async Task<Survey> SurveyAsync(TaskParts parts, Position? stored, CancellationToken cancellation)
    {
        Survey survey = await Survey.TakeAsync(parts.Database, parts.Settings, cancellation);
        if (stored?.Tables is not null || !parts.Settings.HiddenColumns.Any())
            return survey;
        ConfigReview review = await ConfigReview.ReadAsync(parts.Settings, survey, parts.Catalog, cancellation);
        return review.FindMisspelled().FirstOrDefault() is { } problem ? throw new ConfigException(problem.Key, problem.Message) : survey;
    }

    private static async Task PublishAsync(TaskParts parts, Survey survey, bool isContinued, CancellationToken cancellation)
    {
        if (isContinued)
            parts.Watch.Publisher.Require(survey);
        await parts.Watch.Publisher.CheckAsync(survey, cancellation);
        await parts.Watch.PublishAsync(survey, mayCreate: true, cancellation);
    }

    // Describing the tables also logs the columns that are left out, before any record is written.
    private static async Task WarnAsync(TaskParts parts, CancellationToken cancellation)
    {
        ConfigReview review = await ConfigReview.ReadAsync(parts.Settings, parts.Watch.Survey, parts.Catalog, cancellation);
        foreach (ConfigProblem warning in review.FindWarnings())
            parts.Context.Logger.Caution(warning.Key, warning.Message);
    }

    // Only a new slot has no older changes, which would overwrite the rows. Otherwise the snapshot waits until they have been sent.
    private static async Task<SnapshotReader?> BeginSnapshotAsync(
        TaskParts parts,
        Position origin,
        string? exported,
        CancellationToken cancellation
    )
    {
        if (exported is not null)
            return await SnapshotReader.BeginAsync(parts, origin, exported, cancellation);
        if (await SnapshotReader.ResumeAsync(parts, origin, cancellation) is { } resumed)
            return resumed;
        parts.Watch.States.State = parts.Watch.States.State with { IsSnapshotPending = true };
        return null;
    }
}
