using Moldau.Coordinators.Groups;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Requests.Pipeline;

/// <summary>
/// Creates the events for what clients have changed, from their requests and responses. The node that the client has asked records them:
/// the controller may be a node that tools cannot reach, or one of Apache Kafka.
/// </summary>
internal static class ChangeEvents
{
    private const string Grown = "partitions: ",
        Moved = "moves of partitions: ";

    public static bool Concerns(ApiKey api) =>
        api
            is ApiKey.CreateTopics
                or ApiKey.DeleteTopics
                or ApiKey.CreatePartitions
                or ApiKey.AlterConfigs
                or ApiKey.IncrementalAlterConfigs
                or ApiKey.AlterPartitionReassignments
                or ApiKey.DeleteRecords
                or ApiKey.DeleteGroups
                or ApiKey.CreateAcls
                or ApiKey.DeleteAcls
                or ApiKey.AlterUserScramCredentials
                or ApiKey.AlterClientQuotas
                or ApiKey.AlterShareGroupOffsets
                or ApiKey.DeleteShareGroupOffsets;

    /// <summary>Returns an event for each topic, group, broker, user or quota for which a request has succeeded.</summary>
    public static IEnumerable<Occurrence> Of(RequestContext context) =>
        (context.RequestMessage, context.ResponseMessage) switch
        {
            (CreateTopicsRequest { ValidateOnly: false }, CreateTopicsResponse response) when !IsFromBroker(context) => response
                .Topics.Where(static topic => topic.ErrorCode == 0)
                .Select(Created),
            (_, DeleteTopicsResponse response) => response
                .Responses.Where(static topic => topic.ErrorCode == 0)
                .Select(static topic => EventCatalog.TopicDeleted.Of(topic.Name ?? topic.TopicId.ToString())),
            (CreatePartitionsRequest { ValidateOnly: false } request, CreatePartitionsResponse response) => Of(request, response),
            (AlterConfigsRequest { ValidateOnly: false } request, AlterConfigsResponse response) => ConfigEvents.Of(request, response),
            (IncrementalAlterConfigsRequest { ValidateOnly: false } request, IncrementalAlterConfigsResponse response) => ConfigEvents.Of(
                request,
                response
            ),
            (AlterPartitionReassignmentsRequest request, AlterPartitionReassignmentsResponse response) => Of(request, response),
            (_, DeleteRecordsResponse response) => Of(response),
            (_, DeleteGroupsResponse response) => response
                .Results.Where(static group => group.ErrorCode == 0)
                .Select(static group => EventCatalog.GroupDeleted.Of(group.GroupId)),
            (CreateAclsRequest request, CreateAclsResponse response) => AccessEvents.Of(request, response),
            (_, DeleteAclsResponse response) => AccessEvents.Of(response),
            (AlterUserScramCredentialsRequest request, AlterUserScramCredentialsResponse response) => AccessEvents.Of(request, response),
            (AlterClientQuotasRequest { ValidateOnly: false } request, AlterClientQuotasResponse response) => AccessEvents.Of(
                request,
                response
            ),
            (AlterShareGroupOffsetsRequest request, AlterShareGroupOffsetsResponse { ErrorCode: 0 } response) => Of(request, response),
            (DeleteShareGroupOffsetsRequest request, DeleteShareGroupOffsetsResponse { ErrorCode: 0 } response) => Of(request, response),
            _ => [],
        };

    /// <summary>Returns whether a <c>topic-changed</c> event is about the partitions of the topic, and not about its configs.</summary>
    public static bool IsOfPartitions(ClusterEvent changed) =>
        changed.Text(EventField.Change) is { } change
        && (change.StartsWith(Grown, StringComparison.Ordinal) || change.StartsWith(Moved, StringComparison.Ordinal));

    // A broker that creates a topic for a client records that itself. Brokers, also Kafka's, give a controller their id as client id.
    private static bool IsFromBroker(RequestContext context) =>
        context.Connection.Listener.Kind == ListenerKind.Controller && context.ClientId is { Length: > 0 } id && id.All(char.IsAsciiDigit);

    // Clients that may not read the configuration, and those with old versions, get no numbers.
    private static Occurrence Created(CreateTopicsResponse.CreatableTopicResult topic) =>
        EventCatalog
            .TopicCreated.Of(topic.Name)
            .With(
                EventField.Change,
                topic.NumPartitions > 0 ? $"partitions: {topic.NumPartitions}, replicas: {topic.ReplicationFactor}" : null
            );

    private static IEnumerable<Occurrence> Of(CreatePartitionsRequest request, CreatePartitionsResponse response)
    {
        HashSet<string> done = [.. response.Results.Where(static topic => topic.ErrorCode == 0).Select(static topic => topic.Name)];
        return request
            .Topics.Where(topic => done.Remove(topic.Name))
            .Select(static topic => Changed(topic.Name, Grown, [$"{topic.Count}"]));
    }

    // The former offsets of a share group are with other coordinators, so the event does not count records.
    private static IEnumerable<Occurrence> Of(AlterShareGroupOffsetsRequest request, AlterShareGroupOffsetsResponse response)
    {
        string[] topics =
        [
            .. from topic in response.Responses from partition in topic.Partitions where partition.ErrorCode == 0 select topic.TopicName,
        ];
        if (topics.Length > 0)
            yield return OfOffsets(EventCatalog.OffsetsReset, request.GroupId, topics).With(EventField.Offsets, topics.Length);
    }

    private static IEnumerable<Occurrence> Of(DeleteShareGroupOffsetsRequest request, DeleteShareGroupOffsetsResponse response)
    {
        string[] topics = [.. response.Responses.Where(static topic => topic.ErrorCode == 0).Select(static topic => topic.TopicName)];
        if (topics.Length > 0)
            yield return OfOffsets(EventCatalog.OffsetsDeleted, request.GroupId, topics).With(EventField.Reason, GroupEvents.OnRequest);
    }

    private static Occurrence OfOffsets(EventKind kind, string group, string[] topics) =>
        kind.Of(group).With(EventField.Topics, EventText.ListOf([.. topics.Distinct()]));

    private static IEnumerable<Occurrence> Of(AlterPartitionReassignmentsRequest request, AlterPartitionReassignmentsResponse response)
    {
        HashSet<(string, int)> done =
        [
            .. from topic in response.Responses
            from partition in topic.Partitions
            where response.ErrorCode == 0 && partition.ErrorCode == 0
            select (topic.Name, partition.PartitionIndex),
        ];
        return from topic in request.Topics
            let moves = topic
                .Partitions.Where(partition => done.Remove((topic.Name, partition.PartitionIndex)))
                .Select(static partition =>
                    $"{partition.PartitionIndex} {(partition.Replicas is { } replicas ? $"to brokers {string.Join('+', replicas)}" : "cancelled")}"
                )
                .ToArray()
            where moves.Length > 0
            select Changed(topic.Name, Moved, moves);
    }

    private static IEnumerable<Occurrence> Of(DeleteRecordsResponse response) =>
        from topic in response.Topics
        let trimmed = topic
            .Partitions.Where(static each => each.ErrorCode == 0)
            .Select(static each => $"{each.PartitionIndex} before offset {each.LowWatermark}")
            .ToArray()
        where trimmed.Length > 0
        select EventCatalog.RecordsDeleted.Of(topic.Name).With(EventField.Partitions, EventText.ListOf(trimmed));

    private static Occurrence Changed(string topic, string what, string[] items) =>
        EventCatalog.TopicChanged.Of(topic).With(EventField.Change, what + EventText.ListOf(items));
}
