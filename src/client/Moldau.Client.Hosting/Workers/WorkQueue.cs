using System.Diagnostics.CodeAnalysis;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Decides which record may start, and up to which offset a partition can be committed. Records of a partition with the same key are
/// handled one after the other, in the order of their offsets; all others at the same time, and the earliest one first. Without clock, tasks
/// and locks: the owner passes the time and makes one call at a time.
/// </summary>
/// <typeparam name="T">The type of the records.</typeparam>
internal sealed class WorkQueue<T>
{
    /// <summary>The due time of a record that waits until <see cref="Unpark"/>.</summary>
    public const long Parked = long.MaxValue;

    /// <summary>Items that are kept for further records.</summary>
    private const int IdleItems = 2000;

    private readonly Dictionary<TopicPartition, WorkPartition<T>> partitions = [];

    // Records that no handler has needed yet. They are later than all others, and have no lane: while handlers keep up with the records, there
    // are never several in a lane.
    private readonly Queue<WorkItem<T>> polled = new();
    private readonly Stack<WorkItem<T>> idle = new();

    // The first record of each lane without records in work: by number, or by time if it has to wait.
    private readonly PriorityQueue<WorkItem<T>, long> ready = new();
    private readonly PriorityQueue<WorkItem<T>, long> delayed = new();

    // The next record of each lane from which the current batch has records.
    private readonly PriorityQueue<WorkItem<T>, long> following = new();
    private WorkPartition<T>? lastAdded;
    private long added,
        batch;

    /// <summary>Gets the assigned partitions.</summary>
    public IReadOnlyCollection<WorkPartition<T>> Partitions => partitions.Values;

    /// <summary>Gets how many records are in work, also those of partitions that were revoked in the meantime.</summary>
    public int Running { get; private set; }

    /// <summary>Gets whether no record is in work, and none waits.</summary>
    public bool IsIdle => Running == 0 && ready.Count == 0 && delayed.Count == 0 && polled.Count == 0;

    /// <summary>Gets how many records wait for their time.</summary>
    public int Delayed => delayed.Count;

    /// <summary>Gets the size of these records.</summary>
    public long DelayedBytes => delayed.UnorderedItems.Sum(static each => each.Element.Bytes);

    /// <summary>Begins with a partition that was assigned to the worker.</summary>
    public void Assign(TopicPartition name)
    {
        Remove(name);
        partitions.Add(name, new WorkPartition<T>(name));
    }

    /// <summary>Returns an assigned partition.</summary>
    public bool TryGet(TopicPartition name, [MaybeNullWhen(false)] out WorkPartition<T> partition) =>
        partitions.TryGetValue(name, out partition);

    /// <summary>Ends with a partition, which has no effect on a later assignment of it.</summary>
    /// <param name="name">The partition.</param>
    /// <param name="finishesStarted"><inheritdoc cref="WorkPartition{T}.Close" path="/param[@name='finishesStarted']"/></param>
    public void Remove(TopicPartition name, bool finishesStarted = false)
    {
        if (!partitions.Remove(name, out WorkPartition<T>? partition))
            return;
        lastAdded = null;
        Close(partition, finishesStarted);
    }

    /// <summary>Starts no further records of a partition, except some earlier ones.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="finishesStarted"><inheritdoc cref="WorkPartition{T}.Close" path="/param[@name='finishesStarted']"/></param>
    public void Close(WorkPartition<T> partition, bool finishesStarted)
    {
        partition.Close(finishesStarted);
        if (partition.OpenCount == 0)
            return;
        (WorkItem<T>, long)[] startable = [.. ready.UnorderedItems.Where(static each => CanStart(each.Element))],
            waiting = [.. delayed.UnorderedItems.Where(static each => CanStart(each.Element))];
        ready.Clear();
        delayed.Clear();
        ready.EnqueueRange(startable);
        delayed.EnqueueRange(waiting);
        for (int left = polled.Count; left > 0; left--)
        {
            WorkItem<T> item = polled.Dequeue();
            if (CanStart(item))
                polled.Enqueue(item);
        }
    }

