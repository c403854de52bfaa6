using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.ServiceSupport.Topics;

/// <summary>Reads partitions of a topic from their beginning up to given offsets, and continues there with the next call. Not thread-safe.</summary>
/// <param name="client">The client.</param>
/// <param name="topic">The topic.</param>
/// <param name="timeout">How long to wait for the next record.</param>
internal sealed class TopicReader(KafkaClient client, string topic, TimeSpan timeout) : IAsyncDisposable
{
    // Short, because a poll does not end early for a marker.
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<int, OffsetGaps> partitions = [];
    private Consumer? consumer;
    private long bytes;

    /// <summary>Gets whether the records of open and aborted transactions are read.</summary>
    public IsolationLevel Isolation { get; init; } = IsolationLevel.ReadCommitted;

    /// <summary>Gets how many bytes of values may be read.</summary>
    public long BytesMax { get; init; } = long.MaxValue;

    /// <summary>Gets whether one transaction is open at a time, see <see cref="OffsetGaps"/>.</summary>
    public bool HasOneWriter { get; init; }

    private TimeProvider Time => client.Scheduler.Time;

    /// <summary>Returns the offsets up to which a consumer can read some partitions.</summary>
    /// <exception cref="KafkaException">The topic cannot be read.</exception>
    public static async Task<IReadOnlyDictionary<int, long>> EndsAsync(
        KafkaClient client,
        string topic,
        IEnumerable<int> numbers,
        IsolationLevel isolation,
        CancellationToken cancellation
    )
    {
        IReadOnlyList<ListedOffset> ends = await client.Admin.Partitions.ListOffsetsAsync(
            numbers.Select(number => new TopicPartition(topic, number)),
            OffsetSpec.Latest,
            isolation,
            cancellation
        );
        return ends.FirstOrDefault(static end => end.Error != ErrorCode.None) is { } failed
            ? throw new KafkaException(
                failed.Error,
                $"the topic '{topic}' cannot be read: {AccessErrors.Explain(failed.Error, ApiKey.ListOffsets)}"
            )
            : ends.ToDictionary(static end => end.Partition.Partition, static end => end.Offset);
    }

    /// <summary>Returns the offset at which each partition continues.</summary>
    public Dictionary<int, long> Positions() => partitions.ToDictionary(static each => each.Key, static each => each.Value.Position);

    /// <summary>Passes the next records to a function, at least up to some offsets.</summary>
    /// <param name="ends">The offset for each partition.</param>
    /// <param name="read">Takes a record.</param>
    /// <param name="wasAway">
    /// For a caller that has earlier records: returns whether it has not seen the end of the topic for a while. Null ignores gaps.
    /// </param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>False if it has stopped at a gap in which tombstones may have been.</returns>
    /// <exception cref="KafkaException">The topic cannot be read.</exception>
    public async Task<bool> ReadAsync(
        IReadOnlyDictionary<int, long> ends,
        Func<ConsumedRecord, ValueTask> read,
        Func<bool>? wasAway,
        CancellationToken cancellation
    )
    {
        foreach (int number in ends.Keys)
        {
            if (partitions.TryAdd(number, new OffsetGaps(HasOneWriter)))
                await DisposeAsync();
        }

        for (long progressAt = Time.GetTimestamp(); ends.Any(end => partitions[end.Key].Position < end.Value); )
        {
            IReadOnlyList<ConsumedRecord> records = await PollAsync(progressAt, cancellation);
            bool isLate = wasAway?.Invoke() == true;
            foreach (ConsumedRecord record in records)
            {
                OffsetGaps gaps = partitions[record.Partition.Partition];
                if (gaps.SkipTo(record.Offset, isLate) && wasAway is not null)
                    return false;
                await read(record);
                gaps.Take();
                bytes += record.Value.Length;
                progressAt = Time.GetTimestamp();
            }

            // The consumer also moves over the markers of transactions.
            foreach ((int number, OffsetGaps gaps) in partitions)
            {
                if (gaps.SkipTo(consumer!.Position(new TopicPartition(topic, number)) ?? gaps.Position, isLate) && wasAway is not null)
                    return false;
            }
        }

        return true;
    }

    /// <summary>Closes the consumer. The next record that is read opens another one.</summary>
    public async ValueTask DisposeAsync()
    {
        if (consumer is { } open)
            await open.DisposeAsync();
        consumer = null;
    }

    private async Task<IReadOnlyList<ConsumedRecord>> PollAsync(long progressAt, CancellationToken cancellation)
    {
        if (bytes > BytesMax)
            throw new KafkaException(ErrorCode.PolicyViolation, $"the topic '{topic}' has more than {BytesMax >> 20} MiB");
        consumer ??= Open();
        IReadOnlyList<ConsumedRecord> records = await consumer.PollAsync(PollTimeout, cancellation);
        // Also with records: after a long pause, the tombstones of those before them may be gone.
        return Time.GetElapsedTime(progressAt) <= timeout
            ? records
            : throw new KafkaTimeoutException($"the topic '{topic}' could not be read within {timeout.TotalSeconds:0} s");
    }

    private Consumer Open()
    {
        var opened = new Consumer(
            client,
            new ConsumerOptions
            {
                AutoCommit = false,
                IsolationLevel = Isolation,
                OffsetReset = OffsetReset.Earliest,
                AllowTopicCreation = false,
            }
        );
        opened.Assign(partitions.Keys.Select(number => new TopicPartition(topic, number)));
        foreach ((int number, OffsetGaps gaps) in partitions)
        {
            if (gaps.Position == 0)
                opened.Seek(new TopicPartition(topic, number), OffsetSpec.Earliest);
            else
                opened.Seek(new TopicPartition(topic, number), gaps.Position);
        }

        return opened;
    }
}
