using System.Text;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Keeps two clusters from writing below one prefix of a store: the first one puts its id into a marker, and a node writes and deletes only
/// while the marker has the id of its cluster. Nothing else says who owns a store (docs/design/object-storage.md#owner). Thread-safe.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="clusterId">Returns the id of the cluster. Called only after the node has joined it.</param>
/// <param name="time">The clock.</param>
internal sealed class StoreClaim(IObjectStore store, Func<string> clusterId, TimeProvider time)
{
    /// <summary>The key of the marker.</summary>
    public const string Key = OwnObjects.Owner;

    /// <summary>How long a node trusts the marker, and therefore goes on writing after another cluster has taken the store over.</summary>
    public static readonly TimeSpan Trust = TimeSpan.FromSeconds(30);

    private const int MarkerBytesMax = 1024;

    private long trustedUntilMs = long.MinValue;
    private volatile string? objection;

    /// <summary>Gets why the store is not that of this cluster, as the last reading of the marker has shown; null if it is.</summary>
    public string? Objection => objection;

    /// <summary>
    /// Gets whether the node only reads the store of another cluster, which its deletions do not reach. It claims nothing.
    /// </summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Gets a function that returns the cluster whose backup the store has; null if it has none.</summary>
    public required Func<CancellationToken, Task<string?>> FindSaved { get; init; }

    public string ClusterId => clusterId();

    /// <summary>Returns the id of the cluster that owns a store; null if the store has no marker.</summary>
    public static async Task<string?> ReadOwnerAsync(IObjectStore store, CancellationToken cancellation) =>
        await store.GetAsync(Key, MarkerBytesMax, cancellation) is { } marker ? Encoding.UTF8.GetString(marker).Trim() : null;

    /// <summary>Makes a cluster the owner of a store.</summary>
    public static Task WriteOwnerAsync(IObjectStore store, string owner, CancellationToken cancellation) =>
        store.PutAsync(Key, MarkerOf(owner), cancellation);

    /// <summary>Returns the advice with which a cluster gets its store back.</summary>
    public static string TakeBack(string own) => $"run 'moldau store take-back --cluster-id {own}' with the --config of a node, or the URL";

    /// <summary>Describes a store that has lost the marker of this cluster.</summary>
    public static string MissingMarker(IObjectStore store, string own) =>
        $"the object store {store.Address} has no object {Key}, although this cluster has written one. Mount its volume, or correct its "
        + $"address. If only that object was deleted, {TakeBack(own)}";

    /// <summary>Returns when the node may write and delete.</summary>
    /// <exception cref="TierException">Another cluster owns the store, or the store has failed.</exception>
    public async Task EnsureAsync(CancellationToken cancellation)
    {
        if (time.MonotonicMs >= Volatile.Read(ref trustedUntilMs))
            await ConfirmAsync(cancellation);
    }

    /// <summary>Reads the marker now. Precedes conclusions from missing objects: an empty mount point lacks them too.</summary>
    /// <exception cref="TierException">The store has failed, or is not that of this cluster.</exception>
    public async Task ConfirmAsync(CancellationToken cancellation)
    {
        if (await FindObjectionAsync(cancellation) is { } found)
            throw new TierException(found);
    }

    /// <summary>Claims the store if it has no owner. Returns why this cluster may not use it; null if it may.</summary>
    /// <exception cref="TierException">The store has failed.</exception>
    public async Task<string?> FindObjectionAsync(CancellationToken cancellation)
    {
        if (IsReadOnly)
            return null;
        long askedMs = time.MonotonicMs;
        string own = clusterId(),
            owner = await ReadOrClaimAsync(own, cancellation);
        if (owner != own)
        {
            return objection =
                $"the object store {store.Address} belongs to the cluster {owner}, and this is the cluster {own}. Give each cluster a "
                + $"prefix of its own. To undo a take-over, stop the other cluster and {TakeBack(own)}. If the other cluster is "
                + "gone, 'moldau restore --take-over' brings it back from its backup. Only if its data is not needed, delete the "
                + "objects below moldau/";
        }

        objection = null;
        Volatile.Write(ref trustedUntilMs, askedMs + (long)Trust.TotalMilliseconds);
        return null;
    }

    // All releases compare the whole content, so it can hold nothing else.
    private static byte[] MarkerOf(string owner) => Encoding.UTF8.GetBytes(owner + "\n");

    private async Task<string> ReadOrClaimAsync(string own, CancellationToken cancellation)
    {
        try
        {
            if (await ReadOwnerAsync(store, cancellation) is { } owner)
                return owner;
            // A volume that is unmounted leaves an empty folder, which must not get the segments.
            if (Volatile.Read(ref trustedUntilMs) != long.MinValue)
                throw new TierException(
                    objection =
                        $"{MissingMarker(store, own)}. If all objects are lost, delete .moldau_store beside the metadata log of "
                        + "each node, and restart them"
                );
            // Without a marker, an object store that has the backup of another cluster still belongs to that cluster.
            if (await FindSaved(cancellation) is { } saved && saved != own)
                return saved;
            return await store.PutIfAbsentAsync(Key, MarkerOf(own), cancellation)
                ? own
                : await ReadOwnerAsync(store, cancellation) ?? throw new TierException($"the object {Key} was deleted just now");
        }
        catch (ObjectStoreException failure)
        {
            throw new TierException(failure.Message, failure);
        }
    }
}
