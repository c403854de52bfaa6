using Moldau.Broker.Backups.Points;
using Moldau.Broker.Controllers;
using Moldau.Broker.Partitions;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Writes the rounds of a node: the metadata if they have changed, the new records of the partitions that it leads, and last the object
/// that makes them part of the backup. Used by one loop, except for <see cref="HoldRest"/>.
/// </summary>
internal sealed class RoundWriter(BackupServices services, MetadataSaver metadata, PartitionTable hosted, int nodeId, Uuid run)
{
    // The descriptions of a run are gathered in one round when they are spread over more.
    private const int RoundsMax = 16;

    // Each holds files open.
    private const int FinalsMax = 4096;

    private readonly Lock gate = new();
    private readonly Dictionary<HostedPartition, LogSaver> savers = [];
    private readonly List<FinalSave> finals = [];
    private readonly List<SaveResult> finished = [];
    private readonly List<Task> leftBehind = [];
    private readonly TaskCompletionSource hurried = new();
    private volatile BackupState state = BackupState.Empty;
    private long lastTimeMs,
        rounds;

    /// <summary>Gets the security features of the node.</summary>
    public required Protections Protections { get; init; }

    /// <summary>Gets what confirms that this node still leads.</summary>
    public required LeadershipCheck Leadership { get; init; }

    /// <summary>Gets what notes the rounds on the disk.</summary>
    public required RoundNote Note { get; init; }

    /// <summary>Gets the partitions that this node leads and saves.</summary>
    public IEnumerable<HostedPartition> Led => hosted.All.Where(partition => CutOf(partition, 0) is not null);

    /// <summary>Gets the run of the node.</summary>
    public Uuid Run => run;

    /// <summary>Gets the number of rounds that have begun.</summary>
    public long Rounds => Volatile.Read(ref rounds);

    /// <summary>Gets the state in the store, as it was read or written last.</summary>
    public BackupState State => state;

    /// <summary>Reads what is new in the store.</summary>
    public async Task RefreshAsync(CancellationToken cancellation) => state = await services.RefreshAsync(state, cancellation);

    /// <summary>Writes a round.</summary>
    /// <param name="published">Returns the current metadata.</param>
    /// <param name="patience">How long the round waits for partitions. The work of the others goes on, for a later round.</param>
    /// <param name="isLast">Whether the node is stopping.</param>
    /// <param name="point">The cuts of a restore point, which learns the result; null if the round makes its own.</param>
    /// <param name="cancellation">Ends the round and the work of the partitions.</param>
    public async Task WriteAsync(
        Func<MetadataImage> published,
        TimeSpan patience,
        bool isLast,
        PointCuts? point,
        CancellationToken cancellation
    )
    {
        // A round that has begun since the cuts may have saved more.
        PointCuts? given = point?.RoundsBefore == Rounds ? point : null;
        Interlocked.Increment(ref rounds);
        var header = new RoundHeader(nodeId, run, lastTimeMs = Math.Max(given?.TimeMs ?? services.NowMs, lastTimeMs + 1))
        {
            Traits = new WriterTraits(services.Options.IntervalMs, Protections, isLast),
        };
        ReleaseExpiredFinals(services.NowMs);
        bool isConfirmed = await Leadership.CatchUpAsync(cancellation, patience / 2);
        MetadataImage image = published();
        List<(LogSaver Saver, LogCut Cut)> cuts = Cut(image, header.TimeMs, isConfirmed, given);
        await services.Claim.EnsureAsync(cancellation);
        await RefreshAsync(cancellation);
        state = await metadata.SaveAsync(state, image, header, cancellation);
        metadata.Settle(state, image);
        var bundles = new BundleWriter(services, header.TimeMs);
        Task saving = Task.WhenAll([.. BeginFinals(bundles, cancellation), .. Begin(cuts, bundles, cancellation)]);
        await (isLast ? saving : Task.WhenAny(saving, hurried.Task)).EndsWithinAsync(patience, services.Scheduler);
        await bundles.CloseAsync(cancellation);
        SaveResult[] ended;
        lock (gate)
            ended = [.. finished];
        var round = new BackupRound(Completed(header), [.. Changes(cuts, ended, header).Values]);
        await Note.NoteAsync(header, state);
        services.RequireRecent("a round", header.TimeMs);
        await services.PutAsync(header.Key, BackupCodec.Encode(round), cancellation);
        state = state.With(round);
        lock (gate)
            finished.RemoveRange(0, ended.Length);
        point?.Saved(state, header);
    }

    /// <summary>Returns the partitions of the last round that have unsaved records, and that no other broker leads.</summary>
    public List<TopicPartition> FindUnsaved()
    {
        lock (gate)
            return
            [
                .. from partition in savers.Keys
                where !partition.IsGone && (partition.Leadership.Leader < 0 || partition.Leadership.Leader == nodeId)
                where (StoredOf(partition)?.EndOffset ?? 0) < partition.HighWatermark
                select partition.Name,
            ];
    }

