using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>Represents offsets of a partition, from <paramref name="Start"/> up to but excluding <paramref name="End"/>.</summary>
internal readonly record struct LogRange(TopicPartition Partition, long Start, long End)
{
    /// <summary>Returns the range from the log start to the high watermark, which includes open transactions.</summary>
    public static async Task<LogRange> OfAsync(KafkaClient client, TopicPartition partition, CancellationToken cancellation)
    {
        return new LogRange(partition, await ListAsync(OffsetSpec.Earliest), await ListAsync(OffsetSpec.Latest));

        async Task<long> ListAsync(OffsetSpec spec)
        {
            ListedOffset listed = (await client.Admin.Partitions.ListOffsetsAsync([partition], spec, cancellation: cancellation))[0];
            listed.ThrowIfFailed();
            return listed.Offset;
        }
    }

    /// <summary>Reads the records, and perhaps later ones. With <c>read_committed</c>, waits for the transactions in the range.</summary>
    public async Task ReadAsync(KafkaClient client, IsolationLevel isolation, Action<ConsumedRecord> read, CancellationToken cancellation)
    {
        if (Start >= End)
            return;
        await using var consumer = new Consumer(client, new ConsumerOptions { IsolationLevel = isolation, OffsetReset = OffsetReset.None });
        consumer.Assign([Partition]);
        consumer.Seek(Partition, Start);
        while (!(consumer.Position(Partition) >= End))
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromMilliseconds(50), cancellation))
                read(record);
        }
    }
}
