using System.Collections.Concurrent;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Groups.Heartbeats;
using Moldau.Client.Telemetry;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Client.Sharing;

/// <summary>
/// Acquires records from the leaders of the assigned partitions, and sends them the acknowledgements. Used by the consumer's caller, and by
/// <see cref="ShareUpkeep"/> while the caller handles records; a lock guards the state.
/// </summary>
internal sealed class ShareFetcher(
    Cluster cluster,
    ShareConsumerOptions options,
    string memberId,
    int owner,
    Signal work,
    ConsumerMetadata metadata
)
{
    private const int UpkeepsPerLock = 10;

    // Until the duration of locks is known. The shortest one that a broker allows is a second.
    private static readonly TimeSpan FirstUpkeep = TimeSpan.FromMilliseconds(250);
    private static readonly Dictionary<TopicIdPartition, TopicPartition> NoPartitions = [];
    private readonly Dictionary<int, ShareLeader> leaders = [];
    private readonly Dictionary<Uuid, string> topics = [];
    private readonly Dictionary<TopicIdPartition, PartitionProgress> progress = [];
    private readonly RecordLocks locks = new(cluster, options);
    private readonly ConcurrentQueue<ShareResult> results = new();
    private readonly Lock gate = new();
    private readonly AcknowledgementFailures refused = new(cluster, options.GroupId);
    private readonly ConsumerOperations operations = new(cluster, options.GroupId);
    private KafkaException? failure;
    private UnreadableRecords? unreadable;

    // Only the caller requests metadata.
    private bool needsMetadata;

    /// <summary>Gets how long the leaders lock records; null before the first response.</summary>
    public TimeSpan? LockDuration
    {
        get
        {
            lock (gate)
                return locks.Duration;
        }
    }

    /// <summary>Gets the progress of the assigned partitions.</summary>
    public PartitionProgress[] Progress
    {
        get
        {
            lock (gate)
                return [.. progress.Values];
        }
    }

    /// <inheritdoc cref="AcquiredPartition.Holds"/>
    public bool Holds(in SharedRecord record)
    {
        lock (gate)
            return record.Source.Holds(record.Offset, cluster.Scheduler.Time.GetTimestamp());
    }

    /// <inheritdoc cref="AcquiredPartition.TouchAll"/>
    public void TouchAll()
    {
        lock (gate)
            locks.TouchAll(cluster.Scheduler.Time.GetTimestamp());
    }

    /// <summary>Notes that the caller goes on with a record after a time.</summary>
    public void Postpone(in SharedRecord record, TimeSpan delay)
    {
        TimeProvider time = cluster.Scheduler.Time;
        lock (gate)
            record.Source.Touch(record.Offset, time.GetTimestamp() + (long)(delay.TotalSeconds * time.TimestampFrequency));
    }

    /// <summary>
    /// Sends the acknowledgements that have waited for long enough: the locks of handled records could end before the next fetch, which
    /// contains their acknowledgements. Called for every record.
    /// </summary>
    public void SendDue()
    {
        lock (gate)
        {
            locks.MarkCalled();
            ReadResults();
            foreach (ShareLeader leader in leaders.Values)
            {
                if (leader.IsDue && !leader.IsBusy)
                {
                    SendAll(NoPartitions);
                    return;
                }
            }
        }
    }

    /// <summary>Sends a request to each leader that has none in progress.</summary>
    /// <param name="assigned">The partitions to fetch, with their names.</param>
    public void Send(IReadOnlyDictionary<TopicIdPartition, TopicPartition> assigned)
    {
        lock (gate)
        {
            SendAll(assigned);
            NoteProgress(assigned);
        }
    }

    /// <summary>
    /// Sends acknowledgements, and renews the locks of records that wait for the caller or that it handles, which may take longer than the
    /// locks last.
    /// </summary>
    /// <returns>The time until the next call.</returns>
    public TimeSpan KeepUp()
    {
        lock (gate)
        {
            ReadResults();
            long now = cluster.Scheduler.Time.GetTimestamp();
            locks.Sweep(now);
            foreach (ShareLeader leader in leaders.Values)
            {
                if (!leader.IsBusy && leader.NotBefore <= now && NextRequest(leader, wanted: null, now) is { } request)
                    Start(request);
            }

            TimeSpan pause = locks.Duration / UpkeepsPerLock ?? FirstUpkeep;
            return pause < Limits.AcknowledgementDelay ? pause : Limits.AcknowledgementDelay;
        }
    }

    /// <summary>Returns whether there are records that the caller can get.</summary>
    public bool HasRecords()
    {
        lock (gate)
            return locks.Next(cluster.Scheduler.Time.GetTimestamp()) is not null;
    }

    /// <summary>Returns the next record.</summary>
    public bool TryTake(out SharedRecord record)
    {
        lock (gate)
        {
            long now = cluster.Scheduler.Time.GetTimestamp();
            AcquiredPartition? next = locks.Next(now);
            record = next?.HandOut(now) ?? default;
            return next is not null;
        }
    }

    /// <inheritdoc cref="AcquiredPartition.PutBack"/>
    public void PutBack(in SharedRecord record)
    {
        lock (gate)
            locks.PutBack(record);
    }

    /// <inheritdoc cref="AcquiredPartition.TryAcknowledge"/>
    public bool TryAcknowledge(in SharedRecord record, Acknowledgement type, string? cause = null)
    {
        lock (gate)
        {
            if (type == Acknowledgement.Renew)
            {
                locks.MarkCalled();
                record.Source.Touch(record.Offset, cluster.Scheduler.Time.GetTimestamp());
            }

            return record.Source.TryAcknowledge(record.Offset, type, cause);
        }
    }

    /// <summary>Accepts all records that the caller has got and not acknowledged.</summary>
    public void AcceptAll(IReadOnlyCollection<AcquiredPartition> delivered)
    {
        lock (gate)
        {
            foreach (AcquiredPartition partition in delivered)
                partition.AcknowledgeAll(Acknowledgement.Accept);
        }
    }

    /// <inheritdoc cref="AcquiredPartition.Leave"/>
    public void Leave(IReadOnlyCollection<AcquiredPartition> delivered)
    {
        lock (gate)
        {
            foreach (AcquiredPartition partition in delivered)
                partition.Leave();
        }
    }

    /// <summary>Throws the permanent error that the last responses contained, once.</summary>
    public void ThrowFailure()
    {
        if (Interlocked.Exchange(ref failure, null) is { } reason)
            throw reason;
    }

    /// <summary>Sends all acknowledgements and waits for their responses.</summary>
    /// <exception cref="KafkaException">A leader has refused acknowledgements since the last call.</exception>
    public async Task FlushAsync(CancellationToken cancellation)
    {
        while (!IsFlushed())
        {
            await work.WaitAsync();
            cancellation.ThrowIfCancellationRequested();
        }

        lock (gate)
            refused.Throw();
    }

    /// <summary>Sends all acknowledgements and ends the sessions, so that the leaders release all other records.</summary>
    public async Task EndAsync(CancellationToken cancellation)
    {
        while (!IsEnded())
        {
            await work.WaitAsync();
            cancellation.ThrowIfCancellationRequested();
        }
    }

    private void SendAll(IReadOnlyDictionary<TopicIdPartition, TopicPartition> assigned)
    {
        if (needsMetadata)
            metadata.RequestRefresh();
        needsMetadata = false;
        Dictionary<int, HashSet<TopicIdPartition>> wanted = [];
        ClusterSnapshot known = cluster.Snapshot;
        foreach ((TopicIdPartition id, TopicPartition name) in assigned)
        {
            topics[id.TopicId] = name.Topic;
            if (known.LeaderOf(name) is not { } broker)
            {
                metadata.RequestRefresh();
                continue;
            }

            LeaderAt(broker);
            if (!wanted.TryGetValue(broker.Id, out HashSet<TopicIdPartition>? partitions))
                wanted[broker.Id] = partitions = [];
            partitions.Add(id);
        }

        ShareLeader? next = options.AcquireMode == AcquireMode.RecordLimit ? NextInTurn(wanted.Keys) : null;
        TimeProvider time = cluster.Scheduler.Time;
        long now = time.GetTimestamp();
        locks.Sweep(now);
        foreach ((int broker, ShareLeader leader) in leaders)
        {
            long left = leader.NotBefore - now;
            bool mayFetch = options.AcquireMode == AcquireMode.BatchOptimized || leader == next;
            if (leader.NotBefore > 0 && left > 0)
                metadata.WakeIn(TimeSpan.FromSeconds(left / (double)time.TimestampFrequency));
            else if (!leader.IsBusy && NextRequest(leader, mayFetch ? wanted.GetValueOrDefault(broker) : null, now) is { } request)
                Start(request);
        }
    }

    // A partition waits unless its leader is ready for the next fetch, and only waits for its turn.
    private void NoteProgress(IReadOnlyDictionary<TopicIdPartition, TopicPartition> assigned)
    {
        foreach (TopicIdPartition id in progress.Keys.Where(id => !assigned.ContainsKey(id)).ToArray())
            progress.Remove(id);
        long now = cluster.Scheduler.Time.GetTimestamp();
        foreach ((TopicIdPartition id, TopicPartition name) in assigned)
        {
            if (!progress.TryGetValue(id, out PartitionProgress? partition))
                progress[id] = partition = new PartitionProgress(name);
            if (LeaderOf(name) is not { IsBusy: false } leader || leader.NotBefore > now)
                partition.AwaitFetch(now);
        }
    }

    private void NoteProgress(ShareResult result)
    {
        Dictionary<TopicIdPartition, ErrorCode> errors = [];
        foreach ((TopicIdPartition id, ErrorCode reason) in RefusalsIn(result).Concat(ErrorsIn(result)))
            errors[id] = reason;
        foreach ((TopicIdPartition id, PartitionProgress partition) in progress)
        {
            if (LeaderOf(NameOf(id)) != result.Leader)
                continue;
            if (errors.GetValueOrDefault(id, result.Error) is not ErrorCode.None and var error)
                partition.FailFetch(result.Failure?.Message ?? error.KafkaName());
            else
                partition.EndFetch();
        }
    }

    private ShareLeader? LeaderOf(TopicPartition partition) =>
        cluster.Snapshot.LeaderOf(partition) is { } broker ? leaders.GetValueOrDefault(broker.Id) : null;

    private bool IsFlushed()
    {
        lock (gate)
        {
            locks.MarkCalled();
            ReadResults();
            SendAll(NoPartitions);
            return !leaders.Values.Any(static leader => leader.HasAcknowledgements);
        }
    }

    private bool IsEnded()
    {
        lock (gate)
        {
            ReadResults();
            locks.Clear();
            foreach (ShareLeader leader in leaders.Values.Where(static leader => !leader.IsBusy && leader.Session.IsOpen))
                Start(leader.EndSession());
            return !leaders.Values.Any(static leader => leader.IsBusy);
        }
    }

    // Renewals come first: a caller that polls all the time would otherwise keep the leader busy with fetches.
    private Task<ShareResult>? NextRequest(ShareLeader leader, IReadOnlySet<TopicIdPartition>? wanted, long now) =>
        leader.MayRenew && locks.DueAt(leader, now) is { Count: > 0 } due
            ? leader.RenewAsync(due)
            : leader.Send(wanted, locks.FetchWaitAt(leader));

    private void Start(Task<ShareResult> request)
    {
        TimeProvider time = cluster.Scheduler.Time;
        long began = time.GetTimestamp(),
            waitEnd = began + (long)(options.FetchWaitMax.TotalSeconds * time.TimestampFrequency);
        _ = cluster.Scheduler.Start("share request", async () =>
        {
            ShareResult result = await request;
            // The response may have waited for a process that was frozen.
            result.AcquiredAt = Math.Min(time.GetTimestamp(), waitEnd);
            if (ConsumerOperations.IsListening)
                Report(result, began);
            results.Enqueue(result);
            work.Set();
        });
    }

    // Not where the result is read: listeners are code of the application, and must not run under the lock.
    private void Report(ShareResult result, long began)
    {
        if (result.Sent.CountSettled() is not (> 0 and var records))
            return;
        TopicPartition[] partitions;
        lock (gate)
            partitions = [.. result.Sent.Partitions.Select(NameOf)];
        operations.Acknowledged(began, partitions, records, RefusalsIn(result).FirstOrDefault().Reason);
    }

    private void ReadResults()
    {
        while (results.TryDequeue(out ShareResult? result))
            Read(result);
    }

    private void LeaderAt(BrokerEndpoint broker)
    {
        if (leaders.TryGetValue(broker.Id, out ShareLeader? leader))
            leader.Broker = broker;
        else
            leaders[broker.Id] = new ShareLeader(broker, cluster, options, memberId, owner, refused);
    }

    // With a limit for records, only one leader at a time acquires some: otherwise those of the others would be locked while they wait.
    private ShareLeader? NextInTurn(IEnumerable<int> wanted)
    {
        if (leaders.Values.Any(static leader => leader.IsFetching))
            return null;
        long now = cluster.Scheduler.Time.GetTimestamp();
        return wanted
            .Select(broker => leaders[broker])
            .Where(leader => !leader.IsBusy && leader.NotBefore <= now)
            .MinBy(static leader => leader.FetchedAt);
    }

    private void Read(ShareResult result)
    {
        bool isSessionLost =
            result.IsLast
            || result.Failure is not null
            || result.Error is ErrorCode.ShareSessionNotFound or ErrorCode.InvalidShareSessionEpoch or ErrorCode.ShareSessionLimitReached;
        bool isFailed = result.Error != ErrorCode.None || ErrorsIn(result).Any();
        NoteProgress(result);
        (TopicIdPartition Partition, ErrorCode Reason)[] refusals = [.. RefusalsIn(result)];
        if (result.Renewed is { } renewed)
        {
            isFailed |= !ReadRenewed(result, renewed, refusals);
            refusals = [];
        }

        foreach ((TopicIdPartition partition, ErrorCode reason) in refusals)
        {
            if (isSessionLost || !IsRepeatable(result, reason))
            {
                Refuse(result.Sent, partition, reason);
                continue;
            }

            result.Leader.Repeat(partition, result.Sent);
            isFailed = true;
        }

        // In this order: the records below belong to the session after the request.
        PendingAcknowledgements unsent = result.Leader.Complete(isSessionLost, isFailed);
        foreach (TopicIdPartition partition in unsent.Partitions)
            Refuse(unsent, partition, ErrorCode.ShareSessionNotFound);
        if (result.Error != ErrorCode.None)
            ReadFailure(result);
        else if (result.Fetched is { } fetched)
            ReadFetched(result, fetched);
    }

    // Returns false if a renewal has to be repeated.
    private bool ReadRenewed(
        ShareResult result,
        IReadOnlyList<AcquiredPartition> renewed,
        (TopicIdPartition Partition, ErrorCode Reason)[] refusals
    )
    {
        bool isSettled = true;
        foreach (AcquiredPartition partition in renewed)
        {
            ErrorCode reason = refusals.FirstOrDefault(each => each.Partition == partition.Id).Reason;
            if (reason == ErrorCode.None)
                partition.MarkRenewed(locks.EndOf(result.SentAt));
            else if (IsRepeatable(result, reason))
                isSettled = false;
            else
                // The group may not allow renewals. The records are handed out until their lock ends.
                partition.RenewalRefusal = reason;
        }

        return isSettled;
    }

    private void ReadFailure(ShareResult result)
    {
        if (!(result.Failure?.IsRetriable ?? result.Error.IsRetriable()))
            failure = result.Failure ?? KafkaException.Of(result.Error, $"share group '{options.GroupId}'", ApiKey.ShareFetch);
        needsMetadata = true;
    }

    private static IEnumerable<(TopicIdPartition Partition, ErrorCode Reason)> ErrorsIn(ShareResult result) =>
        from topic in result.Fetched?.Responses ?? []
        from partition in topic.Partitions
        where partition.ErrorCode != 0
        select (new TopicIdPartition(topic.TopicId, partition.PartitionIndex), (ErrorCode)partition.ErrorCode);

    // Returns the partitions whose acknowledgements have an error.
    private static IEnumerable<(TopicIdPartition Partition, ErrorCode Reason)> RefusalsIn(ShareResult result)
    {
        if (result.Error != ErrorCode.None)
            return result.Sent.Partitions.Select(partition => (partition, result.Error));
        return (
            from topic in result.Fetched?.Responses ?? []
            from partition in topic.Partitions
            select (new TopicIdPartition(topic.TopicId, partition.PartitionIndex), (ErrorCode)partition.AcknowledgeErrorCode)
        )
            .Concat(
                from topic in result.Acknowledged?.Responses ?? []
                from partition in topic.Partitions
                select (new TopicIdPartition(topic.TopicId, partition.PartitionIndex), (ErrorCode)partition.ErrorCode)
            )
            .Where(static each => each.Item2 != ErrorCode.None);
    }

    // The leader could not store the acknowledgements, for example because the share coordinator is moving. A former leader, or that of a
    // deleted topic, will never store them.
    private bool IsRepeatable(ShareResult result, ErrorCode reason) =>
        reason.IsRetriable()
        && reason
            is not (
                ErrorCode.NotLeaderOrFollower
                or ErrorCode.FencedLeaderEpoch
                or ErrorCode.UnknownTopicOrPartition
                or ErrorCode.UnknownTopicId
            )
        && cluster.Scheduler.Time.GetElapsedTime(result.Sent.Since) < cluster.Options.OperationTimeout;

    private void ReadFetched(ShareResult result, ShareFetchResponse response)
    {
        if (response.AcquisitionLockTimeoutMs > 0)
            locks.Duration = TimeSpan.FromMilliseconds(response.AcquisitionLockTimeoutMs);
        long lockedUntil = locks.EndOf(result.AcquiredAt);
        foreach (ShareFetchResponse.ShareFetchableTopicResponse topic in response.Responses)
        {
            foreach (ShareFetchResponse.PartitionData data in topic.Partitions)
            {
                var id = new TopicIdPartition(topic.TopicId, data.PartitionIndex);
                if (data.ErrorCode != 0)
                    ReadError(NameOf(id), (ErrorCode)data.ErrorCode);
                if (data.AcquiredRecords.Count == 0)
                    continue;
                var acquired = new AcquiredPartition(id, NameOf(id), result.Leader, lockedUntil);
                failure = Counted(new AcquiredRecordReader(acquired, data).Read(options.CheckCrcs)) ?? failure;
                locks.Add(acquired);
            }
        }
    }

    private void ReadError(TopicPartition partition, ErrorCode error)
    {
        needsMetadata = true;
        if (!error.IsRetriable() && error != ErrorCode.UnknownServerError)
            failure = KafkaException.Of(error, $"share fetch from {partition}", ApiKey.ShareFetch);
    }

    private void Refuse(PendingAcknowledgements acknowledgements, TopicIdPartition partition, ErrorCode reason)
    {
        if (acknowledgements.Concerns(partition))
            refused.Add(NameOf(partition), reason);
    }

    private TopicPartition NameOf(TopicIdPartition partition) =>
        new(topics.GetValueOrDefault(partition.TopicId) ?? $"{partition.TopicId}", partition.Partition);

    private CorruptRecordsException? Counted(CorruptRecordsException? damage)
    {
        if (damage is not null)
            (unreadable ??= new UnreadableRecords(options.GroupId)).Count(damage);
        return damage;
    }
}
