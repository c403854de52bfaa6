using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Connect.Scheduling;

/// <summary>Reads the records of schedules again, in one pass over their partition. Takes one call at a time.</summary>
internal sealed class ScheduleLoader(KafkaClient client) : IAsyncDisposable
{
    /// <summary>The size of a partition's fetches. The pool keeps several buffers of twice that size for each consumer.</summary>
    public const int FetchBytes = 256 * 1024;

    /// <summary>The number of unwanted records from which a seek is faster than reading on.</summary>
    private const int SeekDistance = 2000;

    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(20);

    private readonly Consumer consumer = new(
        client,
        new ConsumerOptions
        {
            AutoCommit = false,
            AllowTopicCreation = false,
            OffsetReset = OffsetReset.Earliest,
            // The offsets are those of committed records.
            IsolationLevel = IsolationLevel.ReadUncommitted,
            // A fetch that has read ahead to the end of the log holds up the one after a seek.
            FetchWaitMax = PollTimeout,
            PartitionBytesMax = FetchBytes,
        }
    );

    /// <summary>Returns the schedules at some turns, which are ordered by offset.</summary>
    public async Task<List<HeldSchedule>> LoadAsync(TopicPartition partition, ScheduleTurn[] turns, CancellationToken cancellation)
    {
        var loaded = new List<HeldSchedule>(turns.Length);
        consumer.Assign([partition]);
        consumer.Seek(partition, turns[0].Offset);
        while (loaded.Count < turns.Length)
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(PollTimeout, cancellation))
            {
                PassOver(record.Offset);
                if (loaded.Count < turns.Length && turns[loaded.Count].Offset == record.Offset)
                    loaded.Add(Verified(turns[loaded.Count], ScheduleRecord.Of(record)));
            }

            if (consumer.Position(partition) is not { } position)
                continue;
            PassOver(position);
            if (loaded.Count < turns.Length && turns[loaded.Count].Offset > position + SeekDistance)
                consumer.Seek(partition, turns[loaded.Count].Offset);
        }

        consumer.Assign([]);
        return loaded;

        void PassOver(long before)
        {
            while (loaded.Count < turns.Length && turns[loaded.Count].Offset < before)
                loaded.Add(HeldSchedule.Missing(turns[loaded.Count]));
        }
    }

    public ValueTask DisposeAsync() => consumer.DisposeAsync();

    // After a truncation, the offset can belong to another record.
    private static HeldSchedule Verified(ScheduleTurn turn, in ScheduleRecord record) =>
        new ScheduleHeaders(record) is { Flaw: null } schedule && schedule.AtMs == turn.AtMs
            ? HeldSchedule.Of(turn, record)
            : HeldSchedule.Missing(turn);
}
