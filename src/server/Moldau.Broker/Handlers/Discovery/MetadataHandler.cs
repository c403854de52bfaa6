using Moldau.Broker.Controllers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>Metadata (key 3, v0-13): returns the brokers of the cluster, and the partitions of topics with their leaders.</summary>
/// <remarks>
/// The request for all topics is an empty list in v0 and null from v1. Unknown topics are created if they are requested by name and both
/// the request (v4) and <c>auto.create.topics.enable</c> allow it; the response that begins the creation still has
/// UNKNOWN_TOPIC_OR_PARTITION. v7 leader epochs; v8 authorized operations (KIP-430); v10 topic ids, v12 requests by topic id (KIP-516).
/// Errors by topic: UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, INVALID_TOPIC_EXCEPTION, INVALID_REQUEST; by partition
/// LEADER_NOT_AVAILABLE, LISTENER_NOT_FOUND. TOPIC_AUTHORIZATION_FAILED does not tell whether the topic exists.
/// </remarks>
internal sealed class MetadataHandler(
    MetadataCache metadata,
    TopicAutoCreation autoCreation,
    string clusterId,
    LeaderDirections leaders,
    int nodeId,
    RecentlyFenced? failed = null
) : ApiHandler<MetadataRequest, MetadataResponse>(ApiKey.Metadata, 0, 13)
{
    private const short FirstVersionByTopicId = 12;

    internal override void Refuse(RequestContext context, ErrorCode error)
    {
        context.TryFail(error);
        RefuseTopics((Context)context, error);
        if (error != ErrorCode.IllegalSaslState)
            AddBrokers((Context)context, metadata.Image);
    }

    protected internal override ValueTask HandleAsync(Context context)
    {
        MetadataRequest request = context.Request;
        MetadataImage image = metadata.Image;
        if (HasInvalidTopics(context))
        {
            RefuseTopics(context, ErrorCode.InvalidRequest);
            return ValueTask.CompletedTask;
        }

        AddCluster(context, image);
        if (request.Audit is { } audited)
        {
            Audit(context, (AclOperation)audited.Operation, audited.Request);
            return ValueTask.CompletedTask;
        }

        var topics = new TopicMetadataWriter(image, leaders, context);
        if (request.Topics is null || (context.Version == 0 && request.Topics.Count == 0))
        {
            Access access = context.Access with { IsQuiet = true };
            foreach (TopicImage topic in image.Topics.All)
            {
                if (access.Check(Key, ResourceType.Topic, topic.Name) == ErrorCode.None)
                    topics.Write(context.Response.Topics.Add(), topic);
            }
        }
        else
        {
            // A topic that is requested twice is answered once.
            var answered = new HashSet<(string? Name, Uuid Id)>();
            foreach (MetadataRequest.MetadataRequestTopic requested in request.Topics)
            {
                if (answered.Add((requested.Name, requested.TopicId)))
                    AddRequested(context, image, topics, requested);
            }
        }

        if (!request.IncludeTopicAuthorizedOperations)
            return ValueTask.CompletedTask;
        foreach (MetadataResponse.MetadataResponseTopic topic in context.Response.Topics)
        {
            // Access is granted to names, whether or not the topic exists, or can exist.
            if ((ErrorCode)topic.ErrorCode is not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException))
                continue;
            topic.TopicAuthorizedOperations = AuthorizedOperations.Of(context.Access, ResourceType.Topic, topic.Name!);
        }

        return ValueTask.CompletedTask;
    }

    // The authorizer records each decision. Without topics, the operation is one on the cluster.
    private static void Audit(Context context, AclOperation operation, string request)
    {
        if (operation is not (AclOperation.Write or AclOperation.Delete or AclOperation.AlterConfigs))
            return;
        Access access = context.Access with { AuditDetail = ("request", request) };
        if (context.Request.Topics is not { Count: > 0 })
            _ = access.AllowsOnCluster(operation);
        foreach (MetadataRequest.MetadataRequestTopic topic in context.Request.Topics ?? [])
            _ = access.Allows(operation, ResourceType.Topic, topic.Name ?? "");
    }

    private static void RefuseTopics(Context context, ErrorCode error)
    {
        foreach (MetadataRequest.MetadataRequestTopic requested in context.Request.Topics ?? [])
        {
            MetadataResponse.MetadataResponseTopic refused = context.Response.Topics.Add();
            refused.ErrorCode = (short)error;
            refused.Name = requested.Name ?? "";
            refused.TopicId = requested.TopicId;
        }
    }

    private static bool HasInvalidTopics(Context context) =>
        context.Version < FirstVersionByTopicId && context.Request.Topics?.Any(IsById) == true;

    private static bool IsById(MetadataRequest.MetadataRequestTopic topic) => topic.Name is null || topic.TopicId != Uuid.Zero;

    private void AddCluster(Context context, MetadataImage image)
    {
        context.Response.ClusterId = clusterId;
        AddBrokers(context, image);
        if (context.Request.IncludeClusterAuthorizedOperations)
            context.Response.ClusterAuthorizedOperations = AuthorizedOperations.OfCluster(context.Access);
    }

    private void AddBrokers(Context context, MetadataImage image)
    {
        MetadataResponse response = context.Response;
        ListenerEndpoint listener = context.Connection.Listener;
        foreach (BrokerRegistration broker in image.Cluster.Brokers.Values)
        {
            bool isListed = !broker.Fenced || failed?.IsListed(broker.Id, context.Connection) == true;
            if (!isListed || MetadataCache.EndpointOf(broker, listener.Name) is not { } endpoint)
                continue;
            AddBroker(response, broker.Id, endpoint.Host, endpoint.Port, broker.Rack);
            // Clients send admin requests to this broker. Every broker passes them to the controller, so the first live one will do.
            if (response.ControllerId < 0 && !broker.Fenced)
                response.ControllerId = broker.Id;
        }

        // While all nodes stop, all are fenced. librdkafka closes each broker that a response leaves out, and may then never connect again.
        if (response.Brokers.Count == 0 && listener.AdvertisedHost is { Length: > 0 } host)
        {
            int port = listener.AdvertisedPort == 0 ? listener.Port : listener.AdvertisedPort;
            AddBroker(response, nodeId, host, port, image.Cluster.Broker(nodeId)?.Rack);
        }
    }

    private static void AddBroker(MetadataResponse response, int id, string host, int port, string? rack)
    {
        MetadataResponse.MetadataResponseBroker node = response.Brokers.Add();
        node.NodeId = id;
        node.Host = host;
        node.Port = port;
        node.Rack = rack;
    }

    private void AddRequested(
        Context context,
        MetadataImage image,
        TopicMetadataWriter topics,
        MetadataRequest.MetadataRequestTopic requested
    )
    {
        MetadataResponse.MetadataResponseTopic answer = context.Response.Topics.Add();
        bool byId = IsById(requested);
        TopicImage? topic = byId ? image.Topics.Find(requested.TopicId) : image.Topics.Find(requested.Name!);
        string? name = byId ? topic?.Name : requested.Name;
        if (name is not null && context.Check(ResourceType.Topic, name) is not ErrorCode.None and var refusal)
        {
            // The same for a topic that does not exist. An id is no secret, but its name is.
            (answer.ErrorCode, answer.Name, answer.TopicId) = ((short)refusal, byId ? null : name, requested.TopicId);
            return;
        }

        if (topic is not null)
        {
            topics.Write(answer, topic);
            return;
        }

        answer.Name = byId ? null : requested.Name;
        answer.TopicId = requested.TopicId;
        answer.IsInternal = !byId && TopicNames.IsInternal(requested.Name!);
        bool mayCreate = !byId && (context.Version < 4 || context.Request.AllowAutoTopicCreation);
        answer.ErrorCode = (short)(
            byId ? ErrorCode.UnknownTopicId
            : TopicNames.Reject(requested.Name!) is not null ? ErrorCode.InvalidTopicException
            : mayCreate ? autoCreation.Begin(requested.Name!, context.Access with { ClientId = context.ClientId ?? "" })
            : ErrorCode.UnknownTopicOrPartition
        );
    }
}
