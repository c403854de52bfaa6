using System.Collections.Frozen;
using System.Collections.Immutable;
using Moldau.Broker.Backups.Verifying;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering;
using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Storage.Tiers;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>Represents a description of a log that a leader has made, or found in the store.</summary>
/// <param name="Log">The description.</param>
/// <param name="Catalog">Its segments.</param>
/// <param name="Origin">The version in the store that it continues; null if there was none.</param>
/// <param name="Bundles">The bundles of its new pieces; null if it has none.</param>
internal sealed record SaveResult(SavedLog Log, ImmutableArray<SavedSegment> Catalog, LogVersion? Origin, BundleWriter? Bundles)
{
    /// <summary>Gets the whole catalog that the description needs, if this leader has written it; otherwise null.</summary>
    public WholeCatalog? Whole { get; init; }

    /// <summary>Gets whether the catalog of the description is a change of another, which earlier releases cannot read.</summary>
    public bool HasChangedCatalog { get; init; }
}

/// <summary>Represents what a round has seen of a partition that the node leads.</summary>
/// <param name="Epoch">The leader epoch.</param>
/// <param name="HighWatermark">The high watermark.</param>
/// <param name="TimeMs">The time of the round; null if the leader does not know yet what its predecessor has committed.</param>
internal readonly record struct LogCut(int Epoch, long HighWatermark, long? TimeMs)
{
    /// <summary>
    /// Gets the start and the leader epochs of the log at the cut of a restore point; null for other cuts. Records that are deleted a
    /// moment later may be those with which a job resumes.
    /// </summary>
    public (long Offset, IReadOnlyList<EpochStart> Epochs)? Start { get; init; }
}

/// <summary>
/// Saves the committed records of one partition while this node leads it. Its work may outlast a round; each round publishes its latest
/// result. Nothing that it writes takes effect before that.
/// </summary>
internal sealed class LogSaver(HostedPartition hosted, BackupServices services)
{
    // The last description of a deleted topic replaces those that unfinished work still makes.
    private const int FinalSequenceStep = 1000;

    private readonly RemotePartition name = new(hosted.TopicId, hosted.Name.Topic, hosted.Name.Partition);
    private volatile SaveResult? result;
    private bool isHoldLogged;

    // A round may end before all partitions are saved. Those that have waited longest go first, each with all its steps.
    private long turn = services.NextTurn();

    public HostedPartition Hosted => hosted;

    /// <summary>Gets or sets the work that was begun last.</summary>
    public Task Work { get; set; } = Task.CompletedTask;

    private PartitionLog Log => hosted.Log;

    /// <summary>Returns the latest result if it may follow the description in the store, or is that one; otherwise null.</summary>
    public SaveResult? ResultAfter(SavedLog? stored)
    {
        if (result is not { } latest || latest.Bundles is { IsWritten: false } || stored?.Version.IsAfter(latest.Log.Version) == true)
            return null;
        // Another description of that version has arrived late.
        if (stored?.Version == latest.Log.Version && (stored.EndOffset, stored.Catalog) != (latest.Log.EndOffset, latest.Log.Catalog))
            return null;
        // The collector spares what the store's description has, segments of later versions, and young bundles.
        bool continues = stored?.Version == latest.Origin || stored?.Version.LeaderEpoch == latest.Log.Version.LeaderEpoch;
        long nowMs = services.NowMs;
        bool IsSpared(TailPiece piece) =>
            nowMs - piece.Bundle.TimeMs < services.Options.RoundMsMax || stored?.Tail.Any(known => known.Bundle == piece.Bundle) == true;
        return continues && latest.Log.Tail.All(IsSpared) ? latest : null;
    }

    /// <summary>Saves the records up to a cut.</summary>
    /// <param name="cut">The cut.</param>
    /// <param name="stored">The description in the store.</param>
    /// <param name="bundles">The bundles of the round.</param>
    /// <param name="sparse">The bundles whose pieces are written again.</param>
    /// <param name="cancellation">Ends the work.</param>
    public async Task SaveAsync(
        LogCut cut,
        SavedLog? stored,
        BundleWriter bundles,
        IReadOnlySet<BundleName> sparse,
        CancellationToken cancellation
    )
    {
        SaveResult? last = ResultAfter(stored) ?? Known(stored);
        if (last is null && stored is not null)
        {
            if (!await InTurnAsync(async () => last = await AdoptAsync(stored, cancellation), bundles, cancellation))
                return;
        }

        await ContinueAsync(last, stored?.Version, cut, bundles, sparse, cancellation);
    }

