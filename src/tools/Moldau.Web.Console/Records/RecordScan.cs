using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Operations;
using Moldau.Operations.Clusters;
using Moldau.Operations.Records;
using Moldau.Protocol;

namespace Moldau.Web.Records;

/// <summary>
/// Reads partitions in ranges from a position on, towards the newest or the oldest record. Partitions that do not answer keep their
/// position, and are listed in <see cref="Unread"/>.
/// </summary>
internal sealed class RecordScan : IAsyncDisposable
{
    // The offsets of a partition that a search reads at a time.
    private const int FirstSpan = 1000,
        LargestSpan = 50_000;

    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(100);

    private readonly IClusterAccess cluster;
    private readonly IClusterAccess lookups;
    private readonly SearchPace pace;
    private readonly Consumer consumer;
    private readonly bool isBackwards,
        showsUncommitted;
    private readonly TransactionLookup transactions;
    private readonly SortedSet<string> hidden = new(StringComparer.Ordinal);
    private readonly BatchSkipper skipper;
    private readonly ColdRanges cold;
    private readonly TailConnections? connections;
    private readonly int? borrowed;
    private readonly long begunAt;

    // The records between the two are left to read.
    private readonly Dictionary<TopicPartition, (long From, long To)> left = [];

    // A partition whose bounds are unknown has no entry in the ranges above.
    private readonly OrderedDictionary<TopicPartition, ErrorCode> unread = [];
    private readonly IReadOnlyList<FieldColumn> columns;

    // The latest range of each partition. Its selected records wait until the other partitions have been read as far in time.
    private readonly Dictionary<TopicPartition, RangeRecords> latest = [];

    private RecordScan(ScanOptions options, ColdRanges cold, long begunAt)
    {
        this.cold = cold;
        this.begunAt = begunAt;
        (cluster, lookups, Deserializer) = (options.Reader, options.Cluster, options.Deserializer);
        (isBackwards, showsUncommitted, columns) = (options.IsBackwards, options.ShowsUncommitted, options.Columns);
        pace = new SearchPace(cluster);
        transactions = new TransactionLookup(cluster);
        skipper = new BatchSkipper(() => consumer!.Wake());
        (connections, borrowed) = (options.Connections, options.Connections?.Rent(cluster.Client));
        consumer = new Consumer(
            cluster.Client,
            new ConsumerOptions
            {
                AutoCommit = false,
                OffsetReset = OffsetReset.Earliest,
                IsolationLevel = IsolationLevel.ReadUncommitted,
                AllowTopicCreation = false,
                SkipsBatch = skipper.Skips,
                FetchOwner = borrowed,
                // Producers on the same socket thread of the broker wait while it sends a response.
                FetchBytesMax = 256 * 1024,
                // A fetch that has read ahead to the end of the log holds up the one for the next, older range.
                FetchWaitMax = TimeSpan.FromMilliseconds(20),
            }
        );
    }

    /// <summary>Gets what decodes the records.</summary>
    public RecordDeserializer Deserializer { get; }

    /// <summary>Gets the offsets that are left to read, also in partitions that have stopped answering. Not each has a record.</summary>
    public long Left => left.Values.Sum(static range => range.To - range.From);

    /// <summary>Gets the offsets that are left to read in the partitions that answer.</summary>
    public long Readable => left.Where(each => IsOpen(each.Key)).Sum(static each => each.Value.To - each.Value.From);

    /// <summary>Gets the number of selected records that were not returned, because another partition may have some before them.</summary>
    public int Waiting => latest.Values.Sum(static range => range.Count);

    /// <summary>Gets the partitions that do not answer, in the order in which they were left out.</summary>
    public IReadOnlyList<int> Unread => [.. unread.Keys.Select(static each => each.Partition)];

    /// <summary>Gets the states of the transactions whose records were selected, but are hidden.</summary>
    public IReadOnlyCollection<string> Hidden => hidden;

    /// <summary>Gets where the next range begins in each partition that has one; null in a partition whose bounds are unknown.</summary>
    public IEnumerable<(int Partition, long? Offset)> Positions =>
        left.Where(static each => each.Value.From < each.Value.To)
            .Select(each => (each.Key.Partition, (long?)(isBackwards ? each.Value.To : each.Value.From)))
            .Concat(unread.Keys.Except(left.Keys).Select(static each => (each.Partition, (long?)null)))
            .Order();

