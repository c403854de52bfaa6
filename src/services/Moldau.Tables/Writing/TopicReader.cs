using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.DataFiles;
using Moldau.Protocol;
using Moldau.Tables.Lake;
using Moldau.Tables.Working;

namespace Moldau.Tables.Writing;

/// <summary>
/// Reads the committed records of a topic from a checkpoint on, and knows how far the caller has got. It never skips or repeats an offset
/// without returning a gap.
/// </summary>
internal sealed class TopicReader(WorkerContext context, Checkpoint start) : IAsyncDisposable
{
    private readonly Consumer consumer = new(
        context.Client,
        Options with
        {
            FetchBytesMax = Math.Clamp(context.BatchBytesMax / 4, 1 << 19, 8 << 20),
        }
    );
    private readonly List<long> offsets = [.. start.Offsets];
    private readonly List<long> epochs = [.. start.Epochs];

    // The partitions that are assigned, with their last stable offsets as far as they are known.
    private readonly Dictionary<TopicPartition, long> ends = [];
    private string? topicId = start.TopicId;

    public static ConsumerOptions Options { get; } =
        new()
        {
            IsolationLevel = IsolationLevel.ReadCommitted,
            OffsetReset = OffsetReset.None,
            AllowTopicCreation = false,
        };

    /// <summary>Gets the sum of the offsets at which a new table has begun, which are no lag.</summary>
    public long StartSum { get; private set; }

    /// <summary>Returns a checkpoint with the offsets that the caller has reached.</summary>
    public Checkpoint Mark(Checkpoint checkpoint) => checkpoint with { TopicId = topicId, Offsets = [.. offsets], Epochs = [.. epochs] };

    public bool IsAt(Checkpoint checkpoint) => topicId == checkpoint.TopicId && offsets.SequenceEqual(checkpoint.Offsets);

    /// <summary>Returns whether a topic has partitions with a leader that are not read.</summary>
    public bool Lacks(TopicMetadata topic) => Unread(topic).Any();

    /// <summary>Begins to read those partitions, and returns where their logs do not continue at the offsets.</summary>
    public async Task<List<TableGap>> AssignAsync(TopicMetadata topic, CancellationToken cancellation)
    {
        PartitionMetadata[] unread = [.. Unread(topic)];
        TopicPartition[] added = [.. unread.Select(each => new TopicPartition(topic.Name, each.Number))];
        Dictionary<TopicPartition, long> starts = await context.Topics.ListOffsetsAsync(added, OffsetSpec.Earliest, default, cancellation);
        Dictionary<TopicPartition, long> stable = await context.Topics.ListOffsetsAsync(
            added,
            OffsetSpec.Latest,
            IsolationLevel.ReadCommitted,
            cancellation
        );
        List<TableGap> gaps = Adopt(topic);
        await using var search = new TruncationSearch(context.Client);
        foreach ((TopicPartition partition, PartitionMetadata metadata) in added.Zip(unread))
        {
            (int number, long first) = (partition.Partition, starts[partition]);
            StartSum += offsets[number] == Checkpoint.Unknown ? first : 0;
            long wanted = offsets[number] = offsets[number] == Checkpoint.Unknown ? first : offsets[number];
            long next = Math.Max(first, stable[partition] >= wanted ? wanted : await FindEndAsync(partition, cancellation));
            if (epochs[number] >= 0 && metadata.LeaderEpoch > epochs[number])
                next = await search.FindAsync(partition, first, next, epochs[number], cancellation);
            if (next != wanted)
                gaps.Add(
                    new TableGap(
                        next > wanted ? GapKind.Removed : GapKind.Truncated,
                        number,
                        Math.Min(next, wanted),
                        Math.Max(next, wanted),
                        context.Now
                    )
                );
            (offsets[number], ends[partition]) = (next, stable[partition]);
        }
        consumer.Assign(ends.Keys);
        foreach (TopicPartition partition in added)
            consumer.Seek(partition, offsets[partition.Partition]);
        return gaps;
    }

