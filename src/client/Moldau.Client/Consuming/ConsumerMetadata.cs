using Moldau.Client.Clusters;
using Moldau.Client.Waiting;
using Moldau.Runtime;

namespace Moldau.Client.Consuming;

/// <summary>Refreshes the metadata for a consumer in the background, with exponential backoff, and wakes the consumer afterwards.</summary>
internal sealed class ConsumerMetadata(Cluster cluster, Signal work, int owner)
{
    private readonly Backoff backoff = cluster.Retries.NewBackoff();
    private readonly BackgroundTask refresh = new(cluster.Scheduler, work);
    private readonly WakeTimer timer = new(cluster.Scheduler.Time, work);
    private long? refreshedAt;
    private long unreachedSince = cluster.Scheduler.Time.GetTimestamp();
    private KafkaException? failure;
    private bool isStopped;

    /// <summary>Starts a refresh, unless one is in progress.</summary>
    public void RequestRefresh()
    {
        if (!refresh.IsRunning && !isStopped)
            refresh.Start("consumer metadata", RefreshAsync);
    }

    /// <summary>Starts a refresh if it is due. If it will be due soon, wakes the consumer then.</summary>
    public void RefreshIfDue()
    {
        TimeSpan due = cluster.DueIn;
        if (due == TimeSpan.Zero)
            RequestRefresh();
        else if (due <= Limits.MissingTopicRetry)
            WakeIn(due);
    }

    /// <summary>Throws the permanent error that the last refresh has found, once.</summary>
    /// <exception cref="KafkaException">A topic cannot be read, or no broker has ever responded.</exception>
    public void ThrowFailure()
    {
        if (Interlocked.Exchange(ref failure, null) is { } error)
            throw error;
    }

    public void Wake() => work.Set();

    /// <summary>Wakes the consumer after a pause, unless it is woken earlier.</summary>
    public void WakeIn(TimeSpan pause)
    {
        if (!isStopped)
            timer.WakeIn(pause);
    }

    /// <summary>Delays further requests for a partition after an error.</summary>
    public void BackOff(AssignedPartition partition)
    {
        TimeProvider time = cluster.Scheduler.Time;
        partition.NotBefore = time.GetTimestamp() + (long)(cluster.Retries.NewBackoff().Next().TotalSeconds * time.TimestampFrequency);
    }

    /// <summary>Returns whether requests for a partition are delayed. If so, wakes the consumer after the delay.</summary>
    public bool IsBackingOff(AssignedPartition partition)
    {
        if (partition.NotBefore == 0)
            return false;
        TimeProvider time = cluster.Scheduler.Time;
        long left = partition.NotBefore - time.GetTimestamp();
        if (left > 0)
            WakeIn(TimeSpan.FromSeconds(left / (double)time.TimestampFrequency));
        else
            partition.NotBefore = 0;
        return left > 0;
    }

    /// <summary>
    /// Returns whether the metadata is older than the last record before the next fetch, and requests a refresh. The leader in it is a
    /// former one. If it has not learned of its successor, it does not have that record, and would answer that the position is not in the
    /// log.
    /// </summary>
    public bool IsOutdated(AssignedPartition partition, ClusterSnapshot known)
    {
        if (known.Partition(partition.Partition) is not { LeaderEpoch: >= 0 and var epoch } || epoch >= partition.NextFetch.Epoch)
        {
            partition.OutdatedSince = null;
            return false;
        }

        partition.OutdatedSince ??= cluster.Scheduler.Time.GetTimestamp();
        if (cluster.Scheduler.Time.GetElapsedTime(partition.OutdatedSince.Value) < cluster.Options.OperationTimeout)
        {
            RequestRefresh();
            return true;
        }

        // There is no such epoch: the offset was committed for a deleted topic with the same name, for example.
        partition.ForgetEpoch();
        return false;
    }

    /// <summary>Releases all topics except the given ones. Errors of released topics are not reported any more.</summary>
    public void KeepTopics(IEnumerable<string> topics)
    {
        cluster.Release(owner, topics.ToHashSet(StringComparer.Ordinal));
        Volatile.Write(ref failure, null);
    }

    public void Stop()
    {
        isStopped = true;
        timer.Dispose();
        cluster.Release(owner);
    }

    private async Task RefreshAsync()
    {
        // Requests in short succession wait for a change that the last response did not contain.
        bool isRepeated = refreshedAt is { } last && cluster.Scheduler.Time.GetElapsedTime(last) < Limits.MissingTopicRetry;
        if (isRepeated)
            await cluster.Scheduler.Delay(backoff.Next());
        else
            backoff.Reset();
        try
        {
            await cluster.RefreshAsync(CancellationToken.None);
            Volatile.Write(ref failure, cluster.PermanentErrorOf(owner));
        }
        catch (Exception e)
        {
            // The next poll finds outdated metadata and requests another refresh.
            Volatile.Write(ref failure, ToPermanentError(KafkaException.ToCaller(e, "a metadata refresh")));
        }

        refreshedAt = cluster.Scheduler.Time.GetTimestamp();
    }

    // Returns null for an outage, which passes. If no broker has ever responded, the address is probably wrong.
    private KafkaException? ToPermanentError(KafkaException error)
    {
        if (!error.IsRetriable)
            return error;
        TimeProvider time = cluster.Scheduler.Time;
        if (cluster.WasReached || time.GetElapsedTime(unreachedSince) < cluster.Options.OperationTimeout)
            return null;
        unreachedSince = time.GetTimestamp();
        string servers = string.Join(", ", cluster.Options.BootstrapServers);
        return new KafkaConnectionException(
            $"no broker has responded for {cluster.Options.OperationTimeout.TotalSeconds:0.#} s (bootstrap.servers: {servers}): {error.Message}",
            error
        );
    }
}
