using System.Runtime.CompilerServices;
using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Tiering;
using Moldau.Storage;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Recovery.Refills;

/// <summary>Compares logs that have come back with a volume with the backup, in the background. Asked by one thread at a time.</summary>
/// <param name="services">The services of the backup.</param>
/// <param name="known">Returns the state that this node has read last. It may lack the last round of the previous leader.</param>
/// <param name="work">Counts the work.</param>
/// <param name="stopping">Ends it.</param>
internal sealed class ReturnedLogCheck(BackupServices services, Func<BackupState> known, WorkCounter work, CancellationToken stopping)
{
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(5);

    private readonly ConditionalWeakTable<PartitionLog, Attempt> attempts = [];
    private readonly Slots slots = new(static () => 8);

    /// <summary>Returns whether the partition has gone on without the log of a new leader; null until that is known.</summary>
    public bool? IsOutdated(PartitionLog log, int leaderEpoch)
    {
        if (attempts.TryGetValue(log, out Attempt? last) && last.LeaderEpoch == leaderEpoch)
        {
            if (!last.Answer.Task.IsCompleted)
                return null;
            if (last.Answer.Task.Result is { } isOutdated)
                return isOutdated;
        }

        var next = new Attempt(leaderEpoch, new());
        attempts.AddOrUpdate(log, next);
        work.Begin();
        _ = services.Scheduler.Start("comparison with the backup", async () =>
        {
            try
            {
                next.Answer.SetResult(await TryAsync(log, leaderEpoch));
            }
            finally
            {
                work.End();
            }
        });
        return null;
    }

    // Returns null, after a pause, if the backup cannot be read.
    private async Task<bool?> TryAsync(PartitionLog log, int leaderEpoch)
    {
        var name = new RemotePartition(log.TopicId, log.Partition.Topic, log.Partition.Partition);
        SavedLog? saved = null;
        async Task ReadAsync()
        {
            saved = (await services.Reader.RefreshAsync(known(), stopping)).Find(name.TopicId, name.Partition)?.Log;
            await services.Claim.ConfirmAsync(stopping);
        }

        string what = $"Comparing {name}, which has come back with a volume, with the backup";
        if (await services.TryAsync(what, () => slots.RunAsync(ReadAsync, stopping), stopping))
            return saved is not null && !LogSource.IsRestoredSince(saved, leaderEpoch) && Judge(log, saved);
        await services.Scheduler.Delay(Retry, stopping);
        return null;
    }

    private bool Judge(PartitionLog log, SavedLog saved)
    {
        var own = new LeaderLog(log.LogStartOffset, log.LogEndOffset, TierView.EpochsOf(log.Epochs));
        if (!SavePlan.IsOutdated(saved, own))
            return false;
        services.Logger.ReturnedLogOutdated(saved.Partition);
        long start = Math.Max(saved.StartOffset, own.StartOffset),
            unsaved = Math.Max(start, SavePlan.CommonEnd(saved, own, start));
        if (unsaved < own.LogEndOffset)
            services.Logger.ReturnedRecordsUnsaved(saved.Partition, unsaved, own.LogEndOffset - 1, log.Directory.Path);
        return true;
    }

    private sealed record Attempt(int LeaderEpoch, TaskCompletionSource<bool?> Answer);
}
