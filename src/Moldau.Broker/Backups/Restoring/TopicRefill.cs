using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>
/// Fills the logs of a deleted topic that returns, on the leaders; the followers copy them from there. A log gets the id of its topic when
/// it is complete and durable, so that one without an id is begun again after a crash. Thread-safe.
/// </summary>
internal sealed class TopicRefill(BackupServices services, Func<BackupState> known) : ILogRefill
{
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(5),
        FlushPoll = TimeSpan.FromMilliseconds(20);

    private readonly HashSet<PartitionLog> running = [];
    private readonly Tiering.Slots slots = new(static () => 8);
    private readonly CancellationTokenSource stopping = new();
    private readonly WorkCounter work = new();

    /// <inheritdoc/>
    public bool IsFor(PartitionRegistration partition, int node) =>
        partition.LeaderEpoch >= LogSource.EpochJump
        && partition.Isr.Concat(partition.Elr).Concat(partition.LastKnownElr).Distinct().SequenceEqual([node]);

    /// <inheritdoc/>
    public bool IsRunning(PartitionLog log)
    {
        lock (running)
            return running.Contains(log);
    }

    /// <inheritdoc/>
    public void Begin(PartitionLog log, PartitionChange partition, Func<bool> isWanted)
    {
        lock (running)
            running.Add(log);
        work.Begin();
        _ = services.Scheduler.Start("restore of a partition", async () =>
        {
            try
            {
                while (isWanted() && !await TryAsync(log, partition, isWanted))
                    await services.Scheduler.Delay(Retry, stopping.Token);
            }
            finally
            {
                lock (running)
                    running.Remove(log);
                work.End();
            }
        });
    }

    /// <summary>Ends the work. The next start begins it again.</summary>
    public Task StopAsync()
    {
        stopping.Cancel();
        return work.IdleAsync();
    }

    private async Task<bool> TryAsync(PartitionLog log, PartitionChange change, Func<bool> isWanted)
    {
        var name = new RemotePartition(change.TopicId, change.Topic, change.Partition);
        try
        {
            await slots.RunAsync(() => FillAsync(log, name, change.After!.LeaderEpoch, isWanted, stopping.Token), stopping.Token);
            return true;
        }
        catch (Exception failure) when (BackupServices.IsFailure(failure))
        {
            services.Failed($"Restoring {name}", failure);
            return false;
        }
    }

    private async Task FillAsync(
        PartitionLog log,
        RemotePartition name,
        int leaderEpoch,
        Func<bool> isWanted,
        CancellationToken cancellation
    )
    {
        BackupState state = await services.Reader.RefreshAsync(known(), cancellation);
        // Waiting does not bring back a damaged object: the partition gets what can be read.
        void Damaged(RestoreDamage damage) => services.Logger.TopicRestoreDamaged(name, damage.ToString());
        var planner = new RestorePlanner(state, services.Reader, services.Objects, Damaged) { NowMs = services.NowMs };
        LogSource source = await planner.PlanAsync(name, cancellation);
        // The markers of open transactions get the epoch in which the partition returns.
        source = source with { Log = source.Log with { Version = new LogVersion(leaderEpoch - LogSource.EpochJump, 0) } };
        var filler = new LogFiller(
            log.Config.IsTiered ? source : LogSource.Of(source.Log, source.Downloads, downloads: true),
            [log],
            services.Scheduler
        )
        {
            Damaged = Damaged,
        };
        await filler.DownloadAsync(services.Reader, services.Objects, cancellation);
        await filler.FinishAsync(services.NowMs);
        await FlushAsync(log, isWanted, cancellation);
        await services.Scheduler.RunBlockingOn(log.Directory.Path, () =>
        {
            if (log.PersistLogStart() is not ErrorCode.None and var error)
                throw new IOException($"the start of the log could not be saved: {error.KafkaName()}");
            log.AssignTopicId(name.TopicId);
            log.PrepareFirstAppend();
        });
        services.Logger.TopicRestored(name, log.LogStartOffset, filler.EndOffset);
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
}