    /// <summary>Begins to read.</summary>
    /// <param name="options">How to read.</param>
    /// <param name="partitions">The partitions.</param>
    /// <param name="select">Returns the offsets to read in a partition with these bounds. What lies outside of them is cut off.</param>
    public static async Task<RecordScan> BeginAsync(
        ScanOptions options,
        IReadOnlyCollection<TopicPartition> partitions,
        Func<TopicPartition, (long First, long End), (long From, long To)> select
    )
    {
        long begunAt = options.Cluster.Time.GetTimestamp();
        PartitionAdmin logs = options.Cluster.Admin.Partitions;
        CancellationToken cancellation = options.Cluster.Cancellation;
        Task<IReadOnlyList<ListedOffset>> firsts = logs.ListOffsetsAsync(partitions, OffsetSpec.Earliest, cancellation: cancellation);
        Task<Dictionary<TopicPartition, long>> localStarts = TierOffsets.ListAsync(
            options.Cluster,
            partitions,
            OffsetSpec.EarliestLocal,
            options.Cluster.Timeout
        );
        Dictionary<TopicPartition, ListedOffset> ends = (
            await logs.ListOffsetsAsync(partitions, OffsetSpec.Latest, options.Ends, cancellation)
        ).ToDictionary(static end => end.Partition);
        var scan = new RecordScan(options, new ColdRanges(await localStarts), begunAt);
        foreach (ListedOffset first in await firsts)
        {
            ListedOffset end = ends[first.Partition];
            if (first.Error != ErrorCode.None || end.Error != ErrorCode.None)
            {
                scan.LeaveOut(first.Partition, first.Error != ErrorCode.None ? first.Error : end.Error);
                continue;
            }

            // The two look-ups are not at the same moment, and retention may have passed the end.
            long last = Math.Max(first.Offset, end.Offset);
            (long from, long to) = select(first.Partition, (first.Offset, last));
            scan.left[first.Partition] = (Math.Clamp(from, first.Offset, last), Math.Clamp(to, first.Offset, last));
        }

        scan.consumer.Assign(scan.left.Keys);
        return scan;
    }

    /// <summary>Returns the beginning of a sentence about the partitions of <see cref="Unread"/>, with their brokers.</summary>
    public string DescribeUnread() => Describe([.. unread.Keys]);

    /// <summary>Adds a partition to <see cref="Unread"/>. It is not asked again.</summary>
    public void LeaveOut(TopicPartition partition, ErrorCode reason) => unread[partition] = reason;

    /// <summary>Adds a partition to <see cref="Unread"/> because the object store does not answer.</summary>
    public void LeaveOutCold(TopicPartition partition)
    {
        cold.Miss(partition);
        LeaveOut(partition, ErrorCode.RequestTimedOut);
    }

    /// <summary>Reads growing ranges of all partitions, and returns the selected records as soon as their place in the order is known.</summary>
    /// <param name="filter">Selects records.</param>
    /// <param name="limit">The maximum number of records.</param>
    /// <param name="time">The time after which no further range is begun.</param>
    public async IAsyncEnumerable<IReadOnlyList<FoundRecord>> SearchAsync(ContentFilter filter, int limit, TimeSpan time)
    {
        long begun = cluster.Time.GetTimestamp(),
            span = filter.TakesAll ? limit : FirstSpan;
        while (limit > 0 && left.Keys.Any(IsOpen) && cluster.Time.GetElapsedTime(begun) < time)
        {
            IReadOnlyList<FoundRecord> found = await NextAsync(span, filter, limit);
            (limit, span) = (limit - found.Count, Math.Min(span * 2, LargestSpan));
            yield return found;
        }
    }

