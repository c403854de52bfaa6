using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Tables.Writing;

/// <summary>
/// Finds where a log was truncated and has grown again since it was read. Leader epochs only rise along a log, so a record before the table's
/// offset with a higher epoch than the table's last record is not the one that the table has.
/// </summary>
internal sealed class TruncationSearch(KafkaClient client) : IAsyncDisposable
{
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30);

    private Consumer? consumer;

    /// <summary>Returns the first offset between two whose record has a higher epoch than one; the second if there is none.</summary>
    public async Task<long> FindAsync(TopicPartition partition, long start, long end, long epoch, CancellationToken cancellation)
    {
        consumer ??= new Consumer(
            client,
            TopicReader.Options with
            {
                PartitionBytesMax = 64 * 1024,
                FetchWaitMax = TimeSpan.FromMilliseconds(10),
            }
        );
        consumer.Assign([partition]);
        for (long distance = 16; start < end; distance *= 16)
        {
            long from = Math.Max(start, end - distance);
            (long found, bool hasOld) = await ReadAsync(consumer, partition, from, end, epoch, cancellation);
            if (hasOld || from == start || (found == end && distance > 16))
                return found;
        }
        return end;
    }

    public ValueTask DisposeAsync() => consumer?.DisposeAsync() ?? default;

    private async Task<(long Found, bool HasOld)> ReadAsync(
        Consumer reader,
        TopicPartition partition,
        long from,
        long end,
        long epoch,
        CancellationToken cancellation
    )
    {
        reader.Seek(partition, from);
        bool hasOld = false;
        for (long heard = client.Scheduler.Time.GetTimestamp(); reader.Position(partition) < end; )
        {
            if (client.Scheduler.Time.GetElapsedTime(heard) > SilenceMax)
                throw new KafkaTimeoutException($"cannot read {partition} before offset {end} within {SilenceMax.TotalSeconds} s");
            foreach (ConsumedRecord record in await reader.PollAsync(TimeSpan.FromMilliseconds(20), cancellation))
            {
                if (record.Offset >= end || record.LeaderEpoch > epoch)
                    return (Math.Min(record.Offset, end), hasOld);
                (hasOld, heard) = (true, client.Scheduler.Time.GetTimestamp());
            }
        }
        return (end, hasOld);
    }
}
