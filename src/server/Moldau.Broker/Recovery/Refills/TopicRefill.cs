using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Partitions;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Replication.Opening;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Recovery.Refills;

/// <summary>
/// Fills the logs of a restored topic, and those that have lost saved records, on the leaders; the followers copy them from there.
/// A new log gets the id of its topic when it is complete and durable. Thread-safe.
/// </summary>
internal sealed class TopicRefill(BackupServices services, OwedMarkers markers, Func<BackupState> known)
{
    // The log has the others.
    private const int ReportedGapsMax = 5;

    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(5),
        CoordinatorRetry = TimeSpan.FromSeconds(1),
        FlushPoll = TimeSpan.FromMilliseconds(20);

    private readonly ConditionalWeakTable<PartitionLog, Refill> begun = [];
    private readonly Tiering.Slots slots = new(static () => 8);
    private volatile bool isStopped;

    /// <summary>Gets what adds records to the partitions of a topic; null for none.</summary>
    public Func<string, ILogSupplement?>? SupplementOf { get; init; }

    /// <inheritdoc cref="IReplicaBackup.StageOf"/>
    public RefillStage StageOf(PartitionLog log) =>
        !begun.TryGetValue(log, out Refill? refill) ? RefillStage.None
        : refill.Progress.State == RefillState.Done ? RefillStage.Done
        : RefillStage.Running;

    /// <inheritdoc cref="IReplicaBackup.Fill"/>
    public void Begin(PartitionLog log, PartitionChange partition, Func<bool> isWanted)
    {
        var refill = new Refill(this, services.Scheduler, log, partition, isWanted);
        begun.Add(log, refill);
        if (!isStopped)
            refill.Wake();
    }

    /// <summary>Returns the refills of a topic since the start of the node, as far as it still has their logs.</summary>
    public IEnumerable<PartitionRefill> ProgressOf(Uuid topicId) =>
        from each in begun
        where each.Value.Name.TopicId == topicId && each.Value.IsWanted()
        orderby each.Value.Name.Partition
        let progress = each.Value.Progress
        select new PartitionRefill(each.Value.Name.Partition, (sbyte)progress.State, progress.Problem);

    /// <summary>Ends the work. The next start begins it again.</summary>
    public Task StopAsync()
    {
        isStopped = true;
        return Task.WhenAll(begun.Select(static each => each.Value.StopAsync()));
    }

    private async Task<NextTurn> TurnAsync(Refill refill, CancellationToken stopped)
    {
        try
        {
            if (refill.IsWanted())
                await FillAsync(refill, stopped);
            return NextTurn.WhenWoken;
        }
        catch (Exception failure) when (BackupServices.IsFailure(failure))
        {
            Report(refill, failure);
            return NextTurn.After(Retry);
        }
    }

    private void Report(Refill refill, Exception failure)
    {
        services.Failed($"Restoring {refill.Name}", failure);
        refill.Progress = refill.Progress with { Problem = failure.Message };
    }

    private async Task FillAsync(Refill refill, CancellationToken cancellation)
    {
        (PartitionLog log, RemotePartition name) = (refill.Log, refill.Name);
        ConcurrentQueue<string> gaps = new();
        // Waiting does not bring back a damaged object: the partition gets what can be read.
        void Lacks(string gap)
        {
            services.Logger.TopicRestoreDamaged(name, gap);
            services.FoundDamage(gap, $"{name} is restored without these records");
            gaps.Enqueue(gap);
        }

        SavedLogWriter? filler = null;
        await slots.RunAsync(async () => filler = await DownloadAsync(refill, Lacks, cancellation), cancellation);
        if (filler is null)
        {
            // The replica is judged again.
            begun.Remove(log);
            return;
        }

        await filler.FinishAsync(services.NowMs, await FindOwedAsync(refill, filler, cancellation));
        await FlushAsync(log, refill.IsWanted, cancellation);
        await services.Scheduler.RunBlockingOn(log.Directory.Path, () =>
        {
            if (log.PersistLogStart() is not ErrorCode.None and var error)
                throw new IOException($"the start of the log could not be saved: {error.KafkaName()}");
            log.AssignTopicId(name.TopicId);
            log.PrepareFirstAppend();
        });
        services.Logger.TopicRestored(name, log.LogStartOffset, filler.EndOffset);
        refill.Progress = new(RefillState.Done, gaps.IsEmpty ? null : string.Join(' ', gaps.Take(ReportedGapsMax)));
    }

    private async Task<SavedLogWriter?> DownloadAsync(Refill refill, Action<string> lacks, CancellationToken cancellation)
    {
        LogSource? source = refill.ContinuedEpoch is null
            ? await PlanAsync(refill.Name, refill.Log.Config.IsTiered, lacks, cancellation)
            : await PlanEndAsync(refill, lacks, cancellation);
        if (source is null)
            return null;
        // The markers of open transactions get the epoch in which the partition returns.
        source = source with
        {
            Log = source.Log with { Version = new LogVersion(refill.Change.After!.LeaderEpoch - RestoredTopicId.EpochJump, 0) },
        };
        var filler = new SavedLogWriter(source, [refill.Log], services.Scheduler)
        {
            Damaged = damage => lacks((damage with { Partition = refill.Name }).ToString()),
            Supplement = SupplementOf?.Invoke(refill.Name.Topic),
            ResumeOffset = refill.ContinuedEpoch is null ? 0 : refill.Log.LogEndOffset,
        };
        await filler.DownloadAsync(services.Reader, services.Objects, cancellation);
        await services.Claim.ConfirmAsync(cancellation);
        return filler;
    }

