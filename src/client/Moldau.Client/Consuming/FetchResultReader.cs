using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Consuming;

/// <summary>Reads fetch responses: buffers the records and handles the error of each partition.</summary>
internal sealed class FetchResultReader(Cluster cluster, ConsumerOptions options, ConsumerMetadata metadata)
{
    private readonly IsolationWarning isolation = new(cluster.Logger, options);

    public void Read(FetchResult result, Func<AssignedPartition, bool> isAssigned, Queue<FetchedPartition> buffered, PollFailures failures)
    {
        foreach ((AssignedPartition partition, _) in result.Requested.Values)
            (partition.IsFetching, partition.WasFetched) = (false, true);
        HashSet<AssignedPartition> filled = [];
        if (result.Response is null)
            HandleFailure(result, failures);
        else
            ReadPartitions(result, result.Response, isAssigned, buffered, filled, failures);
        result.Memory.Release();
        result.Source.Complete(result, filled);
    }

    private void HandleFailure(FetchResult result, PollFailures failures)
    {
        // The next request starts a new session, without a backoff.
        if (result.Error is ErrorCode.FetchSessionIdNotFound or ErrorCode.InvalidFetchSessionEpoch)
            return;
        metadata.RequestRefresh();
        foreach ((AssignedPartition partition, _) in result.Requested.Values)
        {
            (partition.Preferred, partition.HasLostSource) = (null, true);
            partition.Progress.FailFetch(result.Failure?.Message ?? result.Error.KafkaName());
            metadata.BackOff(partition);
            if (result.Failure is { IsRetriable: false } failure && !partition.HasFetched)
                failures.Add(partition, failure);
        }
    }

    private void ReadPartitions(
        FetchResult result,
        FetchResponse response,
        Func<AssignedPartition, bool> isAssigned,
        Queue<FetchedPartition> buffered,
        HashSet<AssignedPartition> filled,
        PollFailures failures
    )
    {
        IReadOnlySet<TopicPartition> moved = LearnLeaders(result, response);
        Dictionary<Uuid, string> names = [];
        foreach ((TopicPartition partition, FetchPosition position) in result.Positions)
            names[position.TopicId] = partition.Topic;
        HashSet<AssignedPartition> unchanged = [.. result.Requested.Values.Select(static requested => requested.Partition)];
        foreach (FetchResponse.FetchableTopicResponse topic in response.Responses)
        {
            string name = topic.Topic.Length > 0 ? topic.Topic : names.GetValueOrDefault(topic.TopicId, "");
            foreach (FetchResponse.PartitionData data in topic.Partitions)
            {
                var named = new TopicPartition(name, data.PartitionIndex);
                if (!result.Requested.TryGetValue(named, out (AssignedPartition Partition, int Revision) requested))
                    continue;
                unchanged.Remove(requested.Partition);
                if (data.ErrorCode == 0)
                    requested.Partition.Progress.EndFetch();
                else
                    requested.Partition.Progress.FailFetch(((ErrorCode)data.ErrorCode).KafkaName());
                if (!isAssigned(requested.Partition) || requested.Revision != requested.Partition.Revision)
                    continue;
                // Damaged records before the requested offset are fetched again.
                if (result.Positions[named].Offset != requested.Partition.NextFetch.Offset)
                    continue;
                // The records in the buffer come first. The fetch after them has the same result.
                if (requested.Partition.HasFetched && (data.ErrorCode != 0 || data.DivergingEpoch.EndOffset >= 0))
                    metadata.BackOff(requested.Partition);
                else if (moved.Contains(named))
                    requested.Partition.Preferred = null;
                else if (data.ErrorCode != 0)
                    ReadError(requested.Partition, (ErrorCode)data.ErrorCode, failures);
                else if (data.DivergingEpoch.EndOffset >= 0)
                    Truncate(requested.Partition, data.DivergingEpoch.EndOffset, data.DivergingEpoch.Epoch, failures);
                else
                    ReadRecords(result, requested.Partition, data, buffered, filled);
            }
        }

        // The broker has read its own log up to the position, and has nothing new.
        foreach (AssignedPartition partition in unchanged)
        {
            partition.NeedsLeader = false;
            partition.Progress.EndFetch();
        }
    }

    // Returns the partitions whose leader has changed, and which can be fetched from the new one at once.
    private IReadOnlySet<TopicPartition> LearnLeaders(FetchResult result, FetchResponse response)
    {
        var hints = new LeaderHints();
        if (response.NodeEndpoints.Count == 0)
            return cluster.Learn(hints);
        foreach (FetchResponse.NodeEndpoint node in response.NodeEndpoints)
            hints.Add(new BrokerEndpoint(node.NodeId, node.Host, node.Port, node.Rack));
        foreach (FetchResponse.FetchableTopicResponse topic in response.Responses)
        {
            string? name =
                topic.Topic.Length > 0
                    ? topic.Topic
                    : result
                        .Positions.Where(each => each.Value.TopicId == topic.TopicId)
                        .Select(static each => each.Key.Topic)
                        .FirstOrDefault();
            foreach (FetchResponse.PartitionData data in topic.Partitions)
            {
                if (name is not null && data.ErrorCode != 0)
                    hints.Add(new TopicPartition(name, data.PartitionIndex), data.CurrentLeader.LeaderId, data.CurrentLeader.LeaderEpoch);
            }
        }

        return cluster.Learn(hints);
    }