    /// <summary>Adds a record that was polled. Those of a partition come in the order of their offsets.</summary>
    /// <param name="name">The partition. If it is not assigned, the record is ignored: its next owner gets it.</param>
    /// <param name="key">The key; null if the record has none.</param>
    /// <param name="offset">The offset.</param>
    /// <param name="leaderEpoch">The leader epoch, which is committed with the offset.</param>
    /// <param name="record">The record.</param>
    /// <param name="dueMs">The time before which the record must not start, in milliseconds of the monotonic clock; 0 for none.</param>
    /// <param name="bytes">The size of the record.</param>
    /// <param name="windowEndMs">The time until which the record waits for others to fill its batch; 0 for none.</param>
    public void Add(
        TopicPartition name,
        NullableBytes key,
        long offset,
        int leaderEpoch,
        T record,
        long dueMs = 0,
        long bytes = 0,
        long windowEndMs = 0
    )
    {
        // Records of a partition are adjacent.
        if (lastAdded?.Name != name && !partitions.TryGetValue(name, out lastAdded))
            return;
        WorkItem<T> item = idle.TryPop(out WorkItem<T>? used) ? used : new WorkItem<T> { Partition = lastAdded, Record = record };
        item.Partition = lastAdded;
        item.Number = added++;
        item.Offset = offset;
        item.LeaderEpoch = leaderEpoch;
        item.Record = record;
        item.Key = key;
        item.DueMs = dueMs;
        item.WindowEndMs = windowEndMs;
        item.Bytes = bytes;
        lastAdded.Add(item);
        if (!CanStart(item))
            return;
        if (dueMs == 0)
        {
            polled.Enqueue(item);
            return;
        }

        // It is known at once when the record is due. The earlier ones with its key come first.
        while (polled.TryDequeue(out WorkItem<T>? earlier))
            Join(earlier);
        Join(item);
    }

    /// <summary>Adds a record of a share group, which has no order among the others and is not committed.</summary>
    public void AddUnordered(TopicPartition name, long offset, T record, object delivery, long bytes = 0)
    {
        var item = new WorkItem<T>
        {
            Partition = new WorkPartition<T>(name),
            Number = added++,
            Offset = offset,
            Record = record,
            Delivery = delivery,
            Bytes = bytes,
        };
        item.Partition.Add(item);
        polled.Enqueue(item);
    }

    /// <summary>Uses items for other records if they are done. The caller has no reference to them any more.</summary>
    public void Reuse(List<WorkItem<T>> items)
    {
        foreach (WorkItem<T> item in items)
        {
            // Earlier records with the key refer to it until all of them are done.
            if (!item.IsDone || item.IsOpen || item.Lane!.First is not null || item.Delivery is not null || idle.Count >= IdleItems)
                continue;
            (item.Record, item.Key) = (default!, default);
            (item.Lane, item.NextOfKey, item.TraceParent) = (null, null, null);
            (item.Batch, item.Failures, item.Relapses, item.HeldSince, item.PausedAt) = (0, 0, 0, null, null);
            item.IsAlone = item.IsDone = item.IsReplaced = false;
            idle.Push(item);
        }
    }

    /// <summary>Returns whether a record may be able to start now.</summary>
    public bool MayStart(long nowMs) => ready.Count > 0 || polled.Count > 0 || NextDueMs() <= nowMs;

    /// <summary>
    /// Returns until when the next batch waits for more records; null if it does not. Records that have waited for a retry or for their key do
    /// not wait again.
    /// </summary>
    public long? WindowEndMs(long nowMs, int max) =>
        ready.Count == 0
        && !(NextDueMs() <= nowMs)
        && polled.Count < max
        && polled.TryPeek(out WorkItem<T>? first)
        && first.WindowEndMs > nowMs
            ? first.WindowEndMs
            : null;

    /// <summary>Returns when the next record is due that waits for its time; null if there is none.</summary>
    public long? NextDueMs() => delayed.TryPeek(out _, out long dueMs) ? dueMs : null;