    /// <summary>Lets a round in progress publish what is ready, so that the last one has its time. Thread-safe.</summary>
    public void Hurry() => hurried.TrySetResult();

    /// <summary>Returns the cut of a partition at this moment; null unless this node leads and saves it. Thread-safe.</summary>
    public LogCut? CutOf(HostedPartition partition, long timeMs) =>
        // In this order: the high watermark has all that the predecessor has committed only after the start of the epoch.
        partition.Leadership
            is var (leader, epoch)
        && leader == nodeId
        && SavedTopic.HasSavedRecords(partition.Name.Topic)
        && partition.HasCommittedEpochStart is var isKnown
            ? new LogCut(epoch.Value, partition.HighWatermark, isKnown ? timeMs : null)
            : null;

    /// <summary>Returns the description of a partition that this node leads without any of its saved records; otherwise null.</summary>
    public SavedLog? FindHeld(HostedPartition partition) =>
        CutOf(partition, 0) is not null && StoredOf(partition) is { } stored && services.IsHeld(stored, partition.Log) ? stored : null;

    /// <summary>Holds the unsaved records of a partition whose topic is deleted, for the next round. Blocking.</summary>
    public void HoldRest(HostedPartition partition)
    {
        if (CutOf(partition, services.NowMs) is not { } cut || FindHeld(partition) is not null)
            return;
        LogSaver? saver;
        lock (gate)
            saver = finals.Count < FinalsMax ? savers.GetValueOrDefault(partition) ?? new LogSaver(partition, services) : null;
        try
        {
            if (state.Metadata is null)
                throw new IOException("the backup has not been read yet");
            FinalSave rest = saver?.HoldRest(cut, StoredOf(partition)) ?? throw new IOException("the node is not ready for it");
            lock (gate)
                finals.Add(rest);
        }
        catch (IOException failure)
        {
            services.Failed($"Saving the last records of the deleted {partition.Name}", failure);
        }
    }

    /// <summary>Waits for the work of all partitions, which has been cancelled.</summary>
    public async Task StopAsync()
    {
        await Task.WhenAll([.. leftBehind, .. savers.Values.Select(static saver => saver.Work)]);
        lock (gate)
            finals.ForEach(static rest => rest.Step.Dispose());
    }

    // The rounds of an earlier run are collected, so their time of the points is carried on, unless it is that of a wrong clock.
    private RoundHeader Completed(RoundHeader header) =>
        header with
        {
            MetadataOffset = state.Metadata!.Offset,
            PointsUpToMs = Math.Max(services.PointsUpToMs, state.PointsUpToMs <= services.NowMs ? state.PointsUpToMs : 0),
        };

    private SavedLog? StoredOf(HostedPartition partition) =>
        state.Find(partition.TopicId, partition.Name.Partition) is { } found ? found.Log with { SavedAtMs = state.SavedAtMs(found) } : null;

    // The offsets of groups first: a consumer had better read records again than skip some.
    private List<(LogSaver, LogCut)> Cut(MetadataImage image, long timeMs, bool isConfirmed, PointCuts? given)
    {
        List<(LogSaver Saver, LogCut Cut)> cuts = [];
        lock (gate)
        {
            foreach (HostedPartition partition in hosted.All.OrderBy(static each => !TopicNames.IsInternal(each.Name.Topic)))
            {
                if (image.Topics.Find(partition.TopicId) is null || CutOf(partition, timeMs) is not { } cut)
                    continue;
                if (given?.Find(partition) is { } earlier && earlier.Epoch == cut.Epoch)
                    cut = earlier with { TimeMs = timeMs };
                // The backup of such a partition would be lost with another cluster's store, so it has no time at which it is complete.
                if (services.NeedsOrigin(partition))
                    cut = cut with { TimeMs = null };
                // The records are worth saving, but a successor may have more.
                if (!isConfirmed || !Leadership.IsCurrent(partition.Name, (LeaderEpoch)cut.Epoch))
                    cut = cut with { TimeMs = null };
                cuts.Add((savers.GetValueOrDefault(partition) ?? (savers[partition] = new LogSaver(partition, services)), cut));
            }

            leftBehind.RemoveAll(static work => work.IsCompleted);
            foreach (LogSaver former in savers.Values.Except(cuts.Select(static each => each.Saver)).ToArray())
            {
                savers.Remove(former.Hosted);
                leftBehind.Add(former.Work);
            }
        }

        return cuts;
    }

