using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Tiering;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Copies the remote segments of a restored partition from the object store of the original cluster into this cluster's own store. The
/// keys stay the same and reads try the own store first, so the remote log metadata does not change. Runs in the leader's tiering loop.
/// </summary>
/// <param name="partition">The partition.</param>
/// <param name="store">Reads from all stores, but lists and writes only the cluster's own.</param>
internal sealed class OriginCopier(TieredPartition partition, IObjectStore store)
{
    private const int WindowBytes = 4 << 20;

    private readonly TierServices services = partition.Services;
    private Queue<Uuid>? missing;
    private volatile bool isDone;

    /// <summary>Gets whether the cluster's own store is known to have all segments. Thread-safe.</summary>
    public bool IsDone => isDone;

    /// <summary>Copies one segment and schedules the next call. The oldest comes first, because the origin deletes it first.</summary>
    /// <exception cref="TierException">A store has failed, or the origin's copy is missing or short.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        if (partition.View is not { } view)
            return;
        try
        {
            missing ??= await FindMissingAsync(view, cancellation);
            while (missing.TryPeek(out Uuid gone) && FindFinished(view, gone) is null)
                missing.Dequeue();
            isDone = missing.Count == 0;
            if (!isDone)
                await CopyNextAsync(missing, FindFinished(view, missing.Peek())!, cancellation);
        }
        catch (ObjectStoreException failure)
        {
            throw new TierException(failure.Message, failure);
        }
    }

    private static RemoteSegment? FindFinished(TierView view, Uuid id) =>
        view.Remote.Find(id) is { State: RemoteSegmentState.CopyFinished } segment ? segment : null;

    private async Task<Queue<Uuid>> FindMissingAsync(TierView view, CancellationToken cancellation)
    {
        HashSet<Uuid> own = [];
        await foreach (ObjectInfo each in store.ListAsync(SegmentKey.FolderOf(partition.Name), cancellation))
        {
            if (each.Key.EndsWith(SegmentKey.ManifestSuffix, StringComparison.Ordinal) && SegmentKey.TryParse(each.Key, out SegmentKey key))
                own.Add(key.Id);
        }

        return new Queue<Uuid>(view.Remote.Segments.Select(static each => each.Id).Where(id => !own.Contains(id)));
    }

    private async Task CopyNextAsync(Queue<Uuid> queue, RemoteSegment segment, CancellationToken cancellation)
    {
        try
        {
            await services.Copies.RunAsync(() => CopyAsync(segment, cancellation), cancellation);
        }
        catch (Exception failure) when (failure is TierException or ObjectStoreException)
        {
            // A segment that the origin has lost must not hold up the others.
            queue.Enqueue(queue.Dequeue());
            throw;
        }

        queue.Dequeue();
        partition.Wake();
    }

    // The manifest is written last, because a segment with a manifest counts as copied.
    private async Task CopyAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        await services.Claim.EnsureAsync(cancellation);
        SegmentManifest manifest = await services.Objects.ReadManifestAsync(segment, cancellation);
        string path = services.Objects.PathOf(segment);
        await CopyAsync(path + SegmentKey.LogSuffix, manifest.Chunks.StoredBytes, cancellation);
        await CopyAsync(path + SegmentKey.IndexesSuffix, manifest.IndexesBytes, cancellation);
        await store.PutAsync(path + SegmentKey.ManifestSuffix, manifest.ToJson(), cancellation);
        // A new leader may have deleted the segment during the copy. Nobody else would delete the objects that were written since.
        if (partition.View is { } latest && FindFinished(latest, segment.Id) is null)
            await services.DiscardAsync(segment, cancellation);
    }

    private async Task CopyAsync(string key, long sizeBytes, CancellationToken cancellation)
    {
        byte[] window = new byte[Math.Min(sizeBytes, WindowBytes)];
        await using IObjectUpload upload = store.BeginUpload(key);
        for (long position = 0; position < sizeBytes; position += window.Length)
        {
            Memory<byte> piece = window.AsMemory(0, (int)Math.Min(window.Length, sizeBytes - position));
            await services.CopyQuota.TakeAsync(piece.Length, cancellation);
            if (await store.ReadAsync(key, position, piece, cancellation) < piece.Length)
                throw new TierException($"the object {key} in the origin's object store is shorter than its manifest says");
            await upload.WriteAsync(piece, cancellation);
        }

        await upload.CompleteAsync(cancellation);
    }
}
