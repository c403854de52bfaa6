using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Tiering;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>Describes what is wrong with the objects of a segment.</summary>
/// <param name="Reason">Names the object.</param>
/// <param name="LacksManifest">Whether the manifest is missing, with which a deletion begins.</param>
internal sealed record SegmentFault(string Reason, bool LacksManifest);

/// <summary>
/// Checks that the objects of segments exist, and have the sizes that their manifests name. Their records are not read. Thread-safe.
/// </summary>
internal sealed class SegmentCheck(SegmentObjects objects)
{
    private readonly Slots slots = new(static () => BackupReader.RequestsAtOnce);

    /// <summary>Returns the fault of each segment; null for one without.</summary>
    /// <param name="segments">The segments of a partition, oldest first.</param>
    /// <param name="sizes">The sizes that a listing has shown. It lacks the objects in the stores of origins.</param>
    /// <param name="count">Counts the segments.</param>
    /// <param name="cancellation">Ends the reads.</param>
    /// <exception cref="ObjectStoreException">The store has failed.</exception>
    public async Task<SegmentFault?[]> RunAsync(
        RemoteSegment[] segments,
        IReadOnlyDictionary<string, long> sizes,
        Action<long>? count,
        CancellationToken cancellation
    )
    {
        var faults = new SegmentFault?[segments.Length];
        await CheckFirstAsync(segments.Length, count);
        // The retention of a running cluster deletes the oldest segments meanwhile. A second look finds them gone in that order.
        await CheckFirstAsync(Array.FindLastIndex(faults, static fault => fault is not null) + 1, null);
        return faults;

        Task CheckFirstAsync(int first, Action<long>? progress) =>
            BackupReader.ForEachAsync(Enumerable.Range(0, first), i => CheckAsync(i, progress), cancellation);

        async Task CheckAsync(int index, Action<long>? progress)
        {
            await slots.RunAsync(async () => faults[index] = await FindFaultAsync(segments[index], sizes, cancellation), cancellation);
            progress?.Invoke(1);
        }
    }

    /// <summary>Checks one segment, without a listing.</summary>
    /// <exception cref="TierException">An object is missing or short, or the store has failed.</exception>
    public async Task RequireAsync(RemoteSegment segment, CancellationToken cancellation) =>
        await ReadEndsAsync(segment, await objects.ReadManifestAsync(segment, cancellation), new Dictionary<string, long>(), cancellation);

    private async Task ReadEndsAsync(
        RemoteSegment segment,
        SegmentManifest manifest,
        IReadOnlyDictionary<string, long> sizes,
        CancellationToken cancellation
    )
    {
        string path = SegmentKey.Of(segment).Path;
        if (sizes.GetValueOrDefault(path + SegmentKey.LogSuffix) < manifest.Chunks.StoredBytes)
            await objects.ReadLogAsync(segment, manifest.Chunks, segment.SizeBytes - 1, new byte[1], cancellation);
        if (sizes.GetValueOrDefault(path + SegmentKey.IndexesSuffix) < manifest.IndexesBytes)
            await objects.ReadIndexAsync(segment, manifest, manifest.LastIndex, cancellation);
    }

    private async Task<SegmentFault?> FindFaultAsync(
        RemoteSegment segment,
        IReadOnlyDictionary<string, long> sizes,
        CancellationToken cancellation
    )
    {
        string path = SegmentKey.Of(segment).Path;
        SegmentManifest? manifest = null;
        try
        {
            manifest = await objects.ReadManifestAsync(segment, cancellation);
            await ReadEndsAsync(segment, manifest, sizes, cancellation);
            return null;
        }
        catch (TierException failure) when (SegmentObjects.IsDamage(failure))
        {
            bool lacksManifest = manifest is null && failure.InnerException is ObjectStoreException;
            return new SegmentFault(
                lacksManifest ? $"the segment {path} is missing" : $"the segment {path} is damaged: {failure.InnerException!.Message}",
                lacksManifest
            );
        }
        catch (TierException failure) when (failure.InnerException is ObjectStoreException store)
        {
            throw new ObjectStoreException(store.Failure, failure.Message, failure);
        }
    }
}
