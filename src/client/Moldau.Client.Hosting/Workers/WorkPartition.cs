using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Hosting.Workers;

/// <summary>Represents a partition from its assignment to the worker until its revocation.</summary>
/// <typeparam name="T">The type of the records.</typeparam>
internal sealed class WorkPartition<T>(TopicPartition name)
{
    private readonly Queue<WorkItem<T>> open = new();
    private readonly Dictionary<NullableBytes, WorkLane<T>> lanes = [];

    // The only record with a lane, if there is one. It needs no entry in the dictionary, and the next such record gets its lane.
    private WorkItem<T>? single;
    private WorkLane<T> idleLane = new();
    private int laned;
    private long lastStarted = -1;
    private long nextOffset;

    public TopicPartition Name => name;

    /// <summary>Gets the number of records from the first one that is not done.</summary>
    public int OpenCount => open.Count;

    /// <summary>Gets the first record that is not done; null if all are done.</summary>
    public WorkItem<T>? First => open.TryPeek(out WorkItem<T>? first) ? first : null;

    /// <summary>Gets or sets the offset from which records are read again although they were done.</summary>
    public long RepeatFrom { get; set; } = long.MaxValue;

    /// <summary>Gets where a rewind continues. After a truncation of the log, the first open record does not have the lowest offset.</summary>
    public long RewindOffset => open.Select(static item => item.Offset).Append(RepeatFrom).Min();

    /// <summary>Gets the size of the open records.</summary>
    public long OpenBytes { get; private set; }

    /// <summary>Gets how many records are in work.</summary>
    public int Running { get; private set; }

    /// <summary>Gets the offset after the last record before which all are done, with the leader epoch of that record; null if there is none.</summary>
    public (long Offset, int LeaderEpoch)? Finished { get; private set; }

    /// <summary>Gets or sets the last committed offset; -1 if the worker has committed none.</summary>
    public long Committed { get; set; } = -1;

    /// <summary>Gets or sets whether no further records are polled, because too many are open.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Gets or sets whether the loop that polls was told that further records can be polled.</summary>
    public bool IsContinuing { get; set; }

    /// <summary>Gets or sets whether the partition was closed only to be read again from its first open record.</summary>
    public bool IsRewinding { get; set; }

    /// <summary>Gets the number of the last record that may start.</summary>
    public long Limit { get; private set; } = long.MaxValue;

    /// <summary>Gets whether no record is in work, and none may start any more.</summary>
    public bool IsEnded => Running == 0 && (!open.TryPeek(out WorkItem<T>? first) || first.Number > Limit);

    /// <summary>Ends with the partition.</summary>
    /// <param name="finishesStarted">
    /// Whether the records still start that are before one which has started. A commit covers only records before the first one that is not
    /// done: without them, the next owner of the partition would repeat those that are done.
    /// </param>
    public void Close(bool finishesStarted) => (Limit, IsRewinding) = (finishesStarted ? Math.Min(Limit, lastStarted) : -1, false);

    /// <summary>Returns the offset to commit; null if it has not changed since the last commit.</summary>
    /// <param name="position">The offset of the next record that the consumer will return.</param>
    public CommittedOffset? Uncommitted(long position)
    {
        // Without the start, a later worker would know neither of records that retention has removed, nor of a former retry topic.
        (long offset, int epoch) = Finished ?? (First is { IsReplaced: false } first ? first.Offset : -1, -1);
        // The position is also after offsets without records, such as the markers of transactions. A partition without any record gets an
        // offset too, so that the group continues there and not where auto.offset.reset says. A lower position is that in a log which was
        // truncated or created again.
        if (OpenCount == 0 ? position != offset : position < offset)
            (offset, epoch) = (position, -1);
        return offset >= 0 && offset != Committed ? new CommittedOffset(name, offset, epoch) : null;
    }

    /// <summary>Adds a record after all others.</summary>
    public void Add(WorkItem<T> item)
    {
        if (item.Offset < nextOffset)
            ContinueAt(item.Offset);
        nextOffset = item.Offset + 1;
        item.IsOpen = true;
        open.Enqueue(item);
        OpenBytes += item.Bytes;
    }

    /// <summary>Adds a record to the lane of its key, before it can start. Returns the record before it in the lane; null if it is the first
    /// one.</summary>
    public WorkItem<T>? Join(WorkItem<T> item)
    {
        WorkLane<T> lane = item.Lane = LaneFor(item);
        laned++;
        WorkItem<T>? last = lane.Last;
        if (last is null)
            lane.First = item;
        else
            last.NextOfKey = item;
        lane.Last = item;
        return last;
    }

    /// <summary>Notes that a record is in work.</summary>
    public void Begin(WorkItem<T> item)
    {
        lastStarted = Math.Max(lastStarted, item.Number);
        item.Lane!.Running++;
        Running++;
    }

    /// <summary>Notes that a record is in work no more. Returns whether the next ones with its key can start.</summary>
    public bool End(WorkItem<T> item)
    {
        WorkLane<T> lane = item.Lane!;
        Running--;
        lane.Running--;
        if (item.IsDone)
            laned--;
        Advance();
        if (lane.Running > 0)
            return false;
        while (lane.First is { IsDone: true } done)
            lane.First = done.NextOfKey;
        if (lane.First is not null)
            return true;
        lane.Last = null;
        if (item == single)
            (single, idleLane) = (null, lane);
        else if (item.Key.HasValue)
            lanes.Remove(item.Key);
        return false;
    }

    /// <summary>Moves <see cref="Finished"/> over the first records that are done, and whose output is written.</summary>
    public void Advance()
    {
        while (open.TryPeek(out WorkItem<T>? first) && first is { IsDone: true, AwaitsOutput: false })
        {
            open.Dequeue();
            first.IsOpen = false;
            OpenBytes -= first.Bytes;
            if (!first.IsReplaced)
                Finished = (first.Offset + 1, first.LeaderEpoch);
        }
    }

    private WorkLane<T> LaneFor(WorkItem<T> item)
    {
        if (laned == 0)
        {
            single = item;
            return idleLane;
        }

        if (single is { } first)
        {
            single = null;
            idleLane = new WorkLane<T>();
            if (first.Key.HasValue)
                lanes.Add(first.Key, first.Lane!);
        }

        // Records without a key have no order among each other.
        if (!item.Key.HasValue)
            return new WorkLane<T>();
        if (!lanes.TryGetValue(item.Key, out WorkLane<T>? lane))
            lanes.Add(item.Key, lane = new WorkLane<T>());
        return lane;
    }

    // The log was truncated, or the topic created again. A commit of the earlier records would skip those that are at their offsets now.
    private void ContinueAt(long offset)
    {
        foreach (WorkItem<T> item in open)
            item.IsReplaced |= item.Offset >= offset;
        if (Finished is { } finished && finished.Offset > offset)
            Finished = (offset, -1);
        // The coordinator removes the offsets of a deleted topic.
        Committed = -1;
    }
}
