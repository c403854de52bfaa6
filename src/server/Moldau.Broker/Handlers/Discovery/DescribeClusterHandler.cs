using Moldau.Broker.Publishing;
using Moldau.Broker.Quorum;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// DescribeCluster (key 60, v0-2): returns the id and the brokers of the cluster or, from v1 on a controller's listener, its controllers.
/// </summary>
/// <remarks>
/// v2 includes fenced brokers on request (KIP-1073). Errors: UNSUPPORTED_ENDPOINT_TYPE, MISMATCHED_ENDPOINT_TYPE,
/// CLUSTER_AUTHORIZATION_FAILED (from controllers), BROKER_NOT_AVAILABLE (while the voters of a new cluster have not agreed on its id).
/// </remarks>
/// <param name="metadata">The published metadata.</param>
/// <param name="clusterId">The cluster id.</param>
/// <param name="quorum">Returns this node's replica of the metadata log.</param>
/// <param name="privateRpcs">Answers the requests that have one of Moldau's tagged fields.</param>
internal sealed class DescribeClusterHandler(MetadataCache metadata, string clusterId, Func<RaftNode> quorum, PrivateRpcTable privateRpcs)
    : ApiHandler<DescribeClusterRequest, DescribeClusterResponse>(ApiKey.DescribeCluster, 0, 2, ListenerKind.Both)
{
    private const sbyte Brokers = 1,
        Controllers = 2;

    protected internal override ValueTask HandleAsync(Context context) =>
        privateRpcs.TryAnswer(context) is { } answering ? new ValueTask(answering) : DescribeAsync(context);

    private ValueTask DescribeAsync(Context context)
    {
        DescribeClusterRequest request = context.Request;
        DescribeClusterResponse response = context.Response;
        ListenerEndpoint listener = context.Connection.Listener;
        ListenerKind needed = request.EndpointType == Controllers ? ListenerKind.Controller : ListenerKind.Broker;
        // As in Kafka, clients of controllers need a high permission.
        ErrorCode refusal =
            listener.Kind == ListenerKind.Controller ? context.Check(ResourceType.Cluster, Access.ClusterName) : ErrorCode.None;
        if (refusal != ErrorCode.None)
        {
            response.ErrorCode = (short)refusal;
            response.ErrorMessage = AccessErrors.MessageOf(refusal, Key);
        }
        else if (request.EndpointType is not (Brokers or Controllers))
        {
            response.ErrorCode = (short)ErrorCode.UnsupportedEndpointType;
            response.ErrorMessage = $"Unsupported endpoint type {request.EndpointType}";
        }
        else if ((listener.Kind & needed) == 0)
        {
            response.ErrorCode = (short)ErrorCode.MismatchedEndpointType;
            response.ErrorMessage =
                needed == ListenerKind.Controller
                    ? "The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER"
                    : "The request was sent to an endpoint of type CONTROLLER, but we wanted an endpoint of type BROKER";
        }
        else if (quorum().ProposesCluster)
        {
            response.ErrorCode = (short)ErrorCode.BrokerNotAvailable;
            response.ErrorMessage = "The voters of the new cluster have not agreed on its id yet";
            if (quorum().HasMissedFounding)
                return ValueTask.CompletedTask;
            // For the other voters, see ClusterInquiry: the proposal, and whether this node has been elected with it.
            response.ClusterId = clusterId;
            response.ControllerId = quorum().LogEndOffset > 0 ? quorum().NodeId : -1;
        }
        else
        {
            Describe(context, request, response, listener.Name);
            if (request.EndpointType == Controllers && metadata.Image.IsEmpty)
                return AddStoredControllersAsync(response, listener.Name);
        }

        return ValueTask.CompletedTask;
    }

    private void Describe(Context context, DescribeClusterRequest request, DescribeClusterResponse response, string listener)
    {
        MetadataImage image = metadata.Image;
        response.ClusterId = clusterId;
        response.EndpointType = request.EndpointType;
        if (request.IncludeClusterAuthorizedOperations)
            response.ClusterAuthorizedOperations = AuthorizedOperations.OfCluster(context.Access);
        if (request.EndpointType == Controllers)
            AddControllers(response, image.Cluster.Controllers.Values, listener);
        else
            AddBrokers(response, image, listener, context.Version >= 2 && request.IncludeFencedBrokers);
    }

    // Before this node has heard from a leader, its log still tells an empty voter that it has had a disk before. Without this node itself,
    // which shows that there may be more: see ClusterAnswer.IsInformed.
    private async ValueTask AddStoredControllersAsync(DescribeClusterResponse response, string listener)
    {
        MetadataImage stored = await quorum().ReadCredentialsAsync();
        AddControllers(response, stored.Cluster.Controllers.Values.Where(each => each.Id != quorum().NodeId), listener);
    }

    private void AddControllers(DescribeClusterResponse response, IEnumerable<ControllerRegistration> controllers, string listener)
    {
        response.ControllerId = metadata.ControllerId;
        foreach (ControllerRegistration controller in controllers)
        {
            foreach (Endpoint endpoint in controller.Listeners)
            {
                if (string.Equals(endpoint.Name, listener, StringComparison.OrdinalIgnoreCase))
                    Add(response, controller.Id, endpoint, null, false);
            }
        }
    }

    private static void AddBrokers(DescribeClusterResponse response, MetadataImage image, string listener, bool includeFenced)
    {
        foreach (BrokerRegistration broker in image.Cluster.Brokers.Values)
        {
            if ((broker.Fenced && !includeFenced) || MetadataCache.EndpointOf(broker, listener) is not { } endpoint)
                continue;
            Add(response, broker.Id, endpoint, broker.Rack, broker.Fenced);
            if (response.ControllerId < 0 && !broker.Fenced)
                response.ControllerId = broker.Id;
        }
    }

    private static void Add(DescribeClusterResponse response, int id, Endpoint endpoint, string? rack, bool isFenced)
    {
        DescribeClusterResponse.DescribeClusterBroker node = response.Brokers.Add();
        node.BrokerId = id;
        node.Host = endpoint.Host;
        node.Port = endpoint.Port;
        node.Rack = rack;
        node.IsFenced = isFenced;
    }
}