    /// <summary>
    /// Holds the unsaved records of a partition whose topic is deleted, before its log is closed. Returns the work that saves them; null if
    /// that is not possible. Blocking.
    /// </summary>
    /// <exception cref="IOException">The log cannot be read.</exception>
    public FinalSave? HoldRest(LogCut cut, SavedLog? stored)
    {
        SaveResult? last = ResultAfter(stored) ?? Known(stored);
        if ((last is null && stored is not null) || Describe(null) is not { } log)
            return null;
        LogVersion next = LogVersion.After(last?.Log.Version, cut.Epoch);
        SavePlan plan = SavePlan.Continue(last?.Log, last?.Catalog ?? [], log);
        var step = new SaveStep(name, log, plan, cut, next with { Sequence = next.Sequence + FinalSequenceStep }, services)
        {
            IsFinal = true,
            Erasure = last?.Log.Erasure ?? default,
        };
        step.Open(Log, FrozenSet<BundleName>.Empty);
        return new FinalSave(step, last, Log.Directory.Path, services.NowMs);
    }

    private async Task ContinueAsync(
        SaveResult? last,
        LogVersion? origin,
        LogCut cut,
        BundleWriter bundles,
        IReadOnlySet<BundleName> sparse,
        CancellationToken cancellation
    )
    {
        LostObjects lost = services.Lost;
        if (last is not null && lost.NeedsCatalog(last.Log.Key, last.Whole?.Key ?? last.Log.Catalog))
            last = last with { Log = last.Log with { Catalog = null }, Whole = null };
        bool isAnew = last is not null && MustBeginAnew(last, lost),
            hasBacklog = false;
        while (Describe(hasBacklog ? null : cut.Start) is { } log && !IsHeld(last))
        {
            (SavePlan plan, Erasure erasure) = Plan(last, log, isAnew, bundles.TimeMs);
            var step = new SaveStep(name, log, plan, cut, LogVersion.After(last?.Log.Version, cut.Epoch), services)
            {
                IsBacklog = hasBacklog,
                Turn = turn,
                Erasure = erasure,
            };
            foreach (SavedSegment each in lost.OwnAmong(hasBacklog ? [] : plan.Segments))
                await services.Uploads.RunAsync(() => TryReplaceAsync(step, each, cancellation), cancellation);
            Task OpenAsync() => services.Scheduler.RunBlockingOn(Log.Directory.Path, () => step.Open(Log, sparse));
            if (!step.IsIdle(sparse) && !await InTurnAsync(OpenAsync, bundles, cancellation))
                return;
            SaveResult? next = await step.RunAsync(last, bundles, Log.Directory.Path, cancellation);
            isAnew = step.HasMissedCleaning;
            // Only a follower truncates, so that what was read within one epoch is the leader's.
            if (hosted.Leadership.Epoch.Value != cut.Epoch || (next is null && !isAnew))
                return;
            if (next is null)
                continue;
            // A restore rewrites the topics with the state of groups, so a difference is expected there.
            if (plan.HasDiverged && !Restoring.LogSource.IsRewritten(name.Topic))
                services.Logger.BackupDiverged(name, plan.From, last!.Log.EndOffset);
            result = last = next with { Origin = origin };
            (hasBacklog, turn) = (true, services.NextTurn());
            if (next.Log.EndOffset >= cut.HighWatermark || next.Bundles is not null)
                return;
        }
    }

    // The cleaner's offset is read before the records, which are therefore compacted at least that far.
    private (SavePlan, Erasure) Plan(SaveResult? last, LeaderLog log, bool isAnew, long roundMs)
    {
        long cleanedTo = new LocalPart(Log).CleanedTo;
        bool erases = Log.Config.HasCompactionDeadline;
        if (last is null)
            return (SavePlan.Anew(log), erases ? new Erasure(Math.Max(0, cleanedTo), 0) : default);
        if (erases && last.Log.Erasure.IsDue(cleanedTo, roundMs, services.Options.DeleteDelayMs))
            return (SavePlan.Anew(log), new Erasure(cleanedTo, roundMs));
        SavePlan plan = isAnew ? SavePlan.Anew(log) : SavePlan.Continue(last.Log, last.Catalog, log);
        // Another history has replaced other values.
        return (plan, last.Log.Erasure.AtMost(plan.HasDiverged ? 0 : cleanedTo));
    }

