using System.Diagnostics;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Load.Tier;

/// <summary>Reads the tiered partition with a consumer that has its defaults.</summary>
internal static class ColdReader
{
    // The node keeps so much of an earlier read from the start. The pace applies to what follows.
    private const long CachedBytes = 256 << 20;

    /// <summary>Reads a range of offsets. Returns the bytes of the values, and the time.</summary>
    public static async Task<(long Bytes, TimeSpan Time)> ReadAsync(
        string bootstrap,
        long from,
        long to,
        TimeSpan longest,
        double bytesPerSecond = double.PositiveInfinity
    )
    {
        await using KafkaClient client = KafkaClient.Create(bootstrap);
        await using var consumer = new Consumer(client);
        var partition = new TopicPartition(TierCluster.Cold, 0);
        consumer.Assign([partition]);
        consumer.Seek(partition, from);
        var watch = Stopwatch.StartNew();
        long bytes = 0;
        while ((consumer.Position(partition) ?? from) < to && watch.Elapsed < longest)
        {
            bytes += (await consumer.PollAsync(TimeSpan.FromMilliseconds(100))).Count * (long)TierCluster.ValueBytes;
            if (
                TimeSpan.FromSeconds(Math.Max(0, bytes - CachedBytes) / bytesPerSecond) - watch.Elapsed is { TotalMilliseconds: >= 5 } ahead
            )
                await Task.Delay(ahead);
        }

        return (bytes, watch.Elapsed);
    }

    /// <summary>
    /// Reads from the start again and again, for a time. Runs as a process of its own beside the measurement of latencies.
    /// </summary>
    public static async Task KeepReadingAsync(string bootstrap, long to, TimeSpan time, double bytesPerSecond)
    {
        var watch = Stopwatch.StartNew();
        while (watch.Elapsed < time)
            await ReadAsync(bootstrap, 0, to, time - watch.Elapsed, bytesPerSecond);
    }
}