    /// <summary>Returns records that are <see cref="Waiting"/>, for a caller that does not continue the scan.</summary>
    public IReadOnlyList<FoundRecord> TakeWaiting(int limit) => Merge(limit, waitsForOthers: false);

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
        await ReadAsync(ends, filter, static _ => { }, take);
    }

    /// <summary>Reads the record at an offset, with the state of its transaction. Returns null if it does not exist any more.</summary>
    /// <exception cref="KafkaTimeoutException">The partition does not answer.</exception>
    /// <exception cref="KafkaException">The brokers refuse the read, for example for lack of a permission.</exception>
    public static async Task<(ConsumedRecord Record, string? Transaction)?> FindAsync(
        ScanOptions options,
        TopicPartition partition,
        long offset
    )
    {
        IClusterAccess cluster = options.Reader;
        await using RecordScan scan = await BeginAsync(options, [partition], (_, log) => (offset, log.End));
        ErrorCode error = scan.unread.TryGetValue(partition, out ErrorCode reason) ? reason : ErrorCode.None;
        // With the API of the read: its permission includes that to look up the offsets.
        if (error is not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException))
            throw error.IsRetriable() || error == ErrorCode.BrokerNotAvailable
                ? Silent()
                : KafkaException.Of(error, $"fetch from {partition}", ApiKey.Fetch);
        if (!scan.left.TryGetValue(partition, out var range) || range.From != offset || range.To <= offset)
            return null;
        scan.consumer.Seek(partition, offset);
        long begun = cluster.Time.GetTimestamp();
        while (cluster.Time.GetElapsedTime(begun) < cluster.Timeout && (scan.consumer.Position(partition) ?? 0) <= offset)
        {
            foreach (ConsumedRecord record in await scan.consumer.PollAsync(PollTimeout, cluster.Cancellation))
                return record.Offset == offset ? (record, await scan.TransactionOfAsync(record)) : null;
        }

        if (scan.consumer.Position(partition) > offset)
            return null;
        if (offset < scan.cold.LocalStartOf(partition))
            scan.cold.Miss(partition);
        throw Silent();

        KafkaTimeoutException Silent() => new($"{scan.Describe([partition])}. Try again later.");
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await consumer.DisposeAsync();
        // A partition without bounds was not fetched.
        if (borrowed is { } owner)
            await connections!.ReturnAsync(cluster.Client, owner, isResponsive: !unread.Keys.Any(left.ContainsKey));
    }

    private string Describe(TopicPartition[] partitions) =>
        string.Join(". ", partitions.GroupBy(cold.IsMissed).Select(same => Describe([.. same], isCold: same.Key)));

    // Without a leader, a partition waits for those of its replicas that are down. One that runs is not to blame.
    private string Describe(TopicPartition[] partitions, bool isCold)
    {
        ClusterSnapshot known = lookups.Client.Snapshot;
        IReadOnlyList<int> silent = lookups.Client.Cluster.Links.SilentSince(begunAt);
        bool IsDown(int broker) => known.Broker(broker) is null || silent.Contains(broker);
        int[] brokers =
        [
            .. partitions
                .Select(known.Partition)
                .SelectMany(each => each is { LeaderId: >= 0 } ? [each.LeaderId] : each?.Replicas.Where(IsDown) ?? [])
                .Distinct()
                .Order(),
        ];
        string numbers = string.Join(", ", partitions.Select(static each => each.Partition).Order()),
            where = brokers.Length == 0 ? " (no leader)" : $" (broker {string.Join(", ", brokers)})";
        if (isCold)
            return $"The object store does not answer for the older records of partition{(partitions.Length == 1 ? "" : "s")} "
                + $"{numbers}{where}";
        return partitions.Length == 1 ? $"Partition {numbers} does not answer{where}" : $"Partitions {numbers} do not answer{where}";
    }

    private bool IsOpen(TopicPartition partition) => left[partition].From < left[partition].To && !unread.ContainsKey(partition);

    // Reads the next range of each partition. The range after it begins with the selected records beyond the limit.
    private async Task<IReadOnlyList<FoundRecord>> NextAsync(long span, ContentFilter filter, int limit)
    {
        bool wasStoreSilent = cold.IsStoreSilent;
        Dictionary<TopicPartition, RangeRecords> ranges = SeekRanges(span, limit);
        skipper.Kept = left.Count > 1 ? [.. ranges.Values.Select(static range => range.Last).Order()] : [];
        await ReadAsync(
            ranges.ToDictionary(static each => each.Key, static each => each.Value.End),
            filter,
            record => ranges[record.Partition].See(record.TimestampMs),
            record =>
            {
                ranges[record.Partition].Add(FoundRecord.Of(record, columns));
                return Task.CompletedTask;
            }
        );
        if (cold.IsStoreSilent && !wasStoreSilent)
        {
            // Once more, for what those partitions have on the disks.
            foreach (TopicPartition partition in ranges.Keys.Where(cold.IsMissed))
                unread.Remove(partition);
            return await NextAsync(span, filter, limit);
        }

        // The part of a range that has arrived is dropped: backwards, the missing records come before it.
        foreach (TopicPartition partition in unread.Keys)
            ranges.Remove(partition);
        foreach ((TopicPartition partition, RangeRecords range) in ranges)
        {
            latest[partition] = range;
            Advance(partition);
            if (cold.IsMissed(partition))
                LeaveOutCold(partition);
        }

        return Merge(limit, waitsForOthers: true);
    }

    private void Advance(TopicPartition partition) =>
        left[partition] = isBackwards ? (left[partition].From, latest[partition].Next) : (latest[partition].Next, left[partition].To);

    private Dictionary<TopicPartition, RangeRecords> SeekRanges(long span, int limit)
    {
        Dictionary<TopicPartition, RangeRecords> ranges = [];
        foreach ((TopicPartition partition, (long from, long to)) in left)
        {
            if (latest.GetValueOrDefault(partition)?.Head is not null)
            {
                consumer.Pause(partition);
                continue;
            }

            (long begin, long end) = isBackwards ? (Math.Max(from, to - span), to) : (from, Math.Min(to, from + span));
            if (IsOpen(partition) && cold.IsStoreSilent && begin < cold.LocalStartOf(partition))
            {
                begin = cold.LocalStartOf(partition);
                if (isBackwards && begin < end)
                    cold.Miss(partition);
                else
                    LeaveOutCold(partition);
            }

            if (!IsOpen(partition))
            {
                consumer.Pause(partition);
                continue;
            }

            ranges[partition] = new RangeRecords(begin, end, isBackwards, limit);
            consumer.Resume(partition);
            consumer.Seek(partition, begin);
        }

        return ranges;
    }

    // Sees the records before an end of each partition, unless their batch is skipped, and takes the selected ones.
    private async Task ReadAsync(
        Dictionary<TopicPartition, long> ends,
        ContentFilter filter,
        Action<ConsumedRecord> see,
        Func<PrintedRecord, Task> take
    )
    {
        // Once is enough: the records before the ends were written before the scan began, and their schemas before them.
        Deserializer.OnFetched();
        skipper.Filter = Deserializer.IsAutomatic ? filter : null;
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
                see(record);
                if (await SelectAsync(record, filter) is { } selected)
                    await take(selected);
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
        {
            if (consumer.Position(partition) < cold.LocalStartOf(partition))
                cold.Miss(partition);
            LeaveOut(partition, ErrorCode.RequestTimedOut);
        }
    }

    private async ValueTask<PrintedRecord?> SelectAsync(ConsumedRecord record, ContentFilter filter)
    {
        PrintedRecord decoded = await Deserializer.DecodeAsync(PrintedRecord.Of(record));
        if (!filter.Matches(decoded))
            return null;
        string? state = await TransactionOfAsync(record);
        if (state is null || showsUncommitted)
            return decoded with { Transaction = state };
        hidden.Add(state);
        return null;
    }

    private ValueTask<string?> TransactionOfAsync(ConsumedRecord record) =>
        skipper.HasSeenTransaction ? transactions.StateOfAsync(record.Partition, record.Offset) : default;

    // The records of a partition stay in the order of their offsets, so that the next range has all that do not fit in here.
    private List<FoundRecord> Merge(int limit, bool waitsForOthers)
    {
        // A partition without a selected record takes part with the time that it has reached, and ends the merge there.
        var heads = new PriorityQueue<TopicPartition, (long Rank, bool IsUnread)>();
        foreach (TopicPartition partition in latest.Keys)
            Offer(partition);
        List<FoundRecord> found = [];
        while (found.Count < limit && heads.TryDequeue(out TopicPartition partition, out var place) && !place.IsUnread)
        {
            found.Add(latest[partition].Take());
            Advance(partition);
            Offer(partition);
        }

        return found;

        void Offer(TopicPartition partition)
        {
            RangeRecords range = latest[partition];
            if (range.Head is { } head)
                heads.Enqueue(partition, (RankOf(head.TimestampMs), false));
            else if (waitsForOthers && IsOpen(partition))
                heads.Enqueue(partition, (range.ReachedMs is { } reached ? RankOf(reached) : long.MinValue, true));
        }

        long RankOf(long timestampMs) => isBackwards ? -timestampMs : timestampMs;
    }
}
