using Moldau.Client.Clusters;
using Moldau.Client.Groups;
using Moldau.Protocol;

namespace Moldau.Client.Consuming;

/// <summary>
/// Records since when a partition has waited for a fetch, a commit or a transaction, and why (docs/design/consumers.md#progress). Times are
/// timestamps of the client's clock. Thread-safe.
/// </summary>
internal sealed class PartitionProgress(TopicPartition partition)
{
    private volatile Wait? fetch,
        commit,
        transaction;
    private long neededAt;

    /// <summary>Notes that the caller needs records of the partition, and that none are buffered.</summary>
    public void AwaitFetch(long now)
    {
        Volatile.Write(ref neededAt, now);
        fetch ??= new Wait(now);
    }

    /// <summary>Notes why the records cannot be fetched.</summary>
    public void FailFetch(string reason) => fetch?.Failure = reason;

    /// <summary>Notes that a fetch has succeeded, with or without records, or that the caller needs none.</summary>
    public void EndFetch() => fetch = null;

    /// <summary>Notes the first offset of the open transaction behind which the next records wait; null if they do not.</summary>
    public void AwaitTransaction(long? offset, long now)
    {
        if (offset != transaction?.Offset)
            transaction = offset is null ? null : new Wait(now) { Offset = offset };
    }

    public void AwaitCommit(long now) => commit ??= new Wait(now);

    public void FailCommit(string reason) => commit?.Failure = reason;

    public void EndCommit() => commit = null;

    /// <summary>Returns why a consumer makes no progress; null if it does, or has nothing to do.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="subscription">The subscription; empty for a consumer that is not a member of a group.</param>
    /// <param name="lease">The lease of the member.</param>
    /// <param name="partitions">Its partitions.</param>
    /// <param name="fetchWait">How long brokers may delay a fetch.</param>
    public static string? StallOf(
        Cluster cluster,
        Subscription subscription,
        Lease? lease,
        IEnumerable<PartitionProgress> partitions,
        TimeSpan fetchWait
    )
    {
        foreach (string topic in subscription.Topics)
        {
            if (cluster.Snapshot.Topic(topic) is { Error: not ErrorCode.None and var error })
                return $"topic '{topic}' cannot be read: {error.KafkaName()}";
        }

        if (!subscription.IsEmpty && lease is { IsValid: false })
        {
            if (lease.Age is { } age)
                return $"the coordinator has accepted no heartbeat for {age.TotalSeconds:0} s";
            if (lease.InvalidFor >= Limits.StallTime)
                return $"the consumer has not been a member of its group for {lease.InvalidFor.TotalSeconds:0} s";
        }

        return partitions.Select(each => each.StallOf(cluster, fetchWait)).FirstOrDefault(static stall => stall is not null);
    }

    private string? StallOf(Cluster cluster, TimeSpan fetchWait)
    {
        TimeProvider time = cluster.Scheduler.Time;
        // Up to the last poll: the response may be waiting for a caller that is busy with other records.
        if (fetch is { } fetching && time.GetElapsedTime(fetching.Since, Volatile.Read(ref neededAt)) >= Limits.StallTime + fetchWait)
            return Describe("fetch", fetching, cluster.Snapshot.LeaderOf(partition) is null ? "it has no leader" : fetching.Failure);
        if (transaction is { } open && time.GetElapsedTime(open.Since, Volatile.Read(ref neededAt)) >= Limits.StallTime)
            return $"{partition}: the records from offset {open.Offset} on have waited for an open transaction for {time.GetElapsedTime(open.Since).TotalSeconds:0} s";
        return commit is { } committing && time.GetElapsedTime(committing.Since) >= Limits.StallTime
            ? Describe("commit", committing, committing.Failure)
            : null;

        string Describe(string what, Wait wait, string? reason) =>
            $"{partition}: no {what} has succeeded for {time.GetElapsedTime(wait.Since).TotalSeconds:0} s: {reason ?? "there is no response"}";
    }

    private sealed class Wait(long since)
    {
        public long Since => since;

        public long? Offset { get; init; }

        public string? Failure { get; set; }
    }
}
