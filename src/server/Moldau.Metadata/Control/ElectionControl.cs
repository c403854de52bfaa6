using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>Handles ElectLeaders and periodic elections.</summary>
internal sealed class ElectionControl(ControllerState state, PartitionControl partitions)
{
    private const sbyte Preferred = 0,
        Unclean = 1;
    private readonly ElectionPass rebalancing = new(),
        recovering = new();

    /// <summary>
    /// Handles ElectLeaders (key 43, KIP-183, KIP-460), which elects preferred or unclean leaders for some partitions or for all.
    /// </summary>
    /// <remarks>
    /// Errors: INVALID_REQUEST (election type, shorter replicas); by partition: UNKNOWN_TOPIC_OR_PARTITION, ELECTION_NOT_NEEDED,
    /// PREFERRED_LEADER_NOT_AVAILABLE, ELIGIBLE_LEADERS_NOT_AVAILABLE. In a request for all partitions, those that need no election are
    /// left out of the response.
    /// </remarks>
    internal ControllerResult<ElectLeadersResponse> Elect(ElectLeadersRequest request)
    {
        var response = new ElectLeadersResponse();
        HashSet<(TopicPartition, int)>? shorter = request is { ShorterReplicas: null, HasShorterReplicasTag: true }
            ? null
            : [.. from each in request.ShorterReplicas ?? [] select (new TopicPartition(each.Topic, each.Partition), each.Broker)];
        if (request.ElectionType is not (Preferred or Unclean) || shorter is null)
        {
            var unknown = new ApiError(
                ErrorCode.InvalidRequest,
                shorter is null ? "The list of shorter replicas is malformed" : $"Unknown election type {request.ElectionType}"
            );
            response.ErrorCode = (short)unknown.Code;
            foreach (ElectLeadersRequest.TopicPartitionsEntry topic in request.TopicPartitions ?? [])
            {
                var result = new ElectLeadersResponse.ReplicaElectionResult { Topic = topic.Topic };
                response.ReplicaElectionResults.Add(result);
                foreach (int partition in topic.Partitions)
                    Add(result, partition, unknown);
            }

            return ControllerResult<ElectLeadersResponse>.Of(response);
        }

        var records = new List<MetadataRecord>();
        if (request.TopicPartitions is { } asked)
        {
            foreach (ElectLeadersRequest.TopicPartitionsEntry topic in asked)
            {
                var result = new ElectLeadersResponse.ReplicaElectionResult { Topic = topic.Topic };
                response.ReplicaElectionResults.Add(result);
                foreach (int partition in topic.Partitions)
                    Add(result, partition, Elect(topic.Topic, partition, request.ElectionType == Unclean, shorter, records));
            }
        }
        else
        {
            foreach (TopicImage topic in state.Topics.All)
            {
                var result = new ElectLeadersResponse.ReplicaElectionResult { Topic = topic.Name };
                response.ReplicaElectionResults.Add(result);
                foreach (int partition in topic.Partitions.Keys)
                {
                    ApiError error = Elect(topic.Name, partition, request.ElectionType == Unclean, shorter, records);
                    if (error.Code != ErrorCode.ElectionNotNeeded)
                        Add(result, partition, error);
                }
            }
        }

        return new ControllerResult<ElectLeadersResponse>(records, response, false);
    }

    /// <summary>
    /// Elects preferred leaders (auto.leader.rebalance.enable) for some partitions. Returns whether others are left for the next tick.
    /// </summary>
    internal bool Rebalance(List<MetadataRecord> records) =>
        rebalancing.Continue(
            state.Index.Imbalanced,
            id =>
            {
                TopicImage topic = state.Topics.Find(id.TopicId)!;
                PartitionRegistration partition = topic.Partition(id.Partition)!;

                // While a broker is down, all partitions that prefer it are imbalanced.
                bool canChange =
                    !partition.HasLeader
                    || (partition.Isr.Contains(partition.PreferredReplica) && state.Cluster.IsActive(partition.PreferredReplica));
                return canChange ? partitions.BuilderFor(topic, id.Partition, partition, Election.Preferred).Build() : null;
            },
            records
        );

    /// <summary>
    /// Elects leaders for partitions without one whose topics allow unclean elections. Returns whether others are left for the next tick.
    /// </summary>
    internal bool ElectUncleanLeaders(List<MetadataRecord> records) =>
        recovering.Continue(
            state.Index.Leaderless,
            id =>
            {
                TopicImage topic = state.Topics.Find(id.TopicId)!;
                return partitions.ElectionFor(topic.Name) == Election.Unclean
                    ? partitions.BuilderFor(topic, id.Partition, topic.Partition(id.Partition)!, Election.Unclean).Build()
                    : null;
            },
            records
        );

    /// <summary>Begins the periodic elections from the start.</summary>
    internal void Restart()
    {
        rebalancing.Reset();
        recovering.Reset();
    }

    private ApiError Elect(string topicName, int number, bool unclean, HashSet<(TopicPartition, int)> shorter, List<MetadataRecord> records)
    {
        if (state.Topics.Find(topicName) is not { } topic)
            return new ApiError(ErrorCode.UnknownTopicOrPartition, $"No such topic as {topicName}");
        if (topic.Partition(number) is not { } partition)
            return new ApiError(ErrorCode.UnknownTopicOrPartition, $"No such partition as {topicName}-{number}");
        if (unclean ? partition.HasLeader : partition.HasPreferredLeader)
        {
            return new ApiError(ErrorCode.ElectionNotNeeded, "Leader election not needed for topic partition.");
        }

        PartitionChangeBuilder builder = partitions.BuilderFor(topic, number, partition, unclean ? Election.Unclean : Election.Preferred);
        builder.IsShorter = broker => shorter.Contains((new TopicPartition(topicName, number), broker));
        if (builder.Build() is not { } record)
        {
            return unclean
                ? new ApiError(ErrorCode.EligibleLeadersNotAvailable, "Eligible topic partition leaders are not available.")
                : new ApiError(ErrorCode.PreferredLeaderNotAvailable, "The preferred leader was not available.");
        }

        records.Add(record);
        return ApiError.None;
    }

    private static void Add(ElectLeadersResponse.ReplicaElectionResult result, int partition, ApiError error) =>
        result.PartitionResult.Add(
            new ElectLeadersResponse.PartitionResultEntry
            {
                PartitionId = partition,
                ErrorCode = (short)error.Code,
                ErrorMessage = error.Message,
            }
        );
}
