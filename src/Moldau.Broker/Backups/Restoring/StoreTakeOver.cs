using System.Collections.Immutable;
using System.Text;
using Moldau.Broker.Controllers;
using Moldau.Broker.Tiering;
using Moldau.ObjectStores;
using Moldau.Protocol.Transport;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>Makes a restored cluster the owner of the store with its backup, unless the old cluster still writes there.</summary>
/// <param name="store">The store.</param>
/// <param name="state">The backup that is restored.</param>
/// <param name="damagedKeys">The rounds and metadata that could not be decoded.</param>
/// <param name="scheduler">The scheduler.</param>
internal sealed class StoreTakeOver(IObjectStore store, BackupState state, IReadOnlySet<string> damagedKeys, IScheduler scheduler)
{
    // The rounds of earlier releases do not tell their interval. This is the default.
    private const int UsualIntervalMs = 100_000;

    // The rounds that a take-over writes belong to no node.
    private const int NoNode = -1;

    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    private readonly BackupReader reader = new(store);

    private long NowMs => scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>
    /// Waits until each node that had not stopped has missed a round. A loss of a moment ago looks like a running cluster until then.
    /// </summary>
    /// <exception cref="BackupException">A node has written a round.</exception>
    public async Task WatchAsync(Action<RestoreProgress>? progress, CancellationToken cancellation)
    {
        long begunMs = scheduler.Time.MonotonicMs,
            waitMs = state.LastRounds.Values.Select(SilenceOwedMs).Append(0).Max();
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
        List<string> rounds = await reader.ListAsync(BackupKeys.Rounds, cancellation);
        if (rounds.Exists(key => !state.Rounds.ContainsKey(key) && !damagedKeys.Contains(key)))
        {
            throw new BackupException(
                $"the cluster {state.Metadata!.ClusterId} still writes to {store.Address}, so the object store was not taken over. Stop that cluster, or "
                    + "leave out --take-over for a drill. With --force it loses its backup and its tiered storage, and its newer records are not restored"
            );
        }
    }

    /// <summary>
    /// Keeps the new cluster from deleting what a salvage could not read, and lets it continue the backup: it saves the damaged partitions
    /// again, and finds no damaged round.
    /// </summary>
    public async Task PreserveAsync(IEnumerable<RestoreDamage> damage, CancellationToken cancellation)
    {
        // The descriptions as they were restored. Without a damaged round, the later ones of its run would confirm outdated descriptions.
        var header = new RoundHeader(NoNode, RandomIds.Next(scheduler), state.LastRounds.Values.Max(static round => round.TimeMs) + 1);
        IEnumerable<SavedLog> logs = state.Logs.Values.Select(each =>
            each.Log with
            {
                Status = SavedLogStatus.Behind,
                SavedAtMs = state.SavedAtMs(each),
            }
        );
        byte[] descriptions = BackupCodec.Encode(new BackupRound(header, [.. logs]));
        await store.PutAsync(SalvageKeyOf(header.Key), descriptions, cancellation);
        ImmutableArray<string> partitions = [.. damage.Select(static each => each.Partition.ToString()).Distinct()];
        await store.PutAsync($"{BackupKeys.SalvagedLogs}{NowMs}", BackupCodec.EncodeGarbage(partitions), cancellation);
        string[] rounds = [.. damagedKeys.Where(static key => key.StartsWith(BackupKeys.Rounds, StringComparison.Ordinal))];
        if (rounds.Length == 0)
            return;
        await store.PutAsync(header.Key, descriptions, cancellation);
        foreach (string key in rounds)
        {
            if (await reader.GetAsync(key, cancellation) is { } content)
                await store.PutAsync(SalvageKeyOf(key), content, cancellation);
        }

        await store.DeleteAsync(rounds, cancellation);
    }

    /// <summary>
    /// Writes the metadata that stop the backup of the old cluster, and the marker that stops its tier. The new one continues both.
    /// </summary>
    /// <param name="clusterId">The id of the new cluster.</param>
    /// <param name="offset">The offset at which its metadata log begins.</param>
    /// <param name="cancellation">Ends the writes.</param>
    public async Task CompleteAsync(string clusterId, long offset, CancellationToken cancellation)
    {
        SavedMetadata next = state.Metadata! with { ClusterId = clusterId, Offset = offset - 1 };
        await store.PutAsync(BackupKeys.Metadata(next.Offset, NowMs, nodeId: 0), BackupCodec.Encode(next), cancellation);
        await store.PutAsync(StoreClaim.Key, Encoding.UTF8.GetBytes(clusterId + "\n"), cancellation);
    }

    private static string SalvageKeyOf(string key) => BackupKeys.Salvage + key[BackupKeys.State.Length..];

    // The next round begins within one interval, and is published within another. The clock of its node may be ahead of this one.
    private long SilenceOwedMs(RoundHeader last) =>
        last.NodeId == NoNode || last.Traits?.IsStopping == true
            ? 0
            : 2L * (last.Traits?.IntervalMs ?? UsualIntervalMs) - Math.Max(0, NowMs - last.TimeMs);
}
