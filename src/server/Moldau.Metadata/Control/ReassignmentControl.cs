using System.Collections.Immutable;
using Moldau.Metadata.Image;
using Moldau.Metadata.Policies;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>Handles reassignments of partitions to other brokers (KIP-455).</summary>
/// <remarks>
/// First the new replicas are added. When they are in sync, AlterPartition completes the reassignment and removes the old ones.
/// A reassignment that only reorders replicas is complete at once, and so is one that only removes replicas if the others are in sync.
/// </remarks>
internal sealed class ReassignmentControl(
    ControllerState state,
    ConfigControl configs,
    PartitionControl partitions,
    PartitionAssignment assignment,
    PolicyControl policies
)
{
    /// <summary>Handles AlterPartitionReassignments (key 45), which begins, changes or cancels reassignments.</summary>
    /// <remarks>
    /// Errors by partition: UNKNOWN_TOPIC_OR_PARTITION, INVALID_REPLICA_ASSIGNMENT, INVALID_REPLICATION_FACTOR (from v1, if the request
    /// does not allow a change), NO_REASSIGNMENT_IN_PROGRESS, POLICY_VIOLATION.
    /// </remarks>
    internal ControllerResult<AlterPartitionReassignmentsResponse> Alter(AlterPartitionReassignmentsRequest request)
    {
        var records = new List<MetadataRecord>();
        PolicyJudge judge = policies.Begin();
        var response = new AlterPartitionReassignmentsResponse
        {
            AllowReplicationFactorChange = request.AllowReplicationFactorChange,
            ErrorMessage = null,
        };
        foreach (AlterPartitionReassignmentsRequest.ReassignableTopic topic in request.Topics)
        {
            var answer = new AlterPartitionReassignmentsResponse.ReassignableTopicResponse { Name = topic.Name };
            response.Responses.Add(answer);
            foreach (AlterPartitionReassignmentsRequest.ReassignablePartition target in topic.Partitions)
            {
                ImmutableArray<int>? replicas = target.Replicas is { } list ? [.. list] : null;
                ApiError error = Alter(topic.Name, target.PartitionIndex, replicas, request.AllowReplicationFactorChange, judge, records);
                answer.Partitions.Add(
                    new AlterPartitionReassignmentsResponse.ReassignablePartitionResponse
                    {
                        PartitionIndex = target.PartitionIndex,
                        ErrorCode = (short)error.Code,
                        ErrorMessage = error.Message,
                    }
                );
            }
        }

        return new ControllerResult<AlterPartitionReassignmentsResponse>(records, response, true);
    }

    /// <summary>Handles ListPartitionReassignments (key 46), which returns the current reassignments of some topics or of all.</summary>
    internal ListPartitionReassignmentsResponse List(ListPartitionReassignmentsRequest request)
    {
        var response = new ListPartitionReassignmentsResponse { ErrorMessage = null };
        if (request.Topics is { } asked)
        {
            foreach (ListPartitionReassignmentsRequest.ListPartitionReassignmentsTopics topic in asked)
            {
                if (state.Topics.Find(topic.Name) is { } image)
                    Add(response, image, topic.PartitionIndexes);
            }
        }
        else
        {
            foreach (IGrouping<Uuid, TopicIdPartition> topic in state.Index.Reassigning.GroupBy(id => id.TopicId))
            {
                Add(response, state.Topics.Find(topic.Key)!, topic.Select(id => id.Partition));
            }
        }

        return response;
    }

    private ApiError Alter(
        string name,
        int number,
        ImmutableArray<int>? replicas,
        bool mayChangeFactor,
        PolicyJudge judge,
        List<MetadataRecord> records
    )
    {
        if (state.Topics.Find(name) is not { } topic)
            return new ApiError(ErrorCode.UnknownTopicOrPartition, $"Unable to find a topic named {name}.");
        if (topic.Partition(number) is not { } partition)
            return new ApiError(ErrorCode.UnknownTopicOrPartition, $"Unable to find partition {name}:{number}.");

        // A new assignment is no reason to elect one of its empty replicas.
        PartitionChangeBuilder change = partitions.BuilderFor(
            topic,
            number,
            partition,
            replicas is null ? partitions.ElectionFor(name) : Election.Online
        );
        ApiError error = replicas is { } wanted
            ? Begin(change, partition, wanted, mayChangeFactor, ReplicaDemand.Of(state.Image, name))
            : Cancel(change, partition, topic, number);
        if (!error.IsFailure && replicas is { Length: var factor })
            error = Judge(judge, name, partition, factor);
        if (!error.IsFailure && change.Build() is { } record)
            records.Add(record);
        return error;
    }

    private ApiError Begin(
        PartitionChangeBuilder change,
        PartitionRegistration partition,
        ImmutableArray<int> wanted,
        bool mayChangeFactor,
        ReplicaDemand? demand
    )
    {
        ApiError error = assignment.Check(wanted, null, demand);
        if (error.IsFailure)
            return error;
        int factor = partition.Replicas.Length - partition.RemovingReplicas.Length;
        if (!mayChangeFactor && wanted.Length != factor)
        {
            return new ApiError(ErrorCode.InvalidReplicationFactor, $"The replication factor is changed from {factor} to {wanted.Length}");
        }

        (change.AllReplicas, change.Adding, change.Removing) = Reassignment.Of(partition, wanted);
        return ApiError.None;
    }

    // A move that keeps the replication factor always passes, and so does a cancellation, which the shape has counted already. No bytes
    // are free before a smaller assignment is complete.
    private static ApiError Judge(PolicyJudge judge, string topic, PartitionRegistration partition, int factor)
    {
        TopicShape before = judge.ShapeOf(topic, [partition]);
        return judge.Admit(before, before with { Factor = factor, Replicas = Math.Max(before.Replicas, factor) });
    }

    private ApiError Cancel(PartitionChangeBuilder change, PartitionRegistration partition, TopicImage topic, int number)
    {
        if (!partition.IsReassigning)
            return new ApiError(ErrorCode.NoReassignmentInProgress);
        ImmutableArray<int> original = partition.Replicas.Without(partition.AddingReplicas.AsSpan());
        ImmutableArray<int> isr = partition.Isr.Without(partition.AddingReplicas.AsSpan());
        // A replica that is eligible but down is no reason to give up a leader.
        bool hasEligible =
            state.ElrEnabled
            && partition.Elr.Any(replica => original.Contains(replica) && (!partition.HasLeader || change.MayLead(replica)));
        if (isr.IsEmpty && !hasEligible)
        {
            if (original.IsEmpty)
                return new ApiError(
                    ErrorCode.InvalidReplicaAssignment,
                    "Invalid replica assignment: addingReplicas contains all replicas."
                );
            if (!configs.AllowsUncleanElection(topic.Name))
            {
                return new ApiError(
                    ErrorCode.InvalidReplicaAssignment,
                    $"Unable to revert partition assignment for {topic.Name}:{number} because it would require an unclean leader election."
                );
            }

            isr = [original[0]];
        }

        (change.Isr, change.AllReplicas, change.Removing, change.Adding) = (isr, original, [], []);
        return ApiError.None;
    }

    private static void Add(ListPartitionReassignmentsResponse response, TopicImage topic, IEnumerable<int> numbers)
    {
        var answer = new ListPartitionReassignmentsResponse.OngoingTopicReassignment { Name = topic.Name };
        foreach (int number in numbers)
        {
            if (topic.Partition(number) is not { IsReassigning: true } partition)
                continue;
            answer.Partitions.Add(
                new ListPartitionReassignmentsResponse.OngoingPartitionReassignment
                {
                    PartitionIndex = number,
                    Replicas = [.. partition.Replicas],
                    AddingReplicas = [.. partition.AddingReplicas],
                    RemovingReplicas = [.. partition.RemovingReplicas],
                }
            );
        }

        if (answer.Partitions.Count > 0)
            response.Topics.Add(answer);
    }
}
