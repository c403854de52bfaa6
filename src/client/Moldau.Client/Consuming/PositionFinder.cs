using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Telemetry;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Consuming;

/// <summary>
/// Looks up the positions of partitions without one: the committed offset of the group, otherwise the start or end of the log. The requests
/// run in the background, one for each broker, so that a slow broker does not delay the partitions of another. The caller's poll applies
/// the results.
/// </summary>
internal sealed class PositionFinder(Cluster cluster, ConsumerOptions options, ConsumerMetadata metadata, GroupStart? start)
{
    private readonly GroupOffsets offsets = new(new AdminRequests(cluster));
    private readonly Backoff committedPauses = cluster.Retries.NewBackoff();
    private readonly HashSet<AssignedPartition> pending = [];
    private readonly Queue<LookupResult> results = new();
    private readonly Lock gate = new();

    /// <summary>Applies the results since the last call and starts look-ups for partitions without a position.</summary>
    /// <exception cref="KafkaException">The look-up for a partition has failed permanently. Other partitions are not affected.</exception>
    public void Advance(IReadOnlyCollection<AssignedPartition> assigned)
    {
        KafkaException? failure = null;
        while (TakeResult() is { } result)
        {
            pending.Remove(result.Lookup.Partition);
            if (result.Lookup.Partition.Revision == result.Lookup.Revision)
                failure = Apply(result) ?? failure;
        }

        foreach (AssignedPartition partition in assigned)
        {
            if (partition.Position >= 0)
                continue;
            failure = Begin(assigned) ?? failure;
            break;
        }

        if (failure is not null)
            throw failure;
    }

    private KafkaException? Apply(LookupResult result)
    {
        AssignedPartition partition = result.Lookup.Partition;
        if (result.Failure is { } failure)
        {
            partition.Progress.FailFetch(failure.Message);
            // Look-ups of committed offsets have their own backoff, for all partitions together.
            if (partition.ResetTo is not null || !failure.IsRetriable)
                metadata.BackOff(partition);
            if (!failure.IsRetriable)
                return failure;
            if (partition.ResetTo is not null || failure.Code == ErrorCode.UnknownTopicId)
                metadata.RequestRefresh();
        }
        else if (result.Offset >= 0 && partition.OutOfRange >= 0)
        {
            Continue(partition, logStart: result.Offset);
        }
        else if (result.Offset >= 0)
        {
            Seek(partition, result.Offset, result.Epoch);
        }
        else if (partition.ResetTo is not null)
        {
            // All records are older than the requested time: start at the end.
            partition.Reset(OffsetSpec.Latest, partition.BeginsGroup);
        }
        else if (!partition.TryRestart())
        {
            return ResetToDefault(partition);
        }

        return null;
    }

    private void Seek(AssignedPartition partition, long offset, int epoch)
    {
        (bool beginsGroup, OffsetSpec? spec) = (partition.BeginsGroup, partition.ResetTo);
        // A listed epoch may have no records, so that followers and the next leader do not know it, which costs requests. At the end of
        // the log it is all that tells a group that an unclean election has put new records before its start.
        partition.SeekTo(offset, spec is null || (beginsGroup && spec == OffsetSpec.Latest) ? epoch : -1);
        if (spec is null)
            partition.Settle(offset, epoch);
        if (beginsGroup)
            partition.BeginGroup(awaitsCommit: start is { IsActive: true } && spec != OffsetSpec.Earliest);
        if (partition.AwaitsStart)
            metadata.Wake();
        else if (beginsGroup && spec != OffsetSpec.Earliest)
            start!.WarnOfUncommitted(partition.Partition, offset);
    }