    /// <summary>Returns the next records; null if a partition must be assigned again, because its log does not continue.</summary>
    public async Task<IReadOnlyList<ConsumedRecord>?> PollAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        if (ends.Count == 0)
        {
            await context.Scheduler.Delay(timeout, cancellation);
            return null;
        }
        try
        {
            return await consumer.PollAsync(timeout, cancellation);
        }
        catch (OffsetOutOfRangeException e)
        {
            ends.Remove(e.Partition);
            consumer.Assign(ends.Keys);
            return null;
        }
    }

    /// <summary>Asks the leaders where the partitions end, which a fetch that hangs would never tell.</summary>
    public async Task RefreshEndsAsync(TopicMetadata topic, CancellationToken cancellation)
    {
        TopicPartition[] led =
        [
            .. topic
                .Partitions.Where(static each => each.LeaderId >= 0)
                .Select(each => new TopicPartition(topic.Name, each.Number))
                .Where(ends.ContainsKey),
        ];
        foreach (
            (TopicPartition partition, long end) in await context.Topics.ListOffsetsAsync(
                led,
                OffsetSpec.Latest,
                IsolationLevel.ReadCommitted,
                cancellation
            )
        )
            ends[partition] = end;
    }

    /// <summary>Notes that the caller has a record.</summary>
    public void Pass(in ConsumedRecord record) =>
        (offsets[record.Partition.Partition], epochs[record.Partition.Partition]) = (record.Offset + 1, record.LeaderEpoch);

    /// <summary>Moves past markers and aborted records, when the caller has all polled records. Returns the sum of the topic's ends.</summary>
    public long CatchUp()
    {
        long behind = 0;
        foreach ((TopicPartition partition, long end) in ends)
        {
            long offset = offsets[partition.Partition] = Math.Max(offsets[partition.Partition], consumer.Position(partition) ?? 0);
            behind += Math.Max(0, Math.Max(end, consumer.EndOffset(partition) ?? 0) - offset);
        }
        return behind + offsets.Sum(static offset => Math.Max(0, offset));
    }

    public ValueTask DisposeAsync() => consumer.DisposeAsync();

    private IEnumerable<PartitionMetadata> Unread(TopicMetadata topic) =>
        topic.Partitions.Where(each => each.LeaderId >= 0 && !ends.ContainsKey(new TopicPartition(topic.Name, each.Number)));

    // Returns the table's offset, or the end of a log that has lost it. Only an election truncates a log, so a leader with no later epoch
    // than the table's last record is one that does not know yet that it was replaced. Its last stable offset proves nothing either.
    private async Task<long> FindEndAsync(TopicPartition partition, CancellationToken cancellation)
    {
        (long wanted, long epoch) = (offsets[partition.Partition], epochs[partition.Partition]);
        ListedOffset end = (await context.Topics.ListAsync([partition], OffsetSpec.Latest, IsolationLevel.ReadUncommitted, cancellation))[
            0
        ];
        return end.Offset >= wanted || end.LeaderEpoch > epoch || end.LeaderEpoch < 0
            ? Math.Min(wanted, end.Offset)
            : throw new TableException(
                TableFailure.Topic,
                $"the leader of {partition} ends at offset {end.Offset} in epoch {end.LeaderEpoch}, and the table has the offsets before "
                    + $"{wanted} from epoch {epoch}: the table waits for a later leader"
            );
    }

    // A new table begins with the oldest records that exist. Later partitions and topics begin at zero.
    private List<TableGap> Adopt(TopicMetadata topic)
    {
        List<TableGap> gaps = [];
        if (topicId is not null && topicId != topic.Id.ToString())
        {
            gaps.Add(new TableGap(GapKind.TopicRecreated, -1, -1, -1, context.Now));
            offsets.Clear();
            epochs.Clear();
        }
        while (offsets.Count < topic.Partitions.Count)
        {
            offsets.Add(topicId is null ? Checkpoint.Unknown : 0);
            epochs.Add(-1);
        }
        topicId = topic.Id.ToString();
        return gaps;
    }
}