    private void ReadRecords(
        FetchResult result,
        AssignedPartition partition,
        FetchResponse.PartitionData data,
        Queue<FetchedPartition> buffered,
        HashSet<AssignedPartition> filled
    )
    {
        partition.IsTopicConfirmed = true;
        partition.NeedsLeader &= data.PreferredReadReplica >= 0;
        partition.HighWatermark = data.HighWatermark;
        partition.LastStableOffset = data.LastStableOffset;
        partition.LogStart = data.LogStartOffset;
        if (data.PreferredReadReplica >= 0)
            partition.Preferred = new PreferredReplica(
                data.PreferredReadReplica,
                new Deadline(cluster.Scheduler.Time, cluster.Options.MetadataMaxAge)
            );
        if (data.Records.Length == 0)
            return;
        filled.Add(partition);
        var fetched = new FetchedPartition(partition, result.Source.Broker.Id, data, result.Memory, options)
        {
            IsFirst = !partition.HasFetched,
        };
        isolation.Check(partition.Partition, fetched.Batches);
        if (fetched.IsFirst)
            buffered.Enqueue(fetched);
        else
            partition.LastFetched!.Following = fetched;
        partition.LastFetched = fetched;
    }

    // The replica's log diverges from the records that were read (KIP-320).
    private void Truncate(AssignedPartition partition, long end, int epoch, PollFailures failures)
    {
        // A replica selector that ignores the rack names the follower again. The follower's answer then counts, because there is no other.
        if (partition.Preferred is not null && !partition.NeedsLeader)
        {
            AskLeader(partition);
            return;
        }

        if (end >= partition.Position)
        {
            // No records before the position are lost. The leader does not know the epoch, because no record was written in it.
            partition.Rewind(partition.Position, epoch < partition.PositionEpoch ? epoch : -1);
            return;
        }

        if (options.OffsetResetOf(partition.Partition) == OffsetReset.None)
        {
            string cut =
                $"{partition.Partition}: the log was truncated to offset {end}, before the position {partition.Position}, and auto.offset.reset is none";
            failures.Add(partition, new OffsetOutOfRangeException(partition.Partition, partition.Position, cut));
            metadata.BackOff(partition);
            return;
        }

        partition.NoteGap(isCompacted: false);
        cluster.Logger.PositionTruncated(partition.Partition, partition.Position, end);
        partition.SeekTo(end, epoch);
    }

    // A follower that has lost records copies them again, and one that lags behind will get them. Only the leader knows whether they are
    // still in the log.
    private void AskLeader(AssignedPartition partition)
    {
        partition.Preferred = null;
        partition.NeedsLeader = true;
        metadata.BackOff(partition);
    }

    private void ReadError(AssignedPartition partition, ErrorCode error, PollFailures failures)
    {
        if (error == ErrorCode.OffsetOutOfRange)
        {
            if (partition.Preferred is null)
                Reset(partition, failures);
            else
                AskLeader(partition);
            return;
        }

        partition.Preferred = null;
        metadata.BackOff(partition);
        if (error == ErrorCode.CorruptMessage)
        {
            failures.Add(
                partition,
                new CorruptRecordsException(
                    partition.Partition,
                    partition.Position,
                    partition.Position + 1,
                    $"{partition.Partition}: the broker reports a damaged log at offset {partition.Position}"
                )
            );
        }
        else if (error.IsRetriable() || error == ErrorCode.UnknownServerError)
        {
            metadata.RequestRefresh();
        }
        else
        {
            failures.Add(partition, KafkaException.Of(error, $"fetch from {partition.Partition}", ApiKey.Fetch));
        }
    }

    private void Reset(AssignedPartition partition, PollFailures failures)
    {
        if (options.OffsetResetOf(partition.Partition) == OffsetReset.None)
        {
            string gone = $"{partition.Partition}: offset {partition.Position} is not in the log, and auto.offset.reset is none";
            failures.Add(partition, new OffsetOutOfRangeException(partition.Partition, partition.Position, gone));
            metadata.BackOff(partition);
            return;
        }

        partition.NoteGap(isCompacted: false);
        partition.ResetOutOfRange();
        // The current poll has already started its position look-ups.
        metadata.WakeIn(TimeSpan.Zero);
    }
}
