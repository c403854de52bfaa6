using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Protocol.Transport;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

/// <summary>Represents what it means to give a store back to a cluster that still has its disks.</summary>
/// <param name="ClusterId">The cluster that gets the store.</param>
/// <param name="Owner">The cluster that owns it; null if the marker is missing.</param>
/// <param name="Saved">The cluster whose newest state the backup has; null if it has none.</param>
/// <param name="IsKnown">Whether the store shows that the cluster has used it.</param>
internal sealed record ReturnPlan(string ClusterId, string? Owner, string? Saved, bool IsKnown)
{
    /// <summary>Gets whether the backup of another cluster ends.</summary>
    public bool EndsHistory => Saved is not null && Saved != ClusterId;

    /// <summary>Gets the names of the deleted topics in the newest state, with commas. They are lost if that history ends.</summary>
    public string DeletedTopics { get; init; } = "";

    /// <summary>Gets whether there is nothing to do.</summary>
    public bool IsEmpty => Owner == ClusterId && !EndsHistory;
}

/// <summary>Gives a store back to a cluster, after a mistaken take-over or the loss of the marker.</summary>
internal sealed class StoreReturn(IObjectStore store, IScheduler scheduler)
{
    private readonly BackupReader reader = new(store);

    /// <summary>Returns the plan. Changes nothing.</summary>
    /// <exception cref="BackupException">The store is empty.</exception>
    public async Task<ReturnPlan> PlanAsync(string clusterId, CancellationToken cancellation)
    {
        if (!await store.ListAsync("", cancellation).AnyAsync(cancellation))
            throw new BackupException($"the object store {store.Address} is empty. Mount its volume, or correct its address");
        string? owner = await StoreClaim.ReadOwnerAsync(store, cancellation);
        SavedMetadata? metadata = (await reader.ReadMetadataAsync(cancellation)).Metadata;
        string? saved = metadata?.ClusterId;
        bool isKnown =
            owner == clusterId
            || saved == clusterId
            || (await reader.ListPointsAsync(cancellation)).Exists(each => each.History == PointName.HistoryOf(clusterId));
        return new ReturnPlan(clusterId, owner, saved, isKnown)
        {
            DeletedTopics = string.Join(", ", metadata?.Topics.Except(metadata.LiveTopics).Select(static topic => topic.Name) ?? []),
        };
    }

    /// <summary>Carries out a plan. The marker comes last, so that the cluster never finds the state of another one.</summary>
    /// <exception cref="BackupException">The other cluster still writes, or the plan no longer holds.</exception>
    public async Task RunAsync(ReturnPlan plan, Action<RestoreProgress>? progress, CancellationToken cancellation)
    {
        if (plan.EndsHistory)
        {
            List<string> damaged = [];
            BackupState state = await reader.RefreshAsync(BackupState.Empty, (key, _) => damaged.Add(key), cancellation);
            await new WriterWatch(store, state, damaged, scheduler)
            {
                Refusal = $"the cluster {plan.Saved} still writes to {store.Address}, so nothing was changed. Stop it first",
            }.WatchAsync(progress, cancellation);
        }

        if (await PlanAsync(plan.ClusterId, cancellation) != plan)
            throw new BackupException($"the owner of {store.Address} has changed since the plan was made. Run the command again");
        var objects = new SegmentObjects(store, new SegmentObjectOptions(), scheduler);
        await new ForeignHistory(store, objects, scheduler.Time).EndAsync(plan.ClusterId, cancellation);
        await StoreClaim.WriteOwnerAsync(store, plan.ClusterId, cancellation);
    }
}
