using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Commands.Records;

/// <summary>
/// Reads the newest records of a selection across all assigned partitions, by timestamp, and leaves the consumer at the end of the
/// partitions.
/// </summary>
internal sealed class LastRecords(Session session, Consumer consumer, IsolationLevel isolation, RecordSelection selection)
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Reads the newest records before the ends. Partitions that cannot be read are left out.</summary>
    public async Task<IReadOnlyList<ConsumedRecord>> ReadAsync(int count, PartitionEnds lookedUp)
    {
        Dictionary<TopicPartition, long> startOffsets = (
            await session.Admin.Partitions.ListOffsetsAsync(lookedUp.Readable, OffsetSpec.Earliest, isolation, session.Cancellation)
        )
            .Where(static start => start.Error == ErrorCode.None)
            .ToDictionary(static start => start.Partition, static start => start.Offset);
        TopicPartition[] partitions = [.. startOffsets.Keys];
        Dictionary<TopicPartition, long> ends = partitions.ToDictionary(static partition => partition, lookedUp.Of);

        // Compaction and transaction markers leave gaps in the offsets. If there are too few records, start further back.
        for (long span = count; ; span *= 8)
        {
            Dictionary<TopicPartition, long> from = partitions.ToDictionary(
                static partition => partition,
                partition => Math.Max(startOffsets[partition], ends[partition] - span)
            );
            List<ConsumedRecord> found = await ReadAsync(from, ends, count);
            TopicPartition[] stalled = Array.FindAll(partitions, each =>
                from[each] < ends[each] && !(consumer.Position(each) >= ends[each])
            );
            if (stalled.Length > 0 && !session.Cancellation.IsCancellationRequested)
                await lookedUp.LeaveOutLostAsync(consumer, stalled);
            // Records written in the meantime are read again by the caller.
            foreach ((TopicPartition partition, long end) in ends)
                consumer.Seek(partition, end);
            if (
                found.Count >= count
                || stalled.Length == partitions.Length
                || session.Cancellation.IsCancellationRequested
                || Array.TrueForAll(partitions, partition => from[partition] == startOffsets[partition])
            )
                return found;
        }
    }

    private async Task<List<ConsumedRecord>> ReadAsync(
        Dictionary<TopicPartition, long> from,
        Dictionary<TopicPartition, long> ends,
        int count
    )
    {
        foreach ((TopicPartition partition, long start) in from)
            consumer.Seek(partition, start);
        List<ConsumedRecord> found = [];
        long progressAt = session.Time.GetTimestamp();
        // A partition that has lost its leader meanwhile must not hold up the others for ever.
        while (
            !session.Cancellation.IsCancellationRequested
            && session.Time.GetElapsedTime(progressAt) < session.Timeout
            && ends.Any(end => from[end.Key] < end.Value && (consumer.Position(end.Key) ?? 0) < end.Value)
        )
        {
            IReadOnlyList<ConsumedRecord> polled = await consumer.PollAsync(PollTimeout, session.Cancellation);
            if (polled.Count > 0)
                progressAt = session.Time.GetTimestamp();
            selection.OnFetched();
            foreach (ConsumedRecord record in polled)
            {
                if (record.Offset < ends.GetValueOrDefault(record.Partition) && await selection.IncludesAsync(record))
                    found.Add(record);
            }

            if (found.Count > 2 * count + 1000)
                found = Newest(found, count);
        }

        return Newest(found, count);
    }

    private static List<ConsumedRecord> Newest(List<ConsumedRecord> records, int count) =>
        [
            .. records
                .OrderBy(static record => record.TimestampMs)
                .ThenBy(static record => record.Partition.Topic, StringComparer.Ordinal)
                .ThenBy(static record => record.Partition.Partition)
                .ThenBy(static record => record.Offset)
                .TakeLast(count),
        ];
}
