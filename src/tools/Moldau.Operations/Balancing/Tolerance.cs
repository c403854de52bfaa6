namespace Moldau.Operations.Balancing;

/// <summary>Defines the differences between brokers that are not worth copying data.</summary>
internal static class Tolerance
{
    // A tenth of the average, as users of Kafka know it from Cruise Control.
    private const int Divisor = 10;

    /// <summary>The difference in bytes below which no partition is copied.</summary>
    public const long SmallBytes = 100 * 1024 * 1024;

    /// <summary>The difference in bytes per second below which traffic changes nothing.</summary>
    public const long SmallTraffic = 64 * 1024;

    // Traffic varies from minute to minute.
    private const int TrafficDivisor = 5;

    // Below this share, the size of a disk is no reason to give its broker less load than the others.
    private const double HarmlessFill = 0.5;

    /// <summary>Returns the share of its disk space up to which a broker may be filled: ten points above the average, or half.</summary>
    public static double Fill(IReadOnlyList<PlacedBroker> brokers)
    {
        PlacedBroker[] known = [.. brokers.Where(static broker => broker.Disk.Count > 0)];
        double used = known.Sum(static broker => (double)broker.Disk.UsedBytes),
            total = known.Sum(static broker => (double)broker.Disk.TotalBytes);
        return known.Length == 0 ? 1 : Math.Max(HarmlessFill, (used / total) + (1.0 / Divisor));
    }

    /// <summary>Returns the accepted difference between the numbers of replicas of two brokers.</summary>
    public static int Replicas(IReadOnlyList<PlacedBroker> brokers) =>
        Math.Max(1, brokers.Sum(static broker => broker.Replicas) / brokers.Count / Divisor);

    /// <summary>Returns the accepted difference between the sizes of two brokers.</summary>
    public static long Bytes(IReadOnlyList<PlacedBroker> brokers) =>
        Math.Max(SmallBytes, brokers.Sum(static broker => broker.Bytes) / brokers.Count / Divisor);

    /// <summary>Returns the accepted difference between the bytes per second of two brokers.</summary>
    public static long Traffic(IReadOnlyList<PlacedBroker> brokers) =>
        Math.Max(SmallTraffic, brokers.Sum(static broker => broker.Traffic) / brokers.Count / TrafficDivisor);
}
