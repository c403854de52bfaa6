using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Streams;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Status = Moldau.Protocol.Messages.StreamsGroupHeartbeatResponse.StatusEntry;

namespace Moldau.Broker.Handlers;

/// <summary>
/// StreamsGroupHeartbeat (key 88, v0-1): a thread of a Kafka Streams application joins its group, stays alive, gets its tasks or leaves (KIP-1071).
/// Missing internal topics of the application are created in the name of the client.
/// </summary>
/// <remarks>
/// v1 acceptable recovery lag, and the status for missing client tags. Errors: INVALID_REQUEST, GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID,
/// FENCED_MEMBER_EPOCH, FENCED_INSTANCE_ID, UNRELEASED_INSTANCE_ID, GROUP_MAX_SIZE_REACHED, STREAMS_INVALID_TOPOLOGY,
/// STREAMS_INVALID_TOPOLOGY_EPOCH, UNSUPPORTED_VERSION if the cluster does not have the protocol, NOT_COORDINATOR,
/// COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class StreamsGroupHeartbeatHandler(
    GroupCoordinator coordinator,
    ServedProtocols protocols,
    ApplicationTopicCreation creation
) : ApiHandler<StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse>(ApiKey.StreamsGroupHeartbeat, 0, 1)
{
    private const int FailuresInDetail = 3;

    protected internal override async ValueTask HandleAsync(Context context)
    {
        StreamsGroupHeartbeatResponse? refusal = protocols.StreamsRefusal is not ErrorCode.None and var unserved
            ? Refused(unserved)
            : Check(context);
        StreamsHeartbeatAnswer answer = refusal is not null
            ? new StreamsHeartbeatAnswer(refusal, [])
            : StreamsRequestCheck.Refuse(context.Request) ?? await ExecuteAsync(context);
        if (answer.MissingTopics.Count > 0)
            CreateTopics(context, answer);

        context.Connection.RoundTrip.HeartbeatAnswered(answer.Response.MemberId, context.Request.MemberEpoch, answer.Response.MemberEpoch);
        context.Answer(answer.Response);
    }

    private static StreamsGroupHeartbeatResponse? Check(Context context)
    {
        ErrorCode refusal = context.Check(ResourceType.Group, context.Request.GroupId);
        if (refusal != ErrorCode.None)
            return Refused(refusal);
        string[] topics = [.. TopicsOf(context.Request).Distinct(StringComparer.Ordinal)];
        if (topics.Where(TopicNames.IsInternal).ToArray() is { Length: > 0 } prohibited)
        {
            return Refused(
                ErrorCode.StreamsInvalidTopology,
                $"Use of Kafka internal topics {string.Join(',', prohibited)} in a Kafka Streams topology is prohibited."
            );
        }

        if (topics.Select(TopicNames.Reject).FirstOrDefault(static reason => reason is not null) is { } invalid)
            return Refused(ErrorCode.StreamsInvalidTopology, invalid);

        // Clients may not learn from a status that a topic exists.
        refusal = topics.Select(topic => context.Check(ResourceType.Topic, topic)).FirstOrDefault(static error => error != ErrorCode.None);
        return refusal == ErrorCode.None ? null : Refused(refusal);
    }

    private static IEnumerable<string> TopicsOf(StreamsGroupHeartbeatRequest request) =>
        request.Topology is null
            ? []
            : request.Topology.Subtopologies.SelectMany(static part =>
                part.SourceTopics.Concat(part.RepartitionSinkTopics)
                    .Concat(part.RepartitionSourceTopics.Select(static topic => topic.Name))
                    .Concat(part.StateChangelogTopics.Select(static topic => topic.Name))
            );

    private static StreamsGroupHeartbeatResponse Refused(ErrorCode error, string? message = null) =>
        new() { ErrorCode = (short)error, ErrorMessage = message };

    private Task<StreamsHeartbeatAnswer> ExecuteAsync(Context context)
    {
        StreamsGroupHeartbeatRequest request = context.Request;
        RequestOrigin origin = RequestOriginFactory.OfHeartbeat(context, request.MemberId, request.MemberEpoch);
        return coordinator.Shards.ExecuteAsync(
            request.GroupId,
            (shard, now, token) => shard.Streams.StreamsGroupHeartbeat(now, request, origin, token),
            static error => new StreamsHeartbeatAnswer(Refused(error), [])
        );
    }

    /// <summary>Creates the missing topics, and adds to the answer why some cannot be created.</summary>
    private void CreateTopics(Context context, StreamsHeartbeatAnswer answer)
    {
        string[] names = [.. answer.MissingTopics.Select(static topic => topic.Name)];
        Access access = context.Access with { ClientId = context.ClientId ?? "" };
        string[] refused = [.. names.Where(name => access.Check(ApiKey.CreateTopics, ResourceType.Topic, name) != ErrorCode.None)];
        if (refused.Length > 0)
        {
            Explain(answer.Response, $"Unauthorized to CREATE on topics {string.Join(", ", refused)}.");
            return;
        }

        creation.Begin(answer.MissingTopics, access, TimeSpan.FromMilliseconds(answer.CreationPauseMs));
        IReadOnlyList<(string Topic, string Reason)> failures = creation.FailuresOf(names);
        if (failures.Count == 0)
            return;
        string detail = string.Join(", ", failures.Take(FailuresInDetail).Select(static failure => $"{failure.Topic} ({failure.Reason})"));
        string more = failures.Count > FailuresInDetail ? $" and {failures.Count - FailuresInDetail} more" : "";
        Explain(answer.Response, $"Creation failed: {detail}{more}.");
    }

    private static void Explain(StreamsGroupHeartbeatResponse response, string reason)
    {
        foreach (Status status in response.Status ?? [])
        {
            if (status.StatusCode == (sbyte)TopologyStatus.MissingInternalTopics)
                status.StatusDetail = $"{status.StatusDetail}; {reason}";
        }
    }
}