    /// <summary>Ends the wait of the records that are due, so that <see cref="NextDueMs"/> is in the future.</summary>
    public void ReleaseDue(long nowMs)
    {
        while (delayed.TryPeek(out WorkItem<T>? due, out long dueMs) && dueMs <= nowMs)
        {
            delayed.Dequeue();
            ready.Enqueue(due, due.Number);
        }
    }

    /// <summary>Ends the wait of the records that were returned as <see cref="Parked"/>.</summary>
    /// <param name="which">Selects among them; null for all.</param>
    public void Unpark(Predicate<WorkItem<T>>? which = null)
    {
        WorkItem<T>[] waiting = [.. delayed.UnorderedItems.Select(static each => each.Element)];
        delayed.Clear();
        foreach (WorkItem<T> item in waiting)
        {
            if (item.DueMs == Parked && which?.Invoke(item) != false)
                item.DueMs = 0;
            Schedule(item);
        }
    }

    /// <summary>Starts the next records.</summary>
    /// <param name="nowMs">The time, in milliseconds of the monotonic clock.</param>
    /// <param name="max">How many records to start at most.</param>
    /// <param name="started">Receives the records in their order. Each of them ends with <see cref="Finish"/> or
    /// <see cref="Return"/>.</param>
    /// <returns>Whether there were any.</returns>
    public bool TryStart(long nowMs, int max, List<WorkItem<T>> started)
    {
        ReleaseDue(nowMs);
        batch++;
        while (started.Count < max)
        {
            PriorityQueue<WorkItem<T>, long> earliest = Earliest();
            if (!earliest.TryPeek(out WorkItem<T>? item, out _))
            {
                if (!polled.TryDequeue(out item))
                    break;
                if (Join(item)?.Batch == batch)
                    following.Enqueue(item, item.Number);
                continue;
            }

            if (item.IsAlone && started.Count > 0)
                break;
            earliest.Dequeue();
            item.Batch = batch;
            item.Partition.Begin(item);
            Running++;
            started.Add(item);
            if (item.IsAlone)
                break;
            if (NextOfKey(item) is { } next && next.DueMs <= nowMs && CanStart(next))
                following.Enqueue(next, next.Number);
        }

        following.Clear();
        return started.Count > 0;
    }

    /// <summary>Ends a record for which nothing is left to do.</summary>
    public void Finish(WorkItem<T> item)
    {
        item.IsDone = true;
        End(item);
    }

    /// <summary>Ends a record that has to start again.</summary>
    /// <param name="item">The record.</param>
    /// <param name="dueMs">The time before which it must not start, in milliseconds of the monotonic clock; 0 for none.</param>
    public void Return(WorkItem<T> item, long dueMs)
    {
        item.DueMs = dueMs;
        End(item);
    }

    // Returns the record before it in its lane, which it has to wait for.
    private WorkItem<T>? Join(WorkItem<T> item)
    {
        WorkItem<T>? previous = item.Partition.Join(item);
        if (previous is null)
            Schedule(item);
        return previous;
    }

    private PriorityQueue<WorkItem<T>, long> Earliest() =>
        following.TryPeek(out _, out long next) && !(ready.TryPeek(out _, out long other) && other < next) ? following : ready;

    private static WorkItem<T>? NextOfKey(WorkItem<T> item)
    {
        WorkItem<T>? next = item.NextOfKey;
        while (next is { IsDone: true })
            next = next.NextOfKey;
        return next;
    }

    private void End(WorkItem<T> item)
    {
        Running--;
        if (item.Partition.End(item))
            Schedule(item.Lane!.First!);
    }

    private static bool CanStart(WorkItem<T> item) => item.Number <= item.Partition.Limit;

    private void Schedule(WorkItem<T> first)
    {
        if (!CanStart(first))
            return;
        if (first.DueMs > 0)
            delayed.Enqueue(first, first.DueMs);
        else
            ready.Enqueue(first, first.Number);
    }
}