    // After a salvage the description would go on naming the objects that could not be read. A compacted log cannot replace one segment:
    // its tombstones may be gone while the segments before it still have their values.
    private bool MustBeginAnew(SaveResult last, LostObjects lost) =>
        (Log.Config.Compact && lost.OwnAmong(last.Catalog).Any()) || services.Inheritance.Find(last.Log) is { IsDamaged: true };

    // A failure must not keep the new records from being saved.
    private Task<bool> TryReplaceAsync(SaveStep step, SavedSegment lost, CancellationToken cancellation) =>
        services.TryAsync($"Replacing a segment of {name} in the backup", () => step.ReplaceAsync(lost, Log, cancellation), cancellation);

    // Returns false if the round has ended during the wait. The work would be in vain, and would keep the partition out of the next round.
    private async Task<bool> InTurnAsync(Func<Task> work, BundleWriter bundles, CancellationToken cancellation)
    {
        (bool hasOutlasted, bool isWanted) = (bundles.IsClosed, false);
        await services.Tails.RunAsync(
            turn,
            () => (isWanted = hasOutlasted || !bundles.IsClosed) ? work() : Task.CompletedTask,
            cancellation
        );
        return isWanted;
    }

    private async Task<SaveResult> AdoptAsync(SavedLog stored, CancellationToken cancellation)
    {
        try
        {
            (ImmutableArray<SavedSegment> catalog, string? baseKey) = await services.Reader.ReadCatalogWithBaseAsync(stored, cancellation);
            return new SaveResult(stored, catalog, stored.Version, null) { HasChangedCatalog = baseKey is not null };
        }
        catch (Exception damaged) when (BackupReader.IsUnreadable(damaged))
        {
            // The log is saved again from its start.
            services.Failed($"Continuing the backup of {name}", damaged);
            return new SaveResult(stored with { Catalog = null, Tail = [], SavedAtMs = 0 }, [], stored.Version, null);
        }
    }

    private bool IsHeld(SaveResult? last)
    {
        if (last is null || !services.IsHeld(last.Log, Log))
            return false;
        if (!isHoldLogged)
            services.Logger.BackupHeld(name, last.Log.StartOffset, last.Log.EndOffset - 1);
        return isHoldLogged = true;
    }

    private SaveResult? Known(SavedLog? stored) =>
        stored is null ? null
        : stored.Catalog is null ? new SaveResult(stored, [], stored.Version, null)
        : result is { } latest && latest.Log.Catalog == stored.Catalog
            ? new SaveResult(stored, latest.Catalog, stored.Version, null) { HasChangedCatalog = latest.HasChangedCatalog }
        : null;

    // Null while the tier of the partition is not known. The tier does not tell which segments it had at an earlier start.
    private LeaderLog? Describe((long Offset, IReadOnlyList<EpochStart> Epochs)? earlier)
    {
        (long start, IReadOnlyList<EpochStart> epochs) =
            earlier?.Offset < Log.LogStartOffset && !Log.Config.IsTiered ? earlier!.Value : (Log.LogStartOffset.Value, Log.Epochs);
        var log = new LeaderLog(start, Log.LogEndOffset, TierView.EpochsOf(epochs))
        {
            CompactedBytes = Log.Config.Compact ? Log.SizeInBytes : null,
        };
        if (!Log.Config.IsTiered)
            return log;
        if (services.TierOf(hosted) is not { } tier)
            return null;
        long end = Math.Max(start, tier.CopiedEnd(Log));
        bool IsNeeded(RemoteSegment each) =>
            each.State == RemoteSegmentState.CopyFinished
            && each.StartOffset < end
            && tier.Lineage.MatchingEnd(each) > Math.Max(start, each.StartOffset);
        return log with { Tier = [.. tier.Remote.Segments.Where(IsNeeded)], TierEnd = end };
    }
}

/// <summary>Represents the last records of a deleted topic's partition, which are held until a round saves them.</summary>
internal sealed record FinalSave(SaveStep Step, SaveResult? Last, string Directory, long HeldAtMs);