    // Continues after a position that was not in the log.
    private void Continue(AssignedPartition partition, long logStart)
    {
        long position = partition.OutOfRange;
        if (position < logStart)
        {
            // The position stays if the application throws.
            partition.SeekTo(position);
            Report(new LostRecords(partition.Partition, position, logStart));
            partition.SeekTo(logStart);
            return;
        }

        OffsetReset reset = options.OffsetResetOf(partition.Partition);
        string place = reset switch
        {
            OffsetReset.Earliest => "start",
            OffsetReset.ByDuration => $"records of the last {options.OffsetResetAge}",
            _ => "end",
        };
        cluster.Logger.PositionReset(partition.Partition, position, place);
        if (reset == OffsetReset.Earliest)
            partition.SeekTo(logStart);
        else
            partition.Reset(options.ResetSpec(partition.Partition, cluster.Scheduler.Time));
    }

    private void Report(LostRecords lost)
    {
        options.OnRecordsLost?.Invoke(lost);
        cluster.Logger.RecordsLost(lost.Partition, lost.Offset, lost.NextOffset);
        ClientGauges.Lost(lost.NextOffset - lost.Offset, options.GroupId);
        // The group is about to commit past the records, and the application has no other way to learn of it.
        if (options is { GroupId: { } group, OnRecordsLost: null } && cluster.Options.LoggerFactory is NullLoggerFactory)
            Console.Error.WriteLine(
                $"Moldau.Client: group '{group}' has lost the records of {lost.Partition} from offset {lost.Offset} to before {lost.NextOffset}, "
                    + "which were removed before they were read. Set ClientOptions.LoggerFactory or ConsumerOptions.OnRecordsLost to receive such reports"
            );
    }

    private KafkaException? Begin(IReadOnlyCollection<AssignedPartition> assigned)
    {
        KafkaException? failure = null;
        List<Lookup> committed = [];
        Dictionary<int, List<Lookup>> byLeader = [];
        ClusterSnapshot known = cluster.Snapshot;
        foreach (AssignedPartition partition in assigned)
        {
            if (partition.Position >= 0 || pending.Contains(partition) || metadata.IsBackingOff(partition))
                continue;
            if (partition.ResetTo is null && options.GroupId is null)
                failure = ResetToDefault(partition) ?? failure;
            if (partition.ResetTo is null)
            {
                if (options.GroupId is not null)
                    committed.Add(new Lookup(partition, partition.Revision, default));
            }
            else if (known.LeaderOf(partition.Partition) is not { } leader)
            {
                metadata.RequestRefresh();
            }
            else
            {
                if (!byLeader.TryGetValue(leader.Id, out List<Lookup>? lookups))
                    byLeader[leader.Id] = lookups = [];
                lookups.Add(new Lookup(partition, partition.Revision, partition.ResetTo.Value));
            }
        }

        if (committed.Count > 0)
            Start(committed, () => FindCommittedAsync(committed), committedPauses);
        foreach ((int broker, List<Lookup> lookups) in byLeader)
            Start(lookups, () => ListAsync(known.Broker(broker)!, lookups));
        return failure;
    }

    private KafkaException? ResetToDefault(AssignedPartition partition)
    {
        if (options.OffsetResetOf(partition.Partition) == OffsetReset.None)
        {
            metadata.BackOff(partition);
            return new OffsetOutOfRangeException(
                partition.Partition,
                -1,
                $"{partition.Partition}: no offset is committed, and auto.offset.reset is none"
            );
        }

        partition.Reset(
            start?.IsAdded(partition.Partition) == true
                ? OffsetSpec.Earliest
                : options.ResetSpec(partition.Partition, cluster.Scheduler.Time),
            beginsGroup: options.GroupId is not null
        );
        return null;
    }

