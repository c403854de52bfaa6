using System.Collections.Frozen;
using Moldau.Metadata.Control;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Controllers;

/// <summary>Represents the operation on the controller core that answers an API.</summary>
/// <param name="IsForClients">Whether clients send the request. They are answered once this node has published the change; other nodes
/// follow the metadata log themselves.</param>
internal abstract record ControllerOperation(bool IsForClients);

/// <summary>Represents the operation on the controller core that answers an API, with the types of its messages.</summary>
/// <param name="Run">Runs the operation. Called on the controller's loop.</param>
/// <param name="TimeoutMs">Returns the time limit that the request carries; null where the API has none.</param>
/// <param name="IsForClients">See <see cref="ControllerOperation"/>.</param>
internal sealed record ControllerOperation<TResponse>(
    Func<Controller, ControllerContext, IRequest<TResponse>, ControllerResult<TResponse>> Run,
    Func<IRequest<TResponse>, int?> TimeoutMs,
    bool IsForClients
) : ControllerOperation(IsForClients)
    where TResponse : class, IResponse, new();

/// <summary>Maps the APIs that the active controller answers to operations on the controller core.</summary>
internal static class ControllerOperationTable
{
    private static readonly FrozenDictionary<ApiKey, ControllerOperation> Operations = new KeyValuePair<ApiKey, ControllerOperation>[]
    {
        ForClients<CreateTopicsRequest, CreateTopicsResponse>(
            static (core, context, request) => core.CreateTopics(context, request),
            static request => request.TimeoutMs
        ),
        ForClients<DeleteTopicsRequest, DeleteTopicsResponse>(
            static (core, context, request) => core.DeleteTopics(context, request),
            static request => request.TimeoutMs
        ),
        ForClients<CreatePartitionsRequest, CreatePartitionsResponse>(
            static (core, context, request) => core.CreatePartitions(context, request),
            static request => request.TimeoutMs
        ),
        ForClients<AlterConfigsRequest, AlterConfigsResponse>(AlterConfigsOperation.Replace),
        ForClients<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(AlterConfigsOperation.Alter),
        ForClients<ElectLeadersRequest, ElectLeadersResponse>(
            static (core, _, request) => core.ElectLeaders(request),
            static request => request.TimeoutMs
        ),
        ForClients<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(
            static (core, _, request) => core.AlterPartitionReassignments(request),
            static request => request.TimeoutMs
        ),
        ForClients<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(
            static (core, _, request) => ControllerResult<ListPartitionReassignmentsResponse>.Of(core.ListPartitionReassignments(request))
        ),
        ForClients<UpdateFeaturesRequest, UpdateFeaturesResponse>(static (core, context, request) => core.UpdateFeatures(context, request)),
        ForClients<UnregisterBrokerRequest, UnregisterBrokerResponse>(
            static (core, context, request) => core.UnregisterBroker(context, request)
        ),
        ForClients<UnregisterControllerRequest, UnregisterControllerResponse>(
            static (core, _, request) => core.UnregisterController(request)
        ),
        ForClients<AlterClientQuotasRequest, AlterClientQuotasResponse>(static (core, _, request) => core.AlterClientQuotas(request)),
        ForClients<CreateAclsRequest, CreateAclsResponse>(static (core, _, request) => core.CreateAcls(request)),
        ForClients<DeleteAclsRequest, DeleteAclsResponse>(static (core, _, request) => core.DeleteAcls(request)),
        ForClients<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(
            static (core, _, request) => core.AlterUserScramCredentials(request)
        ),
        ForClients<CreateDelegationTokenRequest, CreateDelegationTokenResponse>(
            static (core, context, request) => core.CreateDelegationToken(context, request)
        ),
        ForClients<RenewDelegationTokenRequest, RenewDelegationTokenResponse>(
            static (core, context, request) => core.RenewDelegationToken(context, request)
        ),
        ForClients<ExpireDelegationTokenRequest, ExpireDelegationTokenResponse>(
            static (core, context, request) => core.ExpireDelegationToken(context, request)
        ),
        ForNodes<BrokerRegistrationRequest, BrokerRegistrationResponse>(
            static (core, context, request) => core.RegisterBroker(context, request)
        ),
        ForNodes<BrokerHeartbeatRequest, BrokerHeartbeatResponse>(
            static (core, context, request) => core.BrokerHeartbeat(context, request)
        ),
        ForNodes<ControllerRegistrationRequest, ControllerRegistrationResponse>(
            static (core, _, request) => core.RegisterController(request)
        ),
        ForNodes<AllocateProducerIdsRequest, AllocateProducerIdsResponse>(static (core, _, request) => core.AllocateProducerIds(request)),
        ForNodes<AlterPartitionRequest, AlterPartitionResponse>(static (core, context, request) => core.AlterPartition(context, request)),
        ForNodes<AssignReplicasToDirsRequest, AssignReplicasToDirsResponse>(
            static (core, _, request) => core.AssignReplicasToDirs(request)
        ),
    }.ToFrozenDictionary();

    /// <summary>Gets the APIs that clients may send to any node, which passes them on to the active controller.</summary>
    public static IEnumerable<ApiKey> ForwardedApis =>
        Operations.Where(static entry => entry.Value.IsForClients).Select(static entry => entry.Key);

    /// <summary>Returns the operation that answers a request.</summary>
    public static ControllerOperation<TResponse> Find<TResponse>(IRequest<TResponse> request)
        where TResponse : class, IResponse, new() => (ControllerOperation<TResponse>)Operations[request.Key];

    private static KeyValuePair<ApiKey, ControllerOperation> ForClients<TRequest, TResponse>(
        Func<Controller, ControllerContext, TRequest, ControllerResult<TResponse>> run,
        Func<TRequest, int?>? timeoutMs = null
    )
        where TRequest : class, IRequest<TResponse>, new()
        where TResponse : class, IResponse, new() =>
        new(
            new TRequest().Key,
            new ControllerOperation<TResponse>(
                (core, context, request) => run(core, context, (TRequest)request),
                request => timeoutMs?.Invoke((TRequest)request),
                IsForClients: true
            )
        );

    private static KeyValuePair<ApiKey, ControllerOperation> ForNodes<TRequest, TResponse>(
        Func<Controller, ControllerContext, TRequest, ControllerResult<TResponse>> run
    )
        where TRequest : class, IRequest<TResponse>, new()
        where TResponse : class, IResponse, new() => new(new TRequest().Key, ForClients(run).Value with { IsForClients = false });
}