    private List<Task> Begin(List<(LogSaver Saver, LogCut Cut)> cuts, BundleWriter bundles, CancellationToken cancellation)
    {
        HashSet<BundleName> sparse = BundlesToLeave([.. cuts.Select(each => StoredOf(each.Saver.Hosted)).OfType<SavedLog>()]);
        List<Task> begun = [];
        foreach ((LogSaver saver, LogCut cut) in cuts)
        {
            SavedLog? stored = StoredOf(saver.Hosted);
            // A later leader has written already, or reads of the log would hang and keep their slots.
            if (!saver.Work.IsCompleted || stored?.Version.LeaderEpoch > cut.Epoch || saver.Hosted.Log.IsBlocked)
                continue;
            saver.Work = Start(
                $"Saving {saver.Hosted.Name}",
                () => saver.SaveAsync(cut, stored, bundles, sparse, cancellation),
                cancellation
            );
            begun.Add(saver.Work);
        }

        return begun;
    }

    // Those that are mostly unused, are lost, or may have records of a deleted topic or erased values of any partition. Waiting for the
    // delay bounds what frequent deletions cost.
    private HashSet<BundleName> BundlesToLeave(SavedLog[] logs)
    {
        long erasedMs = state.Logs.Values.Select(static each => each.Log.Erasure.TimeMs).DefaultIfEmpty().Max(),
            beforeMs = Math.Min(Math.Max(state.Metadata?.PurgedBeforeMs ?? 0, erasedMs), services.NowMs - services.Options.DeleteDelayMs);
        return
        [
            .. BackupGarbage.SparseBundles(logs, BundleWriter.BundleBytes),
            .. services.Lost.Bundles,
            .. logs.SelectMany(static log => log.Tail, static (_, piece) => piece.Bundle).Where(bundle => bundle.TimeMs < beforeMs),
        ];
    }

    // No round may publish them any more, and their open files keep the space of the deleted topic while the store is down.
    private void ReleaseExpiredFinals(long nowMs)
    {
        List<FinalSave> expired;
        lock (gate)
        {
            expired = finals.FindAll(rest => nowMs - rest.HeldAtMs >= services.Options.RoundMsMax);
            finals.RemoveAll(expired.ToHashSet().Contains);
        }

        expired.ForEach(static rest => rest.Step.Dispose());
        foreach (string topic in expired.Select(static rest => rest.Step.Name.Topic).Distinct())
            services.Logger.BackupGaveUpDeleted(topic, services.Options.RoundMsMax);
    }

    private Task[] BeginFinals(BundleWriter bundles, CancellationToken cancellation)
    {
        FinalSave[] held;
        lock (gate)
        {
            held = [.. finals];
            finals.Clear();
        }

        Task[] begun =
        [
            .. held.Select(rest => Start($"Saving the last records of the deleted {rest.Step.Name}", () => SaveAsync(rest), cancellation)),
        ];
        leftBehind.AddRange(begun);
        return begun;

        async Task SaveAsync(FinalSave rest)
        {
            SaveResult result = await rest.Step.RunAsync(rest.Last, bundles, rest.Directory, cancellation)
                ?? throw new BackupException("they could not be read in time");
            lock (gate)
                finished.Add(result);
        }
    }

    private Task Start(string what, Func<Task> work, CancellationToken cancellation) =>
        services.Scheduler.Start("backup of a partition", () => services.TryAsync(what, work, cancellation));

    // Each description of this run that is current and not repeated here counts as confirmed by this round.
    private SortedDictionary<(Uuid, int), SavedLog> Changes(List<(LogSaver Saver, LogCut Cut)> cuts, SaveResult[] ended, RoundHeader header)
    {
        PublishedLog[] own = [.. state.Logs.Values.Where(each => each.Round.Run == run && each.Log.Status == SavedLogStatus.Current)];
        bool isSpread = own.DistinctBy(static each => each.Round).Count() > RoundsMax;
        SortedDictionary<(Uuid, int), SavedLog> changes = [];
        foreach (PublishedLog each in own)
            changes[each.Log.Key] = state.Detach(each);
        foreach ((LogSaver saver, _) in cuts)
        {
            SavedLog? stored = StoredOf(saver.Hosted);
            if (saver.ResultAfter(stored)?.Log is not { } log)
                continue;
            bool isCurrent = log.SavedAtMs == header.TimeMs;
            if (isCurrent && log.Version == stored?.Version && !isSpread && changes.Remove(log.Key))
                continue;
            if (isCurrent || log.Version != stored?.Version || log.SavedAtMs > stored.SavedAtMs)
                changes[log.Key] = log with { Status = isCurrent ? SavedLogStatus.Current : SavedLogStatus.Behind };
        }

        foreach (SaveResult result in ended.Where(each => each.Bundles is not { IsWritten: false }))
        {
            if (header.TimeMs - result.Log.SavedAtMs < services.Options.RoundMsMax)
                changes[result.Log.Key] = result.Log;
        }

        return changes;
    }
}
