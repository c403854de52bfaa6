using System.Collections.Immutable;
using Moldau.Metadata.Image;
using Moldau.Metadata.Policies;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Metadata.Control;

/// <summary>Handles CreatePartitions.</summary>
internal sealed class PartitionCreation(ControllerState state, PartitionAssignment assignment, PolicyControl policies)
{
    /// <summary>Handles CreatePartitions (key 37), which adds partitions to topics. Each topic succeeds or fails on its own.</summary>
    /// <remarks>
    /// Errors by topic: UNKNOWN_TOPIC_OR_PARTITION, INVALID_PARTITIONS (no increase, or __remote_log_metadata), INVALID_REPLICA_ASSIGNMENT,
    /// INVALID_REPLICATION_FACTOR, INVALID_REQUEST (duplicate topic), POLICY_VIOLATION (too many partitions in one request, a
    /// mirror topic, or the topic's policy), THROTTLING_QUOTA_EXCEEDED, TOPIC_AUTHORIZATION_FAILED.
    /// </remarks>
    internal ControllerResult<CreatePartitionsResponse> Create(ControllerContext context, CreatePartitionsRequest request)
    {
        var records = new List<MetadataRecord>();
        var response = new CreatePartitionsResponse();
        PolicyJudge judge = policies.Begin();
        // The others do not count, so that the result tells nothing about them.
        var allowed = request
            .Topics.Select(static topic => topic.Name)
            .Where(name => context.Access.Check(ApiKey.CreatePartitions, ResourceType.Topic, name) == ErrorCode.None)
            .ToHashSet(StringComparer.Ordinal);
        bool tooMany =
            request
                .Topics.Where(topic => allowed.Contains(topic.Name))
                .Sum(topic => Math.Max(0L, topic.Count - (long)(state.Topics.Find(topic.Name)?.Partitions.Count ?? topic.Count)))
            > Limits.PartitionsPerRequest;
        var names = new SortedSet<string>(StringComparer.Ordinal);
        var duplicates = new SortedSet<string>(request.Topics.Select(t => t.Name).Where(name => !names.Add(name)), StringComparer.Ordinal);
        foreach (string name in duplicates)
            Add(response, name, new ApiError(ErrorCode.InvalidRequest, "Duplicate topic name."));
        foreach (CreatePartitionsRequest.CreatePartitionsTopic topic in request.Topics)
        {
            if (duplicates.Contains(topic.Name))
                continue;
            Add(
                response,
                topic.Name,
                !allowed.Contains(topic.Name) ? ApiError.Refused(ErrorCode.TopicAuthorizationFailed, ApiKey.CreatePartitions, topic.Name)
                    : tooMany ? new ApiError(ErrorCode.PolicyViolation, "Excessively large number of additional partitions per request.")
                    : Create(context, topic, judge, records)
            );
        }

        return new ControllerResult<CreatePartitionsResponse>(request.ValidateOnly ? [] : records, response, true);
    }

    private ApiError Create(
        ControllerContext context,
        CreatePartitionsRequest.CreatePartitionsTopic request,
        PolicyJudge judge,
        List<MetadataRecord> records
    )
    {
        if (state.Topics.Find(request.Name) is not { } topic)
            return new ApiError(ErrorCode.UnknownTopicOrPartition);
        int current = topic.Partitions.Count;
        if (request.Count == current)
            return new ApiError(ErrorCode.InvalidPartitions, $"Topic already has {current} partition(s).");
        if (request.Count < current)
        {
            return new ApiError(
                ErrorCode.InvalidPartitions,
                $"The topic {topic.Name} currently has {current} partition(s); {request.Count} would not be an increase."
            );
        }

        // The number of partitions decides where the records of a tiered partition are.
        if (topic.Name == TopicNames.RemoteLogMetadata)
            return new ApiError(
                ErrorCode.InvalidPartitions,
                $"With more partitions of {topic.Name}, tiered segments would no longer be found."
            );
        if (MirrorRules.IsReadOnly(state.Image, topic.Name) && !context.Access.IsNode)
            return new ApiError(ErrorCode.PolicyViolation, $"No partitions can be added: {MirrorRules.Explain(state.Image, topic.Name)}.");
        int additional = request.Count - current;
        PartitionRegistration first = topic.Partitions.Values.First();

        // While a partition is reassigned it also has the replicas that leave.
        short replicationFactor = (short)(first.Replicas.Length - first.RemovingReplicas.Length);
        ReplicaDemand? demand = ReplicaDemand.Of(state.Image, topic.Name);
        ApiError error = request.Assignments is null
            ? assignment.Automatic(additional, replicationFactor, demand, out ImmutableArray<PartitionRegistration> created)
            : Manual(request.Assignments, additional, current, replicationFactor, demand, out created);
        if (!error.IsFailure)
            error = judge.Admit(judge.ShapeOf(topic.Name, []), judge.ShapeOf(topic.Name, created));
        if (!error.IsFailure)
            error = context.TakeQuota(additional);
        if (error.IsFailure)
            return error;
        int epoch = ContinuedMetadata.FirstEpochOf(topic);
        for (int i = 0; i < created.Length; i++)
            records.Add(ContinuedMetadata.Added(created[i], epoch, state.Image).ToRecord(topic.Id, current + i, state.MetadataVersion));
        return ApiError.None;
    }

    private ApiError Manual(
        MessageArray<CreatePartitionsRequest.CreatePartitionsAssignment> assignments,
        int additional,
        int current,
        short replicationFactor,
        ReplicaDemand? demand,
        out ImmutableArray<PartitionRegistration> created
    )
    {
        created = [];
        if (assignments.Count != additional)
        {
            return new ApiError(
                ErrorCode.InvalidReplicaAssignment,
                $"Attempted to add {additional} additional partition(s), but only {assignments.Count} assignment(s) were specified."
            );
        }

        var result = ImmutableArray.CreateBuilder<PartitionRegistration>(additional);
        foreach (CreatePartitionsRequest.CreatePartitionsAssignment given in assignments)
        {
            ApiError error = assignment.Manual(
                [.. given.BrokerIds],
                replicationFactor,
                current + result.Count,
                demand,
                out PartitionRegistration? partition
            );
            if (error.IsFailure)
                return error;
            result.Add(partition!);
        }

        created = result.ToImmutable();
        return ApiError.None;
    }

    private static void Add(CreatePartitionsResponse response, string name, ApiError error) =>
        response.Results.Add(
            new CreatePartitionsResponse.CreatePartitionsTopicResult
            {
                Name = name,
                ErrorCode = (short)error.Code,
                ErrorMessage = error.Message,
            }
        );
}
