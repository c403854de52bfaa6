using Moldau.Operations.Alerts;
using Moldau.Protocol;

namespace Moldau.Operations.Balancing;

/// <summary>
/// Tracks how full the volumes of a broker are while a plan is made. A new replica counts on each open volume, because the broker chooses
/// its log directory without regard to free space.
/// </summary>
internal sealed class DiskSpace(IReadOnlyList<BalancedVolume> volumes)
{
    // Without this allowance, nearly empty partitions could not be spread over brokers whose volumes other files have filled.
    private const int NegligibleDivisor = 100_000;

    private readonly long[] free = [.. volumes.Select(static volume => volume.FreeBytes)];
    private readonly Dictionary<TopicPartition, long>[] replicas = [.. volumes.Select(static volume => volume.Replicas.ToDictionary())];

    /// <summary>Gets the number of volumes; 0 if the broker does not report their sizes.</summary>
    public int Count => volumes.Count;

    /// <summary>Gets the size of all volumes.</summary>
    public long TotalBytes { get; } = volumes.Sum(static volume => volume.TotalBytes);

    /// <summary>Gets the bytes in use on all volumes. Each new replica counts once.</summary>
    public long UsedBytes { get; private set; } =
        volumes.Sum(static volume => volume.TotalBytes - volume.FreeBytes) - CountedAgain(volumes);

    /// <summary>Gets how full the fullest volume is, in percent; null if that is unknown.</summary>
    public int? UsedPercent => Enumerable.Range(0, Count).Max(i => (int?)Math.Round(100 - (100.0 * free[i] / volumes[i].TotalBytes)));

    /// <summary>Returns whether the doctor reports a volume as nearly full.</summary>
    public bool IsLow(int volume) => IsLow(volume, free[volume]);

    /// <summary>Returns the bytes that a volume holds beyond a share of its size.</summary>
    public long Excess(int volume, double share) => (long)(volumes[volume].TotalBytes * (1 - share)) - free[volume];

    /// <summary>Returns the bytes that a volume gains if a replica leaves; 0 if they are negligible.</summary>
    public long Gain(int volume, TopicPartition partition) =>
        replicas[volume].GetValueOrDefault(partition) is var bytes && !IsNegligible(bytes, volumes[volume].TotalBytes) ? bytes : 0;

    /// <summary>Returns whether a new replica neither makes a volume nearly full, nor adds to one that is.</summary>
    /// <param name="bytes">The size of the replica.</param>
    /// <param name="leaving">The replica that leaves in exchange; null for none.</param>
    public bool StaysHealthy(long bytes, TopicPartition? leaving = null)
    {
        for (int i = 0; i < Count; i++)
        {
            long growth = (volumes[i].IsOpen ? bytes : 0) - (leaving is { } other ? replicas[i].GetValueOrDefault(other) : 0);
            if (growth > 0 && IsLow(i, free[i] - growth) && !(IsLow(i) && IsNegligible(growth, volumes[i].TotalBytes)))
                return false;
        }

        return true;
    }

    /// <summary>Returns whether all volumes together stay within a share of their size if they grow.</summary>
    public bool StaysWithin(double share, long growth) =>
        Count == 0 || IsNegligible(growth, TotalBytes) || UsedBytes + growth <= TotalBytes * share;

    /// <summary>Adds a replica that has to be copied.</summary>
    public void Add(TopicPartition partition, long bytes)
    {
        for (int i = 0; i < Count; i++)
        {
            if (volumes[i].IsOpen && replicas[i].TryAdd(partition, bytes))
                free[i] -= bytes;
        }

        UsedBytes += bytes;
    }

    /// <summary>Takes back the removal of a replica that the broker had at first.</summary>
    public void Restore(TopicPartition partition)
    {
        long size = 0;
        for (int i = 0; i < Count; i++)
        {
            if (!volumes[i].Replicas.TryGetValue(partition, out long bytes))
                continue;
            replicas[i].Add(partition, bytes);
            free[i] -= bytes;
            size = Math.Max(size, bytes);
        }

        UsedBytes += size;
    }

    /// <summary>Removes a replica.</summary>
    public void Remove(TopicPartition partition)
    {
        long size = 0;
        for (int i = 0; i < Count; i++)
        {
            replicas[i].Remove(partition, out long bytes);
            free[i] += bytes;
            size = Math.Max(size, bytes);
        }

        UsedBytes -= size;
    }

    /// <summary>Returns the volumes as they are now.</summary>
    public BalancedVolume[] ToVolumes() => [.. volumes.Select((volume, i) => volume with { FreeBytes = free[i], Replicas = replicas[i] })];

    private static long CountedAgain(IReadOnlyList<BalancedVolume> volumes) =>
        volumes.Count < 2
            ? 0
            : volumes
                .SelectMany(static volume => volume.Replicas)
                .GroupBy(static replica => replica.Key, static replica => replica.Value)
                .Sum(static sizes => sizes.Sum() - sizes.Max());

    private static bool IsNegligible(long bytes, long totalBytes) => bytes <= totalBytes / NegligibleDivisor;

    private bool IsLow(int volume, long freeBytes) => SharedAlerts.DiskFillsUp.IsRaisedBy((double)freeBytes / volumes[volume].TotalBytes);
}
