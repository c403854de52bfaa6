using Moldau.Broker.Backups;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

/// <summary>Finds out whether a cluster still writes its backup, before its store gets another owner.</summary>
/// <param name="store">The store.</param>
/// <param name="state">The newest state, as it was read.</param>
/// <param name="damaged">The keys of the objects that could not be read.</param>
/// <param name="scheduler">The scheduler.</param>
internal sealed class WriterWatch(IObjectStore store, BackupState state, IEnumerable<string> damaged, IScheduler scheduler)
{
    /// <summary>The default interval. The rounds of earlier releases do not tell theirs.</summary>
    public const int UsualIntervalMs = 100_000;

    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    private readonly BackupReader reader = new(store);

    /// <summary>Gets the message for a cluster that still writes.</summary>
    public required string Refusal { get; init; }

    /// <summary>
    /// Waits until each node that had not stopped has missed a round. A loss of a moment ago looks like a running cluster until then.
    /// </summary>
    /// <exception cref="BackupException">A node has written a round.</exception>
    public async Task WatchAsync(Action<RestoreProgress>? progress, CancellationToken cancellation)
    {
        long waitMs = await SilenceOwedMsAsync(cancellation),
            begunMs = scheduler.Time.MonotonicMs;
        for (long waitedMs = 0; waitedMs < waitMs; waitedMs = scheduler.Time.MonotonicMs - begunMs)
        {
            progress?.Invoke(new RestoreProgress(RestoreStep.Watching, waitedMs / 1000, (waitMs + 999) / 1000));
            await scheduler.Delay(Poll, cancellation);
            await RequireSilenceAsync(cancellation);
        }
    }

    /// <summary>Checks that the store has no round besides those that were read.</summary>
    /// <exception cref="BackupException">It has.</exception>
    public async Task RequireSilenceAsync(CancellationToken cancellation)
    {
        List<string> rounds = await reader.ListAsync(OwnObjects.BackupRounds, cancellation);
        if (rounds.Except(state.Rounds.Keys).Except(damaged).Any())
            throw new BackupException(Refusal);
    }

    // The next round begins within one interval, and is published within another. Both times are the store's: a running cluster would
    // look silent to a machine whose clock is ahead of its own.
    private async Task<long> SilenceOwedMsAsync(CancellationToken cancellation)
    {
        RoundHeader[] open =
        [
            .. state.LastRounds.Values.Where(static last => last.NodeId != RoundHeader.NoNode && last.Traits?.IsStopping != true),
        ];
        if (open.Length == 0)
            return 0;
        await store.PutAsync(OwnObjects.BackupClock, "clock\n"u8.ToArray(), cancellation);
        Dictionary<string, DateTimeOffset> times = (await reader.ListObjectsAsync(OwnObjects.BackupClock, cancellation))
            .Concat(await reader.ListObjectsAsync(OwnObjects.BackupRounds, cancellation))
            .ToDictionary(static each => each.Key, static each => each.Modified);
        await store.DeleteAsync([OwnObjects.BackupClock], cancellation);
        long AgeMs(RoundHeader last) =>
            times.TryGetValue(OwnObjects.BackupClock, out DateTimeOffset now) && times.TryGetValue(last.Key, out DateTimeOffset written)
                ? Math.Max(0, (long)(now - written).TotalMilliseconds)
                : 0;
        return open.Max(last => 2L * (last.Traits?.IntervalMs ?? UsualIntervalMs) - AgeMs(last));
    }
}
