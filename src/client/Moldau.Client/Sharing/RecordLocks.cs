using Moldau.Client.Clusters;
using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Client.Sharing;

/// <summary>
/// Holds the records that are locked for a share consumer, from their delivery until their acknowledgement. Decides which one the caller gets
/// next and which locks are renewed, and logs those that are lost. Guarded by the lock of the <see cref="ShareFetcher"/>.
/// </summary>
/// <remarks>
/// Locks are renewed when a third of their time is over, which leaves time for a fetch in progress and for a retry. That ends after
/// <see cref="ShareConsumerOptions.PollIntervalMax"/> for a record, so that a handler that hangs does not keep it from the other members.
/// </remarks>
internal sealed class RecordLocks(Cluster cluster, ShareConsumerOptions options)
{
    private readonly TimeProvider time = cluster.Scheduler.Time;
    private readonly LogThrottle losses = new(cluster.Scheduler.Time);
    private readonly List<AcquiredPartition> held = [];
    private AcquiredPartition? current;
    private long calledAt = cluster.Scheduler.Time.GetTimestamp();

    /// <summary>Gets or sets how long the leaders lock records; null before the first response.</summary>
    public TimeSpan? Duration { get; set; }

    private string TooSlow =>
        $"they were not handled within {options.PollIntervalMax} (ShareConsumerOptions.PollIntervalMax, max.poll.interval.ms). Increase the limit, or poll fewer records (PollRecordsMax)";

    /// <summary>Returns when a lock ends that begins at a timestamp of the clock.</summary>
    public long EndOf(long since) => Duration is { } duration ? since + TicksOf(duration) : long.MaxValue;

    /// <summary>Notes that the caller is active. One that has stopped leaves its records to other members.</summary>
    public void MarkCalled() => calledAt = time.GetTimestamp();

    public void Add(AcquiredPartition acquired) => held.Add(acquired);

    /// <inheritdoc cref="AcquiredPartition.TouchAll"/>
    public void TouchAll(long now) => held.ForEach(partition => partition.TouchAll(now));

    /// <summary>Forgets all records, which the end of the sessions releases.</summary>
    public void Clear()
    {
        held.Clear();
        current = null;
    }

    /// <summary>Returns the delivery from which the caller gets its next record; null if none is ready.</summary>
    public AcquiredPartition? Next(long now) => current is not null && IsReady(current, now) ? current : current = FindReady(now);

    /// <inheritdoc cref="AcquiredPartition.PutBack"/>
    public void PutBack(in SharedRecord record)
    {
        record.Source.PutBack(record);
        current = null;
    }

    /// <summary>Forgets the deliveries that are acknowledged, or whose locks are lost.</summary>
    public void Sweep(long now)
    {
        foreach (AcquiredPartition partition in held)
        {
            if (!partition.IsLocked(now))
                LogLoss(partition, partition.Kept.Count(), now);
        }

        held.RemoveAll(partition => !partition.IsLocked(now) || !(partition.HasWaiting || partition.Kept.Any()));
    }

    /// <summary>Returns the deliveries of a leader whose locks have to be renewed now; all or none, so that one request serves them.</summary>
    public IReadOnlyList<AcquiredPartition> DueAt(ShareLeader leader, long now)
    {
        if (HasStopped(now) || !held.Any(each => each.Leader == leader && each.CanRenew && HasLessLeft(each, 2 / 3.0, now)))
            return [];
        AcquiredPartition[] renewable = [.. held.Where(each => each.Leader == leader && each.CanRenew && each.IsLocked(now))];
        foreach (AcquiredPartition partition in renewable)
        {
            if (partition.GiveUp(now - TicksOf(options.PollIntervalMax)) is > 0 and var count && losses.ShouldLog())
                cluster.Logger.LocksLost(options.GroupId, count, partition.Name, TooSlow);
        }

        return [.. renewable.Where(static each => each.Kept.Any())];
    }

    /// <summary>Returns how long a leader may wait for records. Renewals and acknowledgements have to wait for its response.</summary>
    public TimeSpan FetchWaitAt(ShareLeader leader) =>
        Duration / 4 is { } limit && limit < options.FetchWaitMax && held.Any(each => each.Leader == leader) ? limit : options.FetchWaitMax;

    private AcquiredPartition? FindReady(long now) => held.Find(each => IsReady(each, now));

    // A record with less than half of its lock waits for the renewal.
    private bool IsReady(AcquiredPartition partition, long now) =>
        partition.HasWaiting && partition.IsLocked(now) && !(partition.CanRenew && HasLessLeft(partition, 0.5, now));

    private bool HasLessLeft(AcquiredPartition partition, double share, long now) =>
        Duration is { } duration && partition.LockedUntil - now < TicksOf(duration) * share;

    private bool HasStopped(long now) => time.GetElapsedTime(calledAt, now) >= options.PollIntervalMax;

    private long TicksOf(TimeSpan span) => (long)(span.TotalSeconds * time.TimestampFrequency);

    private void LogLoss(AcquiredPartition partition, int count, long now)
    {
        if (count == 0 || !losses.ShouldLog())
            return;
        string longer = $"Their locks last {Duration} (share.record.lock.duration.ms)";
        string reason =
            partition.IsSessionLost ? "the session with their leader has ended"
            : !partition.Leader.CanRenew ? $"their leader cannot renew locks, which needs Apache Kafka 4.2. {longer}"
            : !partition.CanRenew
                ? $"their leader has refused to renew the locks ({partition.RenewalRefusal.KafkaName()}), as it does with share.renew.acknowledge.enable=false. {longer}"
            : HasStopped(now) ? TooSlow
            : $"their leader has not renewed the locks in time. {longer}";
        cluster.Logger.LocksLost(options.GroupId, count, partition.Name, reason);
    }
}
