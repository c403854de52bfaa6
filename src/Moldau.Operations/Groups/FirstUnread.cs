using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Operations.Groups;

/// <summary>Represents an offset in a partition.</summary>
internal readonly record struct RecordPlace(TopicPartition Partition, long Offset);

/// <summary>Finds out how old the first records are that groups have not read.</summary>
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
    private readonly long begun;
    private readonly ConcurrentDictionary<RecordPlace, long> times = [];

    private FirstUnread(IClusterAccess session, SemaphoreSlim consumers)
    {
        this.session = session;
        this.consumers = consumers;
        begun = session.Time.GetTimestamp();
    }

    private bool HasTime => session.Time.GetElapsedTime(begun) < Longest;

    /// <summary>
    /// Returns the age of the first record at or after each place, in seconds. A place is left out if it is not read within two seconds,
    /// if the caller may not read it, or if its record is damaged or missing.
    /// </summary>
    public static async Task<IReadOnlyDictionary<RecordPlace, long>> AgesAsync(IClusterAccess session, IEnumerable<RecordPlace> places)
    {
        using var consumers = new SemaphoreSlim(ParallelConsumers);
        var unread = new FirstUnread(session, consumers);
        RecordPlace[] sorted =
        [
            .. places
                .Distinct()
                .OrderBy(static place => place.Partition.Topic, StringComparer.Ordinal)
                .ThenBy(static place => place.Partition.Partition)
                .ThenBy(static place => place.Offset),
        ];
        await unread.ReadAsync(sorted);
        long now = session.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return unread.times.ToDictionary(static each => each.Key, each => Math.Max(0, now - each.Value) / 1000);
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
        await using var consumer = new Consumer(session.Client, Options);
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
                if (!TryAdvance(consumer, partition, offsets))
                    open.Remove(partition);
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
