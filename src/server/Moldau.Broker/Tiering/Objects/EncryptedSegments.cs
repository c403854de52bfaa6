using Moldau.ObjectStores;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Tiering.Objects;

/// <summary>
/// Looks for encrypted segments in a store that no node of Moldau has used yet, because the configuration may no longer say that Aiven's
/// plugin has encrypted them. It takes a sample, so that the size of the store does not delay the start.
/// </summary>
internal static class EncryptedSegments
{
    private const int ListedMax = 5000,
        SampledMax = 32;

    /// <summary>Returns why the store cannot be taken over; null if no encrypted segment was found.</summary>
    public static async Task<string?> FindObjectionAsync(IObjectStore store, CancellationToken cancellation)
    {
        try
        {
            if (await StoreClaim.ReadOwnerAsync(store, cancellation) is not null)
                return null;
            string[] sample = await SampleAsync(store, cancellation);
            byte[]?[] manifests = await Task.WhenAll(sample.Select(key => store.GetAsync(key, SegmentManifest.BytesMax, cancellation)));
            return Array.FindIndex(manifests, static json => json is not null && SegmentManifest.IsEncrypted(json)) is >= 0 and var found
                ? $"the object store {store.Address} has encrypted segments (rsm.config.encryption.enabled), such as {sample[found]}, and Moldau "
                    + "cannot decrypt them. Keep this cluster on Apache Kafka, with its keys, until they are deleted"
                : null;
        }
        catch (ObjectStoreException)
        {
            // Such as a foreign folder that may not be listed. The read of an encrypted segment still fails with its cause.
            return null;
        }
    }

    // The oldest and the newest segment of each partition, since encryption may have been switched on or off at some time.
    private static async Task<string[]> SampleAsync(IObjectStore store, CancellationToken cancellation)
    {
        List<SegmentKey> segments = [];
        await foreach (ObjectInfo each in store.ListAsync("", cancellation).Take(ListedMax))
        {
            if (each.Key.EndsWith(SegmentKey.ManifestSuffix, StringComparison.Ordinal) && SegmentKey.TryParse(each.Key, out SegmentKey key))
                segments.Add(key);
        }

        return
        [
            .. segments
                .OrderBy(static key => key.StartOffset)
                .GroupBy(static key => key.Partition)
                .SelectMany(static partition => new[] { partition.First(), partition.Last() })
                .Distinct()
                .Take(SampledMax)
                .Select(static key => key.Path + SegmentKey.ManifestSuffix),
        ];
    }
}
