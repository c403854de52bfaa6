using System.Collections.Concurrent;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Coordinators.Sharing;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Runtime;

namespace Moldau.Broker.Sharing;

/// <summary>
/// Represents the share partitions of the partitions that this node leads. Each is loaded by its first fetch. Thread-safe.
/// </summary>
internal sealed class SharePartitionTable(
    PartitionFinder partitions,
    Func<SharePartitionKey, IPartition, HostedSharePartition> create,
    IScheduler scheduler
) : IMetadataObserver
{
    private readonly ConcurrentDictionary<SharePartitionKey, HostedSharePartition> shares = new();
    private readonly ConcurrentDictionary<HostedSharePartition, bool> retiring = new();
    private volatile bool isStopped;

    /// <summary>Gets the share partitions that have not ended, with those that are being loaded.</summary>
    public IEnumerable<HostedSharePartition> All => shares.Values.Where(static share => !share.HasEnded);

    /// <summary>Returns the groups of <see cref="All"/>.</summary>
    public HashSet<string> ServedGroups() => [.. All.Select(static share => share.Key.GroupId)];

    /// <summary>Returns a share partition that has been fetched from; null if there is none.</summary>
    public HostedSharePartition? Find(SharePartitionKey key) =>
        shares.TryGetValue(key, out HostedSharePartition? share) && !share.HasEnded ? share : null;

    /// <summary>Returns a share partition for a fetch, and begins to load it if necessary.</summary>
    /// <returns>NONE, an error of <see cref="PartitionFinder"/>, NOT_LEADER_OR_FOLLOWER, or the error of the last load.</returns>
    public ErrorCode Open(SharePartitionKey key, out HostedSharePartition? share)
    {
        share = null;
        ErrorCode error = partitions.Find(key.TopicId, key.Partition, out IPartition? hosted);
        if (error == ErrorCode.None)
            error = isStopped || hosted!.Check(ReplicaUse.Lead).IsRefused ? ErrorCode.NotLeaderOrFollower : hosted.CheckLeader(-1);
        if (error != ErrorCode.None)
            return error;
        while (true)
        {
            if (shares.TryGetValue(key, out share))
            {
                if (!share.HasEnded)
                    return ErrorCode.None;
                share.End();
                bool isRemoved = shares.TryRemove(KeyValuePair.Create(key, share));
                error = share.LoadError;
                share = null;
                // One fetch learns of a failed load, and the next one repeats it. If only the coordinator was missing, none learns of it.
                if (isRemoved && error != ErrorCode.None)
                    return error;
            }

            HostedSharePartition added = create(key, hosted!);
            if (!shares.TryAdd(key, added))
                continue;
            share = added;
            _ = scheduler.Start($"load {key}", added.LoadAsync);
            return ErrorCode.None;
        }
    }

    /// <summary>
    /// Frees the records that a member has locked. Without other members on this node, the share partitions of the group end, unless
    /// records wait in them: a member that is restarted would get those at once.
    /// </summary>
    /// <param name="groupId">The group.</param>
    /// <param name="memberId">The member.</param>
    /// <param name="end">How its session has ended.</param>
    /// <param name="isUnused">Returns whether no member of the group is connected to this node.</param>
    public void Release(string groupId, string memberId, SessionEnd end, Func<bool> isUnused)
    {
        foreach ((SharePartitionKey key, HostedSharePartition share) in shares.Where(entry => entry.Key.GroupId == groupId))
        {
            share.Release(memberId, end);
            if (isUnused())
                _ = EndUnusedAsync(key, share, isUnused);
        }
    }

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        // Most publications only show that the controller is alive.
        MetadataImage before = delta.Image;
        if (
            !ReferenceEquals(before.Topics, image.Topics)
            || !ReferenceEquals(before.Configs, image.Configs)
            || delta.AclsChanged
            || delta.ChangedBrokers().Length > 0
        )
            Sweep();
    }

    /// <summary>Removes the share partitions that have ended, and lets the others retry their dead letters.</summary>
    public void Sweep()
    {
        foreach ((SharePartitionKey key, HostedSharePartition share) in shares)
        {
            if (!share.HasEnded)
                share.RetryDeadLetters();
            else if (shares.TryRemove(KeyValuePair.Create(key, share)))
                share.End();
        }
    }

    /// <summary>Ends all share partitions, which wakes everything that waits for them.</summary>
    public void Stop()
    {
        isStopped = true;
        foreach ((SharePartitionKey key, HostedSharePartition share) in shares)
        {
            shares.TryRemove(key, out _);
            share.End();
        }
    }

    private async Task EndUnusedAsync(SharePartitionKey key, HostedSharePartition share, Func<bool> isUnused)
    {
        await share.SettledAsync();
        // One loop for a share partition, however many members come and go.
        if (!retiring.TryAdd(share, true))
            return;
        try
        {
            while (isUnused() && !share.HasEnded && share.WaitingRecords > 0)
            {
                await scheduler.Delay(Limits.ShareStateLease);
                // Without members, nothing else would notice that the group was reset or deleted.
                await share.RenewLeaseAsync();
            }
        }
        finally
        {
            retiring.TryRemove(share, out _);
        }

        await share.SettledAsync();
        if (isUnused() && share.WaitingRecords == 0 && shares.TryRemove(KeyValuePair.Create(key, share)))
            share.End();
    }
}
