using Moldau.Broker.Coordination;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>FindCoordinator (key 10, v0-6): returns the broker that coordinates a group, a transactional id or a share-partition.</summary>
/// <remarks>
/// v1 key types; v4 several keys (KIP-699); v6 share keys (KIP-932). The first request creates the coordinator's topic and is answered when
/// the topic is there: Kafka answers COORDINATOR_NOT_AVAILABLE meanwhile, and on a slow disk some clients give up after three attempts
/// within half a second. Errors: COORDINATOR_NOT_AVAILABLE, INVALID_REQUEST (an unknown key type, a share key before v6 or in the wrong
/// format), GROUP_AUTHORIZATION_FAILED, TRANSACTIONAL_ID_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED (share keys).
/// </remarks>
internal sealed class FindCoordinatorHandler(
    NodeCoordinators coordinators,
    MetadataCache metadata,
    CoordinatorTopicCreation topics,
    LeaderDirections leaders,
    int self
) : ApiHandler<FindCoordinatorRequest, FindCoordinatorResponse>(ApiKey.FindCoordinator, 0, 6)
{
    private const short SeveralKeysSince = 4,
        ShareSince = 6;

    protected internal override async ValueTask HandleAsync(Context context)
    {
        if (KindOf(context.Request.KeyType) is { } kind && coordinators.Find(kind) is { } runtime && MayFindAny(context, kind))
            await topics.EnsureAsync(runtime.Options.Topic.Name, context.Cancellation);
        if (context.Version >= SeveralKeysSince)
        {
            foreach (string key in context.Request.CoordinatorKeys)
                WriteEntry(context, context.Response.Coordinators.Add(), key);
        }
        else
        {
            WriteSingle(context);
        }
    }

    private void WriteEntry(Context context, FindCoordinatorResponse.Coordinator entry, string key)
    {
        ErrorCode error = Find(context, key, out Endpoint? endpoint, out int nodeId);
        entry.Key = key;
        entry.ErrorCode = (short)error;
        entry.ErrorMessage = error == ErrorCode.None ? "" : MessageOf(error, key);
        entry.NodeId = nodeId;
        entry.Host = endpoint?.Host ?? "";
        entry.Port = endpoint?.Port ?? -1;
    }

    private void WriteSingle(Context context)
    {
        ErrorCode error = Find(context, context.Request.Key, out Endpoint? endpoint, out int nodeId);
        FindCoordinatorResponse response = context.Response;
        response.ErrorCode = (short)error;
        response.ErrorMessage = MessageOf(error, context.Request.Key);
        response.NodeId = nodeId;
        response.Host = endpoint?.Host ?? "";
        response.Port = endpoint?.Port ?? -1;
    }

    private string MessageOf(ErrorCode error, string key) => AccessErrors.MessageOf(error, Key, key) ?? error.KafkaName();

    private ErrorCode Find(Context context, string key, out Endpoint? endpoint, out int nodeId)
    {
        (endpoint, nodeId) = (null, -1);
        if (KindOf(context.Request.KeyType) is not { } kind)
            return ErrorCode.InvalidRequest;
        if (kind == CoordinatorKind.Share && (context.Version < ShareSince || !IsShareKey(key)))
            return ErrorCode.InvalidRequest;
        if (Check(context, kind, key) is not ErrorCode.None and var refusal)
            return refusal;
        if (coordinators.Find(kind) is not { } runtime || metadata.Image.Topics.Find(runtime.Options.Topic.Name) is not { } topic)
            return ErrorCode.CoordinatorNotAvailable;
        int number = runtime.PartitionOf(key);
        PartitionRegistration? partition = topic.Partition(number) is { } published ? leaders.Latest(topic, number, published) : null;
        var brokers = new ListenerView(metadata.Image, context.Connection.Listener.Name);
        if (partition is null || leaders.Check(context, brokers, partition) != ErrorCode.None)
            return ErrorCode.CoordinatorNotAvailable;
        // The partition's log may not be open yet, or its directory may have failed. Requests would get NOT_COORDINATOR, and an OffsetFetch
        // with that error crashes admin clients of librdkafka 2.16.
        if (partition.Leader == self && !runtime.IsInService(number))
            return ErrorCode.CoordinatorNotAvailable;
        endpoint = metadata.Reach(partition.Leader, context.Connection.Listener.Name);
        if (endpoint is null)
            return ErrorCode.CoordinatorNotAvailable;
        nodeId = partition.Leader;
        return ErrorCode.None;
    }

    private static bool MayFindAny(Context context, CoordinatorKind kind) =>
        context.Version < SeveralKeysSince
            ? Check(context, kind, context.Request.Key) == ErrorCode.None
            : context.Request.CoordinatorKeys.Any(key => Check(context, kind, key) == ErrorCode.None);

    // Only brokers look for the coordinator of a share-partition.
    private static ErrorCode Check(RequestContext context, CoordinatorKind kind, string key) =>
        kind switch
        {
            CoordinatorKind.Group => context.Check(ResourceType.Group, key),
            CoordinatorKind.Transaction => context.Check(ResourceType.TransactionalId, key),
            _ => context.Check(ResourceType.Cluster, Access.ClusterName),
        };

    private static CoordinatorKind? KindOf(sbyte keyType) =>
        keyType switch
        {
            0 => CoordinatorKind.Group,
            1 => CoordinatorKind.Transaction,
            2 => CoordinatorKind.Share,
            _ => null,
        };

    /// <summary>Returns whether a key has the format <c>group:topic-id:partition</c>; the group id may contain colons.</summary>
    private static bool IsShareKey(string key)
    {
        int last = key.LastIndexOf(':');
        int middle = last <= 0 ? -1 : key.LastIndexOf(':', last - 1);
        return middle > 0
            && Uuid.TryParse(key[(middle + 1)..last], out _)
            && int.TryParse(key[(last + 1)..], out int partition)
            && partition >= 0;
    }
}
