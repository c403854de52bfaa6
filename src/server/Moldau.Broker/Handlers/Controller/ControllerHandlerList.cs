using Moldau.Broker.Controllers;
using Moldau.Broker.Requests;
using Moldau.Protocol.Messages;
using static Moldau.Broker.Handlers.ControllerErrors;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Lists the handlers of the APIs that the active controller answers. An API needs a line here and its operation in
/// <see cref="ControllerOperationTable"/>, which also documents its errors.
/// </summary>
internal static class ControllerHandlerList
{
    /// <summary>Creates the handlers of the APIs that clients send to any node.</summary>
    /// <param name="routes">The ways to the controller.</param>
    /// <param name="configs">Changes the configuration of this node.</param>
    /// <param name="topics">Delays responses until this node has published changes of topics.</param>
    /// <param name="restores">Completes the requests that restore a deleted topic.</param>
    public static IEnumerable<ApiHandler> ForClients(
        ControllerRoutes routes,
        NodeConfigChanges configs,
        TopicPublication topics,
        TopicRestoreFilter restores
    ) =>
        [
            // v5 returns the topic's configurations (KIP-525), v7 its id (KIP-516).
            new ControllerHandler<CreateTopicsRequest, CreateTopicsResponse>(
                routes,
                2,
                7,
                Fill,
                published: topics.WaitAsync,
                passes: restores.PassAsync
            ),
            // v6 accepts topic ids (KIP-516).
            new ControllerHandler<DeleteTopicsRequest, DeleteTopicsResponse>(routes, 1, 6, Fill, published: (_, response) =>
                topics.WaitAsync(response)
            ),
            new ControllerHandler<CreatePartitionsRequest, CreatePartitionsResponse>(routes, 0, 3, Fill, published: topics.WaitAsync),
            // v1 has unclean elections and an error code for the whole request (KIP-460).
            new ControllerHandler<ElectLeadersRequest, ElectLeadersResponse>(routes, 0, 2, Fill),
            // v1 can forbid a change of the replication factor (KIP-860).
            new ControllerHandler<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(routes, 0, 1, Fill),
            new ControllerHandler<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(
                routes,
                0,
                0,
                static (_, response, error) => response.ErrorMessage = error.Message
            ),
            // v1 distinguishes safe and unsafe downgrades, and can validate only (KIP-778); v2 has no results by feature.
            new ControllerHandler<UpdateFeaturesRequest, UpdateFeaturesResponse>(routes, 0, 2, static (_, response, error) =>
                response.ErrorMessage = error.Message
            ),
            new ControllerHandler<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(routes, 0, 0, Fill),
            new ControllerHandler<UnregisterBrokerRequest, UnregisterBrokerResponse>(routes, 0, 0, static (_, response, error) =>
                response.ErrorMessage = error.Message
            ),
            new ControllerHandler<UnregisterControllerRequest, UnregisterControllerResponse>(routes, 0, 0, static (_, response, error) =>
                response.ErrorMessage = error.Message
            ),
            new ControllerHandler<CreateAclsRequest, CreateAclsResponse>(routes, 1, 3, Fill),
            new ControllerHandler<DeleteAclsRequest, DeleteAclsResponse>(routes, 1, 3, Fill),
            // The node answers a part of these requests itself.
            new AlterConfigsHandler(routes, configs),
            new IncrementalAlterConfigsHandler(routes, configs),
        ];

    /// <summary>Creates the handlers of the APIs that brokers and controllers send to a controller.</summary>
    /// <param name="routes">The ways to the controller.</param>
    /// <param name="brokers">Watches the connections on which brokers send heartbeats.</param>
    public static IEnumerable<ApiHandler> ForNodes(ControllerRoutes routes, BrokerConnections brokers) =>
        [
            // v2 has log directories (KIP-858), v3 the epoch of the previous registration (KIP-966).
            new ControllerHandler<BrokerRegistrationRequest, BrokerRegistrationResponse>(routes, 0, 4),
            // v1 has failed log directories (KIP-858), v2 cordoned ones (KIP-1066).
            new ControllerHandler<BrokerHeartbeatRequest, BrokerHeartbeatResponse>(routes, 0, 2, answered: brokers.Handled),
            new ControllerHandler<AllocateProducerIdsRequest, AllocateProducerIdsResponse>(routes, 0, 0),
            // v3 has the broker epochs of the ISR (KIP-903).
            new ControllerHandler<AlterPartitionRequest, AlterPartitionResponse>(routes, 2, 3),
            new ControllerHandler<AssignReplicasToDirsRequest, AssignReplicasToDirsResponse>(routes, 0, 0),
            new ControllerHandler<ControllerRegistrationRequest, ControllerRegistrationResponse>(
                routes,
                0,
                0,
                static (_, response, error) => response.ErrorMessage = error.Message
            ),
        ];
}
