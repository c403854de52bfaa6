using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Operations.Diagnosing.Observing;

/// <summary>Reads the latest records of a few partitions.</summary>
internal static class RecordSampler
{
    private const int PartitionsMax = 20,
        RecordsMax = 500,
        BytesMax = 1024 * 1024;

    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(200);

    private static readonly ConsumerOptions Options = new()
    {
        AutoCommit = false,
        OffsetReset = OffsetReset.Earliest,
        AllowTopicCreation = false,
        FetchWaitMax = TimeSpan.FromMilliseconds(20),
    };

    /// <summary>Returns the samples. A partition that cannot be read is omitted.</summary>
    /// <param name="probe">The cluster.</param>
    /// <param name="evidence">The offsets of the partitions.</param>
    /// <param name="partitions">The partitions that rules need. Those beyond the limit become gaps.</param>
    /// <param name="spotChecks">Further ones, whose number the caller has limited.</param>
    public static async Task<IReadOnlyDictionary<TopicPartition, IReadOnlyList<SampledRecord>>> ReadAsync(
        Probe probe,
        Evidence evidence,
        IEnumerable<TopicPartition> partitions,
        IEnumerable<TopicPartition> spotChecks
    )
    {
        Dictionary<TopicPartition, IReadOnlyList<SampledRecord>> samples = [];
        long begun = probe.Cluster.Time.GetTimestamp();
        TopicPartition[] needed = [.. partitions];
        foreach (TopicPartition id in needed.Skip(PartitionsMax))
            probe.Skip($"the records of {id}", $"at most {PartitionsMax} partitions are sampled");
        foreach (TopicPartition id in needed.Take(PartitionsMax).Union(spotChecks))
        {
            if (probe.Cluster.Time.GetElapsedTime(begun) >= probe.Cluster.Timeout)
                probe.Skip($"the records of {id}", "other samples have taken too long");
            else if (
                await probe.TryAsync($"the records of {id}", () => ReadAsync(probe.Cluster, id, evidence.Partitions[id])) is { } sample
            )
                samples[id] = sample;
        }

        return samples;
    }

    private static async Task<List<SampledRecord>> ReadAsync(IClusterAccess cluster, TopicPartition id, WatchedPartition log)
    {
        await using var consumer = new Consumer(cluster.Client, Options);
        consumer.Assign([id]);
        consumer.Seek(id, Math.Max(Math.Max(log.Start, log.LocalStart), log.End - RecordsMax));
        List<SampledRecord> sample = [];
        long bytes = 0,
            begun = cluster.Time.GetTimestamp();
        while (bytes < BytesMax && !(consumer.Position(id) >= log.End) && cluster.Time.GetElapsedTime(begun) < cluster.Timeout)
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(PollTimeout, cluster.Cancellation))
            {
                if (record.Offset >= log.End || bytes >= BytesMax)
                    break;
                sample.Add(Copy(record));
                bytes += sample[^1].Content.Length;
            }
        }

        return sample;
    }

    private static SampledRecord Copy(ConsumedRecord record)
    {
        List<byte> content = [.. record.Key.Span, .. record.Value.Span];
        foreach (RecordHeader header in record.Headers)
        {
            content.AddRange(header.Key.Span);
            content.AddRange(header.Value.Span);
        }

        return new SampledRecord(record.Key.ToArray(), [.. content]);
    }
}