    private void Start(List<Lookup> lookups, Func<Task<List<LookupResult>>> find, Backoff? pauses = null)
    {
        foreach (Lookup lookup in lookups)
            pending.Add(lookup.Partition);
        _ = cluster.Scheduler.Start("consumer positions", async () =>
        {
            List<LookupResult> found;
            try
            {
                found = await find();
            }
            catch (Exception e)
            {
                KafkaException failure = KafkaException.ToCaller(e, "the look-up of a position");
                found = [.. lookups.Select(lookup => new LookupResult(lookup, -1, -1, failure))];
            }

            if (found.Exists(static result => result.Failure is { IsRetriable: true }))
            {
                if (pauses is not null)
                    await cluster.Scheduler.Delay(pauses.Next());
            }
            else
            {
                pauses?.Reset();
            }

            lock (gate)
            {
                foreach (LookupResult result in found)
                    results.Enqueue(result);
            }

            metadata.Wake();
        });
    }

    private async Task<List<LookupResult>> FindCommittedAsync(List<Lookup> lookups)
    {
        IReadOnlyList<CommittedOffset> committed = await offsets.FetchAsync(
            options.GroupId!,
            [.. lookups.Select(static lookup => lookup.Partition.Partition)],
            CancellationToken.None,
            requireStable: true,
            options.GroupProtocol == GroupProtocol.Consumer ? TopicIdsOf(lookups) : null
        );
        await start!.LearnAsync(committed, offsets);
        Dictionary<TopicPartition, CommittedOffset> byPartition = committed.ToDictionary(static each => each.Partition);
        return
        [
            .. lookups.Select(lookup =>
                byPartition.GetValueOrDefault(lookup.Partition.Partition) is { } found
                    ? ToResult(lookup, found.Offset, found.LeaderEpoch, found.Error, "committed offset")
                    : ToResult(lookup, -1, -1, ErrorCode.UnknownServerError, "committed offset")
            ),
        ];
    }

    // Returns null if the id of a topic is unknown.
    private Dictionary<string, Uuid>? TopicIdsOf(List<Lookup> lookups)
    {
        ClusterSnapshot known = cluster.Snapshot;
        Dictionary<string, Uuid> ids = new(StringComparer.Ordinal);
        foreach (string topic in lookups.Select(static lookup => lookup.Partition.Partition.Topic).Distinct())
        {
            if (known.Topic(topic) is not { Error: ErrorCode.None } found || found.Id == Uuid.Zero)
                return null;
            ids[topic] = found.Id;
        }

        return ids;
    }

    private async Task<List<LookupResult>> ListAsync(BrokerEndpoint leader, List<Lookup> lookups)
    {
        KafkaConnection connection = await cluster.Links.ConnectAsync(leader, LinkPurpose.General, 0, CancellationToken.None);
        Dictionary<TopicPartition, OffsetSpec> specs = lookups.ToDictionary(
            static lookup => lookup.Partition.Partition,
            static lookup => lookup.ResetTo
        );
        Dictionary<TopicPartition, ListedOffset> offsetsFound = await OffsetLookup.SendAsync(
            connection,
            [.. specs.Keys],
            specs,
            options.IsolationLevel,
            cluster.Options.RequestTimeout,
            CancellationToken.None
        );

        return
        [
            .. lookups.Select(lookup =>
                offsetsFound.GetValueOrDefault(lookup.Partition.Partition) is { } found
                    ? ToResult(lookup, found.Offset, found.LeaderEpoch, found.Error, "offset")
                    : ToResult(lookup, -1, -1, ErrorCode.UnknownServerError, "offset")
            ),
        ];
    }

    private static LookupResult ToResult(Lookup lookup, long offset, int epoch, ErrorCode error, string what) =>
        new(
            lookup,
            offset,
            epoch,
            error == ErrorCode.None ? null : KafkaException.Of(error, $"{what} of {lookup.Partition.Partition}", ApiKey.ListOffsets)
        );

    private LookupResult? TakeResult()
    {
        lock (gate)
            return results.TryDequeue(out LookupResult? result) ? result : null;
    }

    private readonly record struct Lookup(AssignedPartition Partition, int Revision, OffsetSpec ResetTo);

    private sealed record LookupResult(Lookup Lookup, long Offset, int Epoch, KafkaException? Failure);
}
