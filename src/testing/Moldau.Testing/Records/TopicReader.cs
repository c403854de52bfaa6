using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Testing.Records;

/// <summary>
/// Reads a topic from its beginning, partition by partition, without the records of open and aborted transactions. Several callers may wait
/// for the next record, and take turns.
/// </summary>
internal sealed class TopicReader : IAsyncDisposable
{
    private static readonly ConsumerOptions Options = new()
    {
        OffsetReset = OffsetReset.Earliest,
        IsolationLevel = IsolationLevel.ReadCommitted,
    };

    /// <summary>The pause between two requests for the partitions of the topic, while a caller waits for the next record.</summary>
    private static readonly TimeSpan CountInterval = TimeSpan.FromMilliseconds(500);

    private readonly KafkaClient client;
    private readonly string topic;
    private readonly Consumer consumer;
    private readonly Poll poll;
    private readonly Queue<TestRecord> unread = new();
    private readonly SemaphoreSlim turn = new(1);
    private readonly CancellationTokenSource ended = new();
    private Task<int>? partitionCount;
    private long countedAt;
    private volatile bool isDisposed;

    private TopicReader(KafkaClient client, string topic, IEnumerable<TopicPartition> partitions, Poll poll)
    {
        (this.client, this.topic, this.poll) = (client, topic, poll);
        countedAt = poll.Begin();
        consumer = new Consumer(client, Options);
        consumer.Assign(partitions);
    }

    /// <summary>Returns a reader as soon as the topic exists; null if it does not within a time.</summary>
    public static async Task<TopicReader?> OpenAsync(KafkaClient client, string topic, TimeSpan time, Poll poll)
    {
        TopicPartition[] partitions = [];
        bool exists = await poll.UntilAsync(
            async () =>
            {
                TopicMetadata found = (await client.Admin.Topics.DescribeAsync([topic]))[0];
                partitions = [.. found.Partitions.Select(partition => new TopicPartition(topic, partition.Number))];
                return partitions.Length > 0;
            },
            time
        );
        return exists ? new TopicReader(client, topic, partitions, poll) : null;
    }

    /// <summary>Returns how many offsets of a range have no record. Those that are not read in time count as records.</summary>
    public static async Task<long> CountGapsAsync(
        KafkaClient client,
        TopicPartition partition,
        long start,
        long end,
        TimeSpan time,
        Poll poll
    )
    {
        await using var counting = new Consumer(client, Options);
        counting.Assign([partition]);
        counting.Seek(partition, start);
        long begin = poll.Begin(),
            count = 0,
            position = start;
        while (position < end && !poll.IsOver(begin, time))
        {
            // A poll that only skips offsets does not return before its timeout.
            IReadOnlyList<ConsumedRecord> records = await counting.PollAsync(TimeSpan.FromMilliseconds(20));
            count += records.Count(record => record.Offset < end);
            position = counting.Position(partition) ?? position;
        }

        return Math.Min(position, end) - start - count;
    }

    /// <summary>Returns whether an open transaction hides records of other producers from an offset on.</summary>
    public static async Task<bool> HidesRecordsAsync(KafkaClient client, TopicPartition partition, long start, TimeSpan time, Poll poll)
    {
        Dictionary<long, long> open = (await client.Admin.Partitions.DescribeProducersAsync(partition))
            .Where(static producer => producer.TransactionStart >= 0)
            .ToDictionary(static producer => producer.ProducerId, static producer => producer.TransactionStart);
        if (open.Count == 0)
            return false;
        bool hides = false;
        await using var scanning = new Consumer(
            client,
            Options with
            {
                IsolationLevel = IsolationLevel.ReadUncommitted,
                SkipsBatch = Scan,
            }
        );
        long begin = poll.Begin(),
            end = (await client.Admin.Partitions.ListOffsetsAsync([partition], OffsetSpec.Latest))[0].Offset;
        scanning.Assign([partition]);
        scanning.Seek(partition, Math.Max(start, open.Values.Min()));
        while (!hides && scanning.Position(partition) < end && !poll.IsOver(begin, time))
            await scanning.PollAsync(TimeSpan.FromMilliseconds(20));
        return hides;

        bool Scan(ReadOnlyMemory<byte> batch)
        {
            var header = new RecordBatchHeader(batch.Span);
            hides |= header.BaseOffset.Value < open.GetValueOrDefault(header.ProducerId.Value, long.MaxValue);
            return true;
        }
    }