    // Returns the producers whose transactions stay open. No coordinator knows the name of a copy.
    private async Task<IReadOnlySet<ProducerId>?> FindOwedAsync(Refill refill, SavedLogWriter filler, CancellationToken cancellation)
    {
        ProducerInfo[] open = filler.Saved.Partition == refill.Name ? await filler.OpenProducersAsync() : [];
        // The markers of copied transactions come from the source, at offsets that an abort would take.
        if (refill.Log.Config.WriteMode != WriteMode.Clients)
            return open.Select(static each => each.ProducerId).ToHashSet();
        for (; open.Length > 0; await services.Scheduler.Delay(CoordinatorRetry, cancellation))
        {
            if (!refill.IsWanted())
                throw new IOException($"{refill.Log.FolderPath} is closed");
            if (!markers.CanAsk(refill.Change))
                continue;
            try
            {
                IReadOnlySet<ProducerId> owed = await markers.FindAsync(filler.Saved, open);
                if (owed.Count < open.Length)
                    services.Logger.RefillAborted(refill.Name, open.Length - owed.Count);
                return owed;
            }
            catch (BackupException failure)
            {
                Report(refill, failure);
            }
        }

        return null;
    }

    // A topic that is made from a restore point has another id than the segments, so that none of them can stay in the store.
    private async Task<LogSource> PlanAsync(RemotePartition name, bool isTiered, Action<string> lacks, CancellationToken cancellation)
    {
        // Before the state: the copy is deleted when the state describes the partition.
        (RestorePoint? copy, string? damage) = await ReadCopyAsync(name.TopicId, cancellation);
        BackupState state = await services.Reader.RefreshAsync(known(), cancellation);
        bool isCopied = copy is not null && state.Find(name.TopicId, name.Partition) is null;
        RemotePartition saved = isCopied ? new(copy!.Metadata.Topics[0].Id, copy.Metadata.Topics[0].Name, name.Partition) : name;
        state = isCopied ? copy!.ToState() : state;
        SavedLog? described = state.Find(saved.TopicId, saved.Partition)?.Log;
        if (described is null && SavedTopic.HasSavedRecords(name.Topic))
            lacks($"{name} is empty, because {damage ?? "the backup has no description of it"}.");
        var planner = new LogPlanner(state, services.Reader, services.Objects, found => lacks((found with { Partition = name }).ToString()))
        {
            NowMs = services.NowMs,
            IsOfPoint = isCopied,
        };
        LogSource source = await planner.PlanAsync(saved, cancellation);
        // The planner excuses what retention may have deleted, which it must not for a restore point.
        if (isCopied && source.Log.StartOffset > described?.StartOffset)
            lacks(new RestoreDamage(name, "its oldest segments are missing", described!.StartOffset, source.Log.StartOffset).ToString());
        return isCopied || !isTiered ? source.Downloaded() : source;
    }

    // Returns null if the backup or the log has gone on with another leader since the verdict.
    private async Task<LogSource?> PlanEndAsync(Refill refill, Action<string> lacks, CancellationToken cancellation)
    {
        BackupState state = await services.Reader.RefreshAsync(known(), cancellation);
        var planner = new LogPlanner(state, services.Reader, services.Objects, found => lacks($"{found}")) { NowMs = services.NowMs };
        (SavedLog saved, ImmutableArray<SavedSegment> catalog) = await planner.ReadAsync(refill.Name, cancellation);
        int latest = refill.Log.LatestEpoch.Value;
        // An earlier attempt may have written markers. The start stays that of the description, also if the catalog lacks segments.
        return
            saved.EndOffset > 0
            && saved.Version.LeaderEpoch == refill.ContinuedEpoch
            && (latest == refill.ContinuedEpoch || latest == refill.Change.After!.LeaderEpoch)
            ? LogSource.Of(saved, catalog, downloads: true).Downloaded() with
            {
                Log = saved,
            }
            : null;
    }

    private async Task<(RestorePoint? Copy, string? Damage)> ReadCopyAsync(Uuid topicId, CancellationToken cancellation)
    {
        try
        {
            return (await services.Reader.TryReadPointAsync(BackupKeys.Copy(topicId), cancellation), null);
        }
        catch (BackupException failure)
        {
            return (null, failure.Message);
        }
    }

    // The listener of flushes knows only the partitions that are served.
    private async Task FlushAsync(PartitionLog log, Func<bool> isWanted, CancellationToken cancellation)
    {
        for (log.RequestFlush(); log.FlushedOffset < log.LogEndOffset; await services.Scheduler.Delay(FlushPoll, cancellation))
        {
            if (!isWanted() || log.Directory.IsOffline)
                throw new IOException($"{log.FolderPath} is closed");
        }
    }

    private sealed class Refill(TopicRefill owner, IScheduler scheduler, PartitionLog log, PartitionChange change, Func<bool> isWanted)
        : BackgroundLoop(scheduler, "restore of a partition")
    {
        public PartitionLog Log => log;

        public PartitionChange Change => change;

        public Func<bool> IsWanted => isWanted;

        /// <summary>Gets the leader epoch in which the log has lost its end; null for a new log.</summary>
        public int? ContinuedEpoch { get; } = log.TopicId == Uuid.Zero ? null : log.LatestEpoch.Value;

        public RemotePartition Name => new(change.TopicId, change.Topic, change.Partition);

        public RefillProgress Progress
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        } = new(RefillState.Running);

        protected override Task<NextTurn> TurnAsync(CancellationToken stopped) => owner.TurnAsync(this, stopped);
    }
}
