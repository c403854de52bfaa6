namespace Moldau.Coordinators.Sharing;

/// <summary>Locks records for a member. One instance handles one fetch.</summary>
/// <remarks>
/// A record that nobody can process may be among many that are delivered together, all of which would reach the limit with it. From half of
/// the limit on, records are therefore delivered in ever smaller batches, and alone the last time.
/// </remarks>
internal sealed class RecordAcquisition(RecordRangeMap ranges, ShareFetchDemand demand, ShareLimits limits, long nowMs)
{
    /// <summary>Deliveries after which records are delivered in smaller batches, whatever the limit.</summary>
    private const int FewestBeforeIsolation = 2;

    private readonly List<AcquiredRecords> acquired = [];
    private readonly long room = ranges.Room(limits);
    private long count,
        added;
    private long? isolatedLeft;

    /// <summary>Gets whether the member gets no more in this fetch.</summary>
    public bool IsOver { get; private set; }

    public IReadOnlyList<AcquiredRecords> Acquired => acquired;

    /// <summary>Locks what can be delivered of a batch.</summary>
    public void Add(long first, long last)
    {
        foreach (RecordRange range in ranges.Between(first, last).Where(static range => range.IsFree).ToArray())
        {
            if (IsOver)
                return;
            Redeliver(range);
        }

        first = Math.Max(first, ranges.End);
        if (!IsOver && first <= last)
            Deliver(first, last);
        IsOver |= count >= demand.Records;
    }

    private int DeliveriesBeforeIsolation => Math.Max(FewestBeforeIsolation, (limits.DeliveryLimit + 1) / 2);

    private long Left => demand.IsExact ? demand.Records - count : long.MaxValue;

    private void Redeliver(in RecordRange range)
    {
        if (demand.HasOthers && IsLast(range.Deliveries))
        {
            IsOver = true;
            return;
        }

        bool isIsolated = IsIsolated(range.Deliveries);
        if (isIsolated && count == 0)
            isolatedLeft = IsolatedSize(range);
        if (count > 0 && (isIsolated || isolatedLeft is not null) && acquired[^1].Deliveries != range.Deliveries + 1)
        {
            IsOver = true;
            return;
        }

        long last = range.First + Math.Min(range.Count, Math.Min(Left, isolatedLeft ?? long.MaxValue)) - 1;
        ranges.Change(range.First, last, Lock);
        isolatedLeft -= last - range.First + 1;
        Add(range.First, last, (short)(range.Deliveries + 1));
        IsOver |= Left == 0 || isolatedLeft == 0;
    }

    // The limit may have been lowered since the records were released.
    private bool IsLast(short deliveries) => deliveries + 1 >= limits.DeliveryLimit;

    // With a limit of 2, the second delivery would always be one of single records.
    private bool IsIsolated(short deliveries) => limits.DeliveryLimit > 2 && deliveries >= DeliveriesBeforeIsolation;

    // Half of the records that were delivered together, then a quarter of them, and so on.
    private long IsolatedSize(RecordRange first)
    {
        if (IsLast(first.Deliveries))
            return 1;
        long whole = first.IsolatedFrom > 0 ? first.IsolatedFrom : BeginIsolation(first);
        return Math.Max(1, whole >> (first.Deliveries - DeliveriesBeforeIsolation + 1));
    }

    // Returns how many records would be delivered together. Others between them may have been processed already.
    private long BeginIsolation(RecordRange first)
    {
        long whole = 0,
            last = first.First;
        foreach (RecordRange range in ranges.Between(first.First, ranges.End).Where(static range => range.IsFree))
        {
            long size = Math.Min(range.Count, Math.Max(1, demand.BatchSize) - whole);
            if (size == 0 || (range.Deliveries, range.IsolatedFrom) != (first.Deliveries, 0))
                break;
            whole += size;
            last = range.First + size - 1;
        }

        ranges.Change(first.First, last, range => range.IsFree ? range with { IsolatedFrom = whole } : range);
        return whole;
    }

    private void Deliver(long first, long last)
    {
        if (added >= room || isolatedLeft is not null)
        {
            IsOver = true;
            return;
        }

        // A batch may exceed the number of locks, as in Kafka: its records are sent anyway.
        if (demand.IsExact)
            last = Math.Min(last, first + Math.Min(Left, room - added) - 1);
        ranges.Append(Lock(new RecordRange(first, last, DeliveryState.Available, 0)));
        added += last - first + 1;
        Add(first, last, 1);
    }

    private RecordRange Lock(RecordRange range) =>
        range with
        {
            State = DeliveryState.Acquired,
            Deliveries = (short)(range.Deliveries + 1),
            Member = demand.Member,
            LockedUntilMs = nowMs + limits.LockDurationMs,
        };

    private void Add(long first, long last, short deliveries)
    {
        count += last - first + 1;
        bool isJoined =
            acquired is [.., var before]
            && (before.Last + 1, before.Deliveries) == (first, deliveries)
            && (demand.IsExact || first - before.First < demand.BatchSize);
        if (isJoined)
            acquired[^1] = acquired[^1] with { Last = last };
        else
            acquired.Add(new AcquiredRecords(first, last, deliveries));
    }
}
