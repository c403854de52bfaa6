using System.Buffers.Binary;
using System.Security.Cryptography;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Operations.Checks;

/// <summary>Represents how many of the newest records of a topic compaction would delete.</summary>
/// <param name="Records">The number of records that were read.</param>
/// <param name="Superseded">The number of them without a key, or with the key of a later one.</param>
/// <param name="IsComplete">Whether the topic has no other records.</param>
internal sealed record KeySample(long Records, long Superseded, bool IsComplete)
{
    private const int RecordsMax = 50_000;

    private static readonly TimeSpan LongestRead = TimeSpan.FromSeconds(2),
        PollTimeout = TimeSpan.FromMilliseconds(100);

    private static readonly ConsumerOptions Options = new()
    {
        AutoCommit = false,
        OffsetReset = OffsetReset.Earliest,
        AllowTopicCreation = false,
        FetchWaitMax = TimeSpan.FromMilliseconds(20),
    };

    /// <summary>Reads the ends of logs; null if the user may not, or no record arrives in time.</summary>
    public static async Task<KeySample?> ReadAsync(IClusterAccess cluster, (TopicPartition Id, long Start, long End)[] logs)
    {
        long span = Math.Max(2, RecordsMax / logs.Length),
            records = 0,
            begun = cluster.Time.GetTimestamp();
        Dictionary<TopicPartition, long> ends = logs.ToDictionary(static log => log.Id, static log => log.End);
        HashSet<(int Partition, long Digest)> keys = [];
        await using var consumer = new Consumer(cluster.Client, Options);
        consumer.Assign(ends.Keys);
        foreach ((TopicPartition id, long start, long end) in logs)
            consumer.Seek(id, Math.Max(start, end - span));
        bool IsRead() => ends.All(end => consumer.Position(end.Key) >= end.Value);
        try
        {
            while (!IsRead() && cluster.Time.GetElapsedTime(begun) < LongestRead)
            {
                IReadOnlyList<ConsumedRecord> polled = await consumer.PollAsync(PollTimeout, cluster.Cancellation);
                foreach (ConsumedRecord record in polled.Where(record => record.Offset < ends[record.Partition]))
                {
                    records++;
                    if (record.Key.HasValue)
                        keys.Add((record.Partition.Partition, BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(record.Key.Span))));
                }
            }
        }
        catch (KafkaException)
        {
            return null;
        }

        return records == 0 ? null : new KeySample(records, records - keys.Count, IsRead() && logs.All(log => log.End - log.Start <= span));
    }
}