    /// <summary>Returns the next record; null if there is none within a time.</summary>
    /// <exception cref="ObjectDisposedException">The cluster has ended.</exception>
    public async Task<TestRecord?> NextAsync(TimeSpan time)
    {
        TestRecord? next = null;
        await poll.UntilAsync(async () => (next = await TakeAsync()) is not null, time);
        return next;
    }

    /// <summary>
    /// Returns all unread records up to the present end of the topic; null if they do not come within a time. Waits for transactions that
    /// are open, because they hide all later records.
    /// </summary>
    /// <exception cref="TimeoutException">A transaction stays open.</exception>
    public async Task<IReadOnlyList<TestRecord>?> ToEndAsync(TimeSpan time)
    {
        if (await EndsAsync(IsolationLevel.ReadUncommitted, time) is not { } ends)
            return null;
        ListedOffset? open = null;
        async Task<bool> AreStableAsync()
        {
            IReadOnlyList<ListedOffset>? stable = await EndsAsync(IsolationLevel.ReadCommitted, time);
            open = stable?.FirstOrDefault(each => ends.Any(end => end.Partition == each.Partition && each.Offset < end.Offset));
            return stable is not null && open is null;
        }

        if (!await poll.UntilAsync(AreStableAsync, time))
            return open is null
                ? null
                : throw new TimeoutException(
                    $"{open.Partition} cannot be read beyond offset {open.Offset}: a transaction is still open there after {time.TotalSeconds:0.#} s. Commit or abort it first"
                );
        long begin = poll.Begin();
        while (ends.Any(end => (consumer.Position(end.Partition) ?? 0) < end.Offset))
        {
            if (poll.IsOver(begin, time))
                return null;
            await FetchAsync();
        }

        TestRecord[] records = [.. unread];
        unread.Clear();
        return records;
    }

    /// <summary>Ends the reader, also while callers wait for a record.</summary>
    public async ValueTask DisposeAsync()
    {
        isDisposed = true;
        await turn.WaitAsync();
        try
        {
            ended.Cancel();
            if (partitionCount is not null)
                await partitionCount;
            await consumer.DisposeAsync();
        }
        finally
        {
            turn.Release();
        }
    }

    // Returns null if a partition has no leader within the time.
    private async Task<IReadOnlyList<ListedOffset>?> EndsAsync(IsolationLevel isolation, TimeSpan time)
    {
        IReadOnlyList<ListedOffset> ends = [];
        bool areKnown = await poll.UntilAsync(
            async () =>
            {
                ends = await client.Admin.Partitions.ListOffsetsAsync(consumer.Assignment, OffsetSpec.Latest, isolation);
                return ends.All(static end => end.Error == ErrorCode.None);
            },
            time
        );
        return areKnown ? ends : null;
    }

    // Returns null if there is no record yet.
    private async Task<TestRecord?> TakeAsync()
    {
        await turn.WaitAsync();
        try
        {
            ObjectDisposedException.ThrowIf(isDisposed, typeof(TestKafka));
            if (unread.Count == 0)
            {
                await AssignNewPartitionsAsync();
                await FetchAsync();
            }

            return unread.TryDequeue(out TestRecord? next) ? next : null;
        }
        finally
        {
            turn.Release();
        }
    }

    // Does not wait for the answer: a node that hangs must not delay the records of the others.
    private async Task AssignNewPartitionsAsync()
    {
        if (partitionCount is null && poll.IsOver(countedAt, CountInterval))
            partitionCount = CountPartitionsAsync();
        if (partitionCount is not { IsCompleted: true } answer)
            return;
        partitionCount = null;
        countedAt = poll.Begin();
        int count = await answer;
        if (count > consumer.Assignment.Count)
            consumer.Assign(Enumerable.Range(0, count).Select(number => new TopicPartition(topic, number)));
    }

    // Returns 0 if there is no answer.
    private async Task<int> CountPartitionsAsync()
    {
        try
        {
            return (await client.Admin.Topics.DescribeAsync([topic], ended.Token))[0].Partitions.Count;
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            return 0;
        }
    }

    private async Task FetchAsync()
    {
        foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromMilliseconds(100)))
            unread.Enqueue(new TestRecord(record));
    }
}
