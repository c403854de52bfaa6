using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Operations;
using Moldau.Operations.Records;
using Moldau.Protocol;
using Moldau.Web.Schemas;

namespace Moldau.Web.Records;

/// <summary>
/// Reads partitions in ranges from a position on, towards the newest or the oldest record. Partitions that do not answer keep their
/// position, and are listed in <see cref="Unread"/>.
/// </summary>
internal sealed class RecordScan : IAsyncDisposable
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(500);

    private readonly IClusterAccess cluster;
    private readonly ConsoleSchemas schemas;
    private readonly SearchPace pace;
    private readonly Consumer consumer;
    private readonly bool isBackwards;
    private readonly BatchSkipper skipper;

    // The records between the two are left to read.
    private readonly Dictionary<TopicPartition, (long From, long To)> left = [];

    // A partition whose bounds are unknown has no entry in the ranges above.
    private readonly OrderedDictionary<TopicPartition, ErrorCode> unread = [];

    private RecordScan(IClusterAccess cluster, bool isBackwards)
    {
        this.cluster = cluster;
        pace = new SearchPace(cluster);
        schemas = ConsoleSchemas.Of(cluster);
        this.isBackwards = isBackwards;
        skipper = new BatchSkipper(() => consumer!.Wake());
        consumer = new Consumer(
            cluster.Client,
            new ConsumerOptions
            {
                AutoCommit = false,
                OffsetReset = OffsetReset.Earliest,
                AllowTopicCreation = false,
                SkipsBatch = skipper.Skips,
                // Producers on the same socket thread of the broker wait while it sends a response.
                FetchBytesMax = 256 * 1024,
                // A fetch that has read ahead to the end of the log holds up the one for the next, older range.
                FetchWaitMax = TimeSpan.FromMilliseconds(20),
            }
        );
    }

    /// <summary>Gets the offsets that are left to read, also in partitions that have stopped answering. Not each has a record.</summary>
    public long Left => left.Values.Sum(static range => range.To - range.From);

    /// <summary>Gets whether a partition that answers has offsets left.</summary>
    public bool CanContinue => left.Keys.Any(IsOpen);

    /// <summary>Gets the partitions that do not answer, in the order in which they were left out.</summary>
    public IReadOnlyList<int> Unread => [.. unread.Keys.Select(static each => each.Partition)];

    /// <summary>Gets where the next range begins in each partition that has one; null in a partition whose bounds are unknown.</summary>
    public IEnumerable<(int Partition, long? Offset)> Positions =>
        left.Where(static each => each.Value.From < each.Value.To)
            .Select(each => (each.Key.Partition, (long?)(isBackwards ? each.Value.To : each.Value.From)))
            .Concat(unread.Keys.Except(left.Keys).Select(static each => (each.Partition, (long?)null)))
            .Order();

    /// <summary>Begins at positions.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="partitions">The partitions.</param>
    /// <param name="isBackwards">Whether to read from newer records to older ones.</param>
    /// <param name="start">Returns where to begin in a partition with these bounds.</param>
    public static async Task<RecordScan> BeginAsync(
        IClusterAccess cluster,
        IReadOnlyCollection<TopicPartition> partitions,
        bool isBackwards,
        Func<TopicPartition, (long First, long End), long> start
    )
    {
        Task<IReadOnlyList<ListedOffset>> firsts = cluster.Admin.Partitions.ListOffsetsAsync(
            partitions,
            OffsetSpec.Earliest,
            cancellation: cluster.Cancellation
        );
        Dictionary<TopicPartition, ListedOffset> ends = (
            await cluster.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest, cancellation: cluster.Cancellation)
        ).ToDictionary(static end => end.Partition);
        var scan = new RecordScan(cluster, isBackwards);
        foreach (ListedOffset first in await firsts)
        {
            ListedOffset end = ends[first.Partition];
            if (first.Error != ErrorCode.None || end.Error != ErrorCode.None)
            {
                scan.LeaveOut(first.Partition, first.Error != ErrorCode.None ? first.Error : end.Error);
                continue;
            }

            long at = Math.Clamp(start(first.Partition, (first.Offset, end.Offset)), first.Offset, end.Offset);
            scan.left[first.Partition] = isBackwards ? (first.Offset, at) : (at, end.Offset);
        }

        scan.consumer.Assign(scan.left.Keys);
        return scan;
    }

    /// <summary>Returns the beginning of a sentence that names partitions that do not answer.</summary>
    public static string Describe(IReadOnlyList<int> partitions) =>
        partitions is [int one] ? $"Partition {one} does not answer" : $"Partitions {string.Join(", ", partitions.Order())} do not answer";

    /// <summary>Adds a partition to <see cref="Unread"/>. It is not asked again.</summary>
    public void LeaveOut(TopicPartition partition, ErrorCode reason) => unread[partition] = reason;

    /// <summary>Reads the next range of each partition. Returns the selected records, in the order of the scan.</summary>
    /// <param name="span">The size of the range.</param>
    /// <param name="filter">Selects records.</param>
    /// <param name="limit">The maximum number of records. The next range begins with those beyond it.</param>
    public async Task<IReadOnlyList<FoundRecord>> NextAsync(long span, ContentFilter filter, int limit)
    {
        Dictionary<TopicPartition, RangeRecords> ranges = [];
        foreach ((TopicPartition partition, (long from, long to)) in left)
        {
            if (!IsOpen(partition))
            {
                consumer.Pause(partition);
                continue;
            }

            (long begin, long end) = isBackwards ? (Math.Max(from, to - span), to) : (from, Math.Min(to, from + span));
            ranges[partition] = new RangeRecords(begin, end, isBackwards, limit);
            consumer.Resume(partition);
            consumer.Seek(partition, begin);
        }

        await ReadAsync(ranges.ToDictionary(static each => each.Key, static each => each.Value.End), filter, record =>
        {
            ranges[record.Partition].Add(FoundRecord.Of(record));
            return Task.CompletedTask;
        });
        // The part of a range that has arrived is dropped: backwards, the missing records come before it.
        foreach (TopicPartition partition in unread.Keys)
            ranges.Remove(partition);
        List<FoundRecord> found = Merge(ranges, limit);
        foreach ((TopicPartition partition, RangeRecords range) in ranges)
            left[partition] = isBackwards ? (left[partition].From, range.Next) : (range.Next, left[partition].To);
        return found;
    }

    /// <summary>Reads everything that is left, each partition from its oldest record on.</summary>
    /// <param name="filter">Selects records.</param>
    /// <param name="take">Takes each selected record.</param>
    public async Task ReadAllAsync(ContentFilter filter, Func<PrintedRecord, Task> take)
    {
        Dictionary<TopicPartition, long> ends = [];
        foreach ((TopicPartition partition, (long from, long to)) in left.Where(static each => each.Value.From < each.Value.To))
        {
            ends[partition] = to;
            consumer.Seek(partition, from);
        }

        foreach (TopicPartition empty in left.Keys.Except(ends.Keys))
            consumer.Pause(empty);
        await ReadAsync(ends, filter, take);
    }

    /// <summary>Reads the record at an offset. Returns null if it does not exist any more.</summary>
    /// <exception cref="KafkaTimeoutException">The partition does not answer.</exception>
    /// <exception cref="KafkaException">The brokers refuse the read, for example for lack of a permission.</exception>
    public static async Task<ConsumedRecord?> FindAsync(IClusterAccess cluster, TopicPartition partition, long offset)
    {
        await using RecordScan scan = await BeginAsync(cluster, [partition], isBackwards: false, (_, _) => offset);
        ErrorCode error = scan.unread.TryGetValue(partition, out ErrorCode reason) ? reason : ErrorCode.None;
        // With the API of the read: its permission includes that to look up the offsets.
        if (error is not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException))
            throw error.IsRetriable() ? Silent() : KafkaException.Of(error, $"fetch from {partition}", ApiKey.Fetch);
        if (!scan.left.TryGetValue(partition, out var range) || range.From != offset || range.To <= offset)
            return null;
        scan.consumer.Seek(partition, offset);
        long begun = cluster.Time.GetTimestamp();
        while (cluster.Time.GetElapsedTime(begun) < cluster.Timeout && (scan.consumer.Position(partition) ?? 0) <= offset)
        {
            foreach (ConsumedRecord record in await scan.consumer.PollAsync(PollTimeout, cluster.Cancellation))
                return record.Offset == offset ? record : null;
        }

        if (scan.consumer.Position(partition) > offset)
            return null;
        throw Silent();

        KafkaTimeoutException Silent() => new($"{Describe([partition.Partition])}. Try again later.");
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => consumer.DisposeAsync();

    private bool IsOpen(TopicPartition partition) => left[partition].From < left[partition].To && !unread.ContainsKey(partition);

    // Takes the selected records before an end of each partition.
    private async Task ReadAsync(Dictionary<TopicPartition, long> ends, ContentFilter filter, Func<PrintedRecord, Task> take)
    {
        // Once is enough: the records before the ends were written before the scan began, and their schemas before them.
        schemas.OnFetched();
        skipper.Filter = filter;
        HashSet<TopicPartition> open = [.. ends.Keys];
        long progressAt = cluster.Time.GetTimestamp();
        // A partition that has lost its leader meanwhile must not hold up the others for ever.
        while (open.Count > 0 && cluster.Time.GetElapsedTime(progressAt) < cluster.Timeout)
        {
            if (!filter.TakesAll)
                await pace.PauseIfDueAsync();
            IReadOnlyList<ConsumedRecord> polled = await consumer.PollAsync(PollTimeout, cluster.Cancellation);
            foreach (ConsumedRecord record in polled)
            {
                if (record.Offset >= ends.GetValueOrDefault(record.Partition))
                    continue;
                PrintedRecord decoded = await schemas.DecodeAsync(PrintedRecord.Of(record));
                if (filter.Matches(decoded))
                    await take(decoded);
            }

            // After the records were taken: a slow download is no silence of the brokers.
            if (skipper.TakeProgress() || polled.Count > 0)
                progressAt = cluster.Time.GetTimestamp();
            foreach (TopicPartition partition in open.Where(each => (consumer.Position(each) ?? 0) >= ends[each]).ToArray())
            {
                open.Remove(partition);
                consumer.Pause(partition);
            }
        }

        foreach (TopicPartition partition in open)
            LeaveOut(partition, ErrorCode.RequestTimedOut);
    }

    // The records of a partition stay in the order of their offsets, so that the next range has all that do not fit in here.
    private List<FoundRecord> Merge(Dictionary<TopicPartition, RangeRecords> ranges, int limit)
    {
        var heads = new PriorityQueue<RangeRecords, long>();
        foreach (RangeRecords range in ranges.Values)
            Offer(range);
        List<FoundRecord> found = [];
        while (found.Count < limit && heads.TryDequeue(out RangeRecords? range, out _))
        {
            found.Add(range.Take());
            Offer(range);
        }

        return found;

        void Offer(RangeRecords range)
        {
            if (range.Head is { } head)
                heads.Enqueue(range, isBackwards ? -head.TimestampMs : head.TimestampMs);
        }
    }
}
