using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Runtime;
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

    /// <summary>Gets the names and ids of the deleted topics that end with that backup, with commas.</summary>
    public string LostTopics { get; init; } = "";

    /// <summary>Gets the clusters that have lost the store and still have a restore point in it, with commas.</summary>
    public string Former { get; init; } = "";

    /// <summary>Gets the id with which the operator accepts that loss, or a cluster that the store does not know.</summary>
    public string Id => ConsentCode.Of(ClusterId, Owner, Saved, LostTopics);

    /// <summary>Gets whether there is nothing to do.</summary>
    public bool IsEmpty => Owner == ClusterId && !EndsHistory;

    /// <summary>Returns why the plan must not be carried out; null if nothing is in doubt, or the operator has given its id.</summary>
    public string? FindObjection(string? acceptedId) =>
        ConsentCode.Matches(acceptedId, Id) ? null
        : !IsKnown
            ? $"nothing was changed, because the object store has no trace of a cluster {ClusterId}. "
                + (Former.Length > 0 ? $"Its earlier owners: {Former}. " : "")
                + "Compare the id with 'moldau storage info' on the nodes, and check the address. Only if both are right, as when the "
                + $"cluster has no restore point there, repeat the command with {ConsentCode.Option} {Id}"
        : LostTopics.Length > 0
            ? $"nothing was changed, because deleted topics would be lost. The cluster {Saved} can still restore them. "
                + $"To go on without them, repeat the command with {ConsentCode.Option} {Id}"
        : null;
}

/// <summary>Gives a store back to a cluster, after a mistaken take-over or the loss of the marker.</summary>
internal sealed class StoreReturn(IObjectStore store, IScheduler scheduler)
{
    private readonly BackupReader reader = new(store);
    private readonly ForeignHistory history = new(store, new SegmentObjects(store, new SegmentObjectOptions(), scheduler), scheduler.Time);

    /// <summary>Returns the plan. Changes nothing.</summary>
    /// <exception cref="BackupException">The store is empty.</exception>
    public async Task<ReturnPlan> PlanAsync(string clusterId, CancellationToken cancellation)
    {
        if (!await store.ListAsync("", cancellation).AnyAsync(cancellation))
            throw new BackupException($"the object store {store.Address} is empty. Mount its volume, or correct its address");
        string? owner = await StoreClaim.ReadOwnerAsync(store, cancellation);
        SavedMetadata? metadata = (await reader.ReadMetadataAsync(cancellation)).Metadata;
        string? saved = metadata?.ClusterId;
        List<PointName> points = await reader.ListPointsAsync(cancellation);
        bool isKnown = owner == clusterId || saved == clusterId || points.Exists(each => each.History == PointName.HistoryOf(clusterId));
        SavedTopic[] lost = metadata is null || saved == clusterId ? [] : await history.FindLostAsync(metadata, clusterId, cancellation);
        return new ReturnPlan(clusterId, owner, saved, isKnown)
        {
            LostTopics = string.Join(", ", lost.Select(static topic => $"{topic.Name} ({topic.Id})")),
            Former = isKnown ? "" : string.Join(", ", await FindFormerAsync(points, cancellation)),
        };
    }

    /// <summary>Carries out a plan. The marker comes last, so that the cluster never finds the state of another one.</summary>
    /// <exception cref="BackupException">Its loss is not accepted, the other cluster still writes, or it no longer holds.</exception>
    public async Task RunAsync(ReturnPlan plan, string? acceptedId, Action<RestoreProgress>? progress, CancellationToken cancellation)
    {
        if (plan.FindObjection(acceptedId) is { } objection)
            throw new BackupException(objection);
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
            throw new BackupException(
                $"the owner or the backup of {store.Address} has changed since the plan was made. Run the command again"
            );
        await history.EndAsync(plan.ClusterId, cancellation);
        await StoreClaim.WriteOwnerAsync(store, plan.ClusterId, cancellation);
    }

    private async Task<SortedSet<string>> FindFormerAsync(List<PointName> points, CancellationToken cancellation)
    {
        SortedSet<string> former = new(StringComparer.Ordinal);
        foreach (PointName end in points.Where(static each => each.TakenOverMs > 0))
        {
            if (await reader.GetAsync(end.Key, cancellation) is { } content && BackupCodec.IsIntact(content))
                former.Add(BackupCodec.DecodePoint(end.Key, content).Metadata.ClusterId);
        }

        return former;
    }
}
