using Moldau.Broker.Controllers;
using Moldau.Broker.Requests;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Lists the handlers of the APIs that the active controller answers. An API needs a line here and its operation in
/// <see cref="ControllerOperationTable"/>, which also documents its errors.
/// </summary>
internal static class ControllerHandlerList
{
    /// <summary>Creates the handlers of the APIs that clients send to any node.</summary>
    /// <param name="controller">The ways to the controller.</param>
    /// <param name="configs">Changes the configuration of this node.</param>
    /// <param name="topics">Delays responses until this node has published changes of topics.</param>
    /// <param name="restores">Completes the requests that restore a deleted topic.</param>
    public static IEnumerable<ApiHandler> ForClients(
        ControllerRoutes controller,
        NodeConfigChanges configs,
        TopicPublication topics,
        TopicRestoreFilter restores
    ) => [.. ForClients(controller, topics, restores), .. Configs(controller, configs)];

    private static IEnumerable<ApiHandler> ForClients(ControllerRoutes controller, TopicPublication topics, TopicRestoreFilter restores) =>
        [
            // v5 returns the topic's configurations (KIP-525), v7 its id (KIP-516).
            new ControllerHandler<CreateTopicsRequest, CreateTopicsResponse>(
                controller,
                2,
                7,
                ListenerKind.Both,
                ControllerErrors.Fill,
                published: topics.WaitAsync,
                passes: restores.PassAsync
            ),
            // v6 accepts topic ids (KIP-516).
            new ControllerHandler<DeleteTopicsRequest, DeleteTopicsResponse>(
                controller,
                1,
                6,
                ListenerKind.Both,
                ControllerErrors.Fill,
                published: (_, response) => topics.WaitAsync(response)
            ),
            new ControllerHandler<CreatePartitionsRequest, CreatePartitionsResponse>(
                controller,
                0,
                3,
                ListenerKind.Both,
                ControllerErrors.Fill,
                published: topics.WaitAsync
            ),
            // v1 has unclean elections and an error code for the whole request (KIP-460).
            new ControllerHandler<ElectLeadersRequest, ElectLeadersResponse>(controller, 0, 2, ListenerKind.Both, ControllerErrors.Fill),
            // v1 can forbid a change of the replication factor (KIP-860).
            new ControllerHandler<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(
                controller,
                0,
                1,
                ListenerKind.Both,
                ControllerErrors.Fill
            ),
            new ControllerHandler<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(
                controller,
                0,
                0,
                ListenerKind.Both,
                static (_, response, error, _) =>
                    (response.ErrorCode, response.ErrorMessage) = ((short)error, ControllerErrors.MessageOf(response, error))
            ),
            // v1 distinguishes safe and unsafe downgrades, and can validate only (KIP-778); v2 has no results by feature.
            new ControllerHandler<UpdateFeaturesRequest, UpdateFeaturesResponse>(
                controller,
                0,
                2,
                ListenerKind.Both,
                static (_, response, error, _) =>
                    (response.ErrorCode, response.ErrorMessage) = ((short)error, ControllerErrors.MessageOf(response, error))
            ),
            new ControllerHandler<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(
                controller,
                0,
                0,
                ListenerKind.Both,
                ControllerErrors.Fill
            ),
            new ControllerHandler<UnregisterBrokerRequest, UnregisterBrokerResponse>(
                controller,
                0,
                0,
                ListenerKind.Both,
                static (_, response, error, _) =>
                    (response.ErrorCode, response.ErrorMessage) = ((short)error, ControllerErrors.MessageOf(response, error))
            ),
            new ControllerHandler<UnregisterControllerRequest, UnregisterControllerResponse>(
                controller,
                0,
                0,
                ListenerKind.Both,
                static (_, response, error, _) =>
                    (response.ErrorCode, response.ErrorMessage) = ((short)error, ControllerErrors.MessageOf(response, error))
            ),
            new ControllerHandler<CreateAclsRequest, CreateAclsResponse>(controller, 1, 3, ListenerKind.Both, ControllerErrors.Fill),
            new ControllerHandler<DeleteAclsRequest, DeleteAclsResponse>(controller, 1, 3, ListenerKind.Both, ControllerErrors.Fill),
        ];

    /// <summary>Creates the handlers of the APIs that brokers and controllers send to a controller.</summary>
    /// <param name="controller">The ways to the controller.</param>
    /// <param name="brokers">Watches the connections on which brokers send heartbeats.</param>
    public static IEnumerable<ApiHandler> ForNodes(ControllerRoutes controller, BrokerConnections brokers) =>
        [
            // v2 has log directories (KIP-858), v3 the epoch of the previous registration (KIP-966).
            new ControllerHandler<BrokerRegistrationRequest, BrokerRegistrationResponse>(
                controller,
                0,
                4,
                ListenerKind.Controller,
                static (_, response, error, _) => response.ErrorCode = (short)error
            ),
            // v1 has failed log directories (KIP-858), v2 cordoned ones (KIP-1066).
            new ControllerHandler<BrokerHeartbeatRequest, BrokerHeartbeatResponse>(
                controller,
                0,
                2,
                ListenerKind.Controller,
                static (_, response, error, _) => response.ErrorCode = (short)error,
                brokers.Handled
            ),
            new ControllerHandler<AllocateProducerIdsRequest, AllocateProducerIdsResponse>(
                controller,
                0,
                0,
                ListenerKind.Controller,
                static (_, response, error, _) => response.ErrorCode = (short)error
            ),
            // v3 has the broker epochs of the ISR (KIP-903).
            new ControllerHandler<AlterPartitionRequest, AlterPartitionResponse>(
                controller,
                2,
                3,
                ListenerKind.Controller,
                static (_, response, error, _) => response.ErrorCode = (short)error
            ),
            new ControllerHandler<AssignReplicasToDirsRequest, AssignReplicasToDirsResponse>(
                controller,
                0,
                0,
                ListenerKind.Controller,
                static (_, response, error, _) => response.ErrorCode = (short)error
            ),
            new ControllerHandler<ControllerRegistrationRequest, ControllerRegistrationResponse>(
                controller,
                0,
                0,
                ListenerKind.Controller,
                static (_, response, error, _) =>
                    (response.ErrorCode, response.ErrorMessage) = ((short)error, ControllerErrors.MessageOf(response, error))
            ),
        ];

    // The node answers a part of these requests itself.
    private static IEnumerable<ApiHandler> Configs(ControllerRoutes controller, NodeConfigChanges local) =>
        [new AlterConfigsHandler(controller, local), new IncrementalAlterConfigsHandler(controller, local)];
}
