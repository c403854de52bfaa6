using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Groups;

/// <summary>Represents an offset in a partition.</summary>
internal readonly record struct RecordPlace(TopicPartition Partition, long Offset);

/// <summary>Represents how far a group is behind in a partition, by <see cref="LagRule"/>.</summary>
/// <param name="Records">The number of records; null if the offset lies beyond the end.</param>
/// <param name="Seconds">The age of the first of them, 0 if there is none; null if it is unknown.</param>
/// <param name="Deleted">The number of offsets that were deleted before the group read them.</param>
internal readonly record struct Backlog(long? Records, long? Seconds, long Deleted = 0);

/// <summary>Measures the lag of groups by reading the first records that they have not read.</summary>
internal sealed class FirstUnread
{
    private const int ParallelConsumers = 4;

    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(200),
        Longest = TimeSpan.FromSeconds(2);

    private static readonly ConsumerOptions Options = new()
    {
        AutoCommit = false,
        OffsetReset = OffsetReset.Earliest,
        AllowTopicCreation = false,
        // The default batch.size of producers. A response has at most one batch that is larger than this limit.
        PartitionBytesMax = 16 * 1024,
        FetchBytesMax = 1024 * 1024,
        // A fetch that has read ahead to the end of the log holds up the one after a seek.
        FetchWaitMax = TimeSpan.FromMilliseconds(20),
    };

    private readonly IClusterAccess session;
    private readonly SemaphoreSlim consumers;
    private readonly IsolationLevel isolation;
    private readonly long begun;
    private readonly ConcurrentDictionary<RecordPlace, long> times = [];

    private FirstUnread(IClusterAccess session, SemaphoreSlim consumers, IsolationLevel isolation)
    {
        this.isolation = isolation;
        this.session = session;
        this.consumers = consumers;
        begun = session.Time.GetTimestamp();
    }

    private bool HasTime => session.Time.GetElapsedTime(begun) < (session.Timeout < Longest ? session.Timeout : Longest);

    /// <summary>
    /// Returns the lag at each place whose partition has a known end. Its age is unknown, and markers of transactions count, if its record
    /// is not read within two seconds or a shorter timeout, if the caller may not read it, or if it is damaged.
    /// </summary>
    /// <param name="session">The cluster.</param>
    /// <param name="places">The offsets of the groups.</param>
    /// <param name="ends">The ends of the partitions.</param>
    /// <param name="starts">The first offsets of the partitions; 0 where one is missing.</param>
    /// <param name="distanceMax">The number of offsets before the end beyond which no record is read.</param>
    /// <param name="isolation">Whether the records of aborted and open transactions count.</param>
    public static async Task<Dictionary<RecordPlace, Backlog>> MeasureAsync(
        IClusterAccess session,
        IEnumerable<RecordPlace> places,
        IReadOnlyDictionary<TopicPartition, long> ends,
        IReadOnlyDictionary<TopicPartition, long> starts,
        long distanceMax = long.MaxValue,
        IsolationLevel isolation = IsolationLevel.ReadUncommitted
    )
    {
        RecordPlace[] known = [.. places.Distinct().Where(place => place.Offset >= 0 && ends.ContainsKey(place.Partition))];
        RecordPlace NextOf(RecordPlace place) => place with { Offset = Math.Max(place.Offset, starts.GetValueOrDefault(place.Partition)) };
        using var consumers = new SemaphoreSlim(ParallelConsumers);
        var unread = new FirstUnread(session, consumers, isolation);
        await unread.ReadAsync([
            .. known
                .Select(NextOf)
                .Distinct()
                .Where(place => ends[place.Partition] - place.Offset is > 0 and var distance && distance <= distanceMax)
                .OrderBy(static place => place.Partition, TopicOrder.Partitions)
                .ThenBy(static place => place.Offset),
        ]);
        long now = session.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return known.ToDictionary(static place => place, place => unread.BacklogAt(place, NextOf(place), ends[place.Partition], now));
    }

    private Backlog BacklogAt(RecordPlace place, RecordPlace next, long end, long nowMs)
    {
        long? nextMs =
            next.Offset >= end ? LagRule.NoRecord
            : times.TryGetValue(next, out long time) ? time
            : null;
        (long? records, double? seconds) = LagRule.Apply(place.Offset, end, nextMs, nowMs);
        return new Backlog(records, (long?)seconds, next.Offset - place.Offset);
    }

    // A place that cannot be read ends the poll of all. It is found by halving.
    private async Task ReadAsync(RecordPlace[] places)
    {
        if (places.Length == 0)
            return;
        await consumers.WaitAsync(session.Cancellation);
        try
        {
            if (HasTime)
                await PollAsync(places);
            return;
        }
        catch (KafkaException e)
        {
            bool isOneTopic = places[0].Partition.Topic == places[^1].Partition.Topic;
            if (places.Length == 1 || (isOneTopic && e.Code == ErrorCode.TopicAuthorizationFailed))
                return;
        }
        finally
        {
            consumers.Release();
        }

        RecordPlace[] left = [.. places.Where(place => !times.ContainsKey(place))];
        await Task.WhenAll(ReadAsync(left[..(left.Length / 2)]), ReadAsync(left[(left.Length / 2)..]));
    }

    // Visits the offsets of each partition in ascending order, so that one fetch serves all that are close to each other.
    private async Task PollAsync(RecordPlace[] places)
    {
        Dictionary<TopicPartition, Queue<long>> open = places
            .GroupBy(static place => place.Partition, static place => place.Offset)
            .ToDictionary(static each => each.Key, static each => new Queue<long>(each));
        await using var consumer = new Consumer(session.Client, Options with { IsolationLevel = isolation });
        consumer.Assign(open.Keys);
        foreach ((TopicPartition partition, Queue<long> offsets) in open)
            consumer.Seek(partition, offsets.Peek());
        while (open.Count > 0 && HasTime)
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(PollTimeout, session.Cancellation))
            {
                Queue<long> wanted = open[record.Partition];
                while (wanted.Count > 0 && wanted.Peek() <= record.Offset)
                    times[new RecordPlace(record.Partition, wanted.Dequeue())] = record.TimestampMs;
            }

            foreach ((TopicPartition partition, Queue<long> offsets) in open)
            {
                if (TryAdvance(consumer, partition, offsets))
                    continue;
                open.Remove(partition);
                foreach (long offset in offsets)
                    times[new RecordPlace(partition, offset)] = LagRule.NoRecord;
            }
        }
    }

    // Moves to the next wanted offset. Returns false if there is none, or if only markers of transactions were left in the partition.
    private static bool TryAdvance(Consumer consumer, TopicPartition partition, Queue<long> offsets)
    {
        long? position = consumer.Position(partition);
        if (offsets.Count == 0 || position >= consumer.EndOffset(partition))
        {
            // The seek releases the buffered records, which a paused partition would keep.
            consumer.Seek(partition, position ?? 0);
            consumer.Pause(partition);
            return false;
        }

        if (position < offsets.Peek())
            consumer.Seek(partition, offsets.Peek());
        return true;
    }
}
