using System.Collections.Frozen;
using System.Globalization;
using Moldau.Broker.Controllers;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Envelope (key 58, v0): handles a client's request that a broker has forwarded to the active controller, with the client's identity
/// (KIP-590).
/// </summary>
/// <remarks>
/// Errors: CLUSTER_AUTHORIZATION_FAILED, PRINCIPAL_DESERIALIZATION_FAILURE, UNSUPPORTED_VERSION (of the request inside), INVALID_REQUEST
/// (malformed, or not to be forwarded), NOT_CONTROLLER: the broker tries again with the next controller. A request that
/// <see cref="BacklogFilter"/> refuses has NOT_CONTROLLER in its own response.
/// </remarks>
internal sealed class EnvelopeHandler(Func<HandlerTable> handlers, BacklogFilter backlog, IScheduler scheduler)
    : ApiHandler<EnvelopeRequest, EnvelopeResponse>(ApiKey.Envelope, 0, 0, ListenerKind.Controller)
{
    /// <summary>
    /// The APIs that brokers may forward, as in Kafka: those of the controller for clients, and some that are answered without an operation
    /// of the controller or that only brokers use.
    /// </summary>
    internal static FrozenSet<ApiKey> Forwardable { get; } =
        ControllerOperationTable
            .ForwardedApis.Concat([ApiKey.DescribeQuorum, ApiKey.AddRaftVoter, ApiKey.RemoveRaftVoter, ApiKey.AllocateProducerIds])
            .ToFrozenSet();

    /// <summary>Gets what is told of each request that was handled, with the id of the broker that has forwarded it.</summary>
    public Action<RequestContext, int>? Handled { get; init; }

    protected internal override async ValueTask HandleAsync(Context context)
    {
        if (EnvelopeCodec.ReadAccess(context.Request, context.Access.Authorizer) is not { } client)
        {
            context.Response.ErrorCode = (short)ErrorCode.PrincipalDeserializationFailure;
            return;
        }

        RequestContext inner;
        try
        {
            inner = new RequestDecoder(handlers(), ListenerKind.Controller, context.Connection).Decode(context.Request.RequestData);
        }
        catch (Exception unreadable) when (unreadable is RefusedRequestException or WireFormatException)
        {
            context.Response.ErrorCode = (short)(
                unreadable is RefusedRequestException ? ErrorCode.UnsupportedVersion : ErrorCode.InvalidRequest
            );
            return;
        }

        try
        {
            context.Response.ErrorCode = (short)await HandleAsync(inner, client, context.ClientId);
            if (context.Response.ErrorCode != (short)ErrorCode.None)
                return;
            byte[] response = EnvelopeCodec.Pack(inner.ResponseMessage, inner.Version, inner.CorrelationId);
            context.Response.ResponseData = response;
            inner.ResponseBytes = response.Length;
        }
        finally
        {
            inner.Release();
        }
    }

    private async ValueTask<ErrorCode> HandleAsync(RequestContext inner, Access client, string? forwarder)
    {
        if (!Forwardable.Contains(inner.Handler.Key))
            return ErrorCode.InvalidRequest;
        inner.ForwardedFrom(client);
        bool isReady = !EarlyRequests.MustWait(inner) || await EarlyRequests.WaitAsync(inner, scheduler);
        if (isReady && RequestPipeline.IsAuthorized(inner))
        {
            // The client id of a broker's connection to the controller is its node id.
            bool isFromBroker = int.TryParse(forwarder, NumberStyles.None, CultureInfo.InvariantCulture, out int broker);
            inner.MayBeAbandoned =
                isFromBroker
                && await backlog.RefusesAsync(broker, inner.Handler.Key, $"{client.Host} {inner.ClientId}", inner.CorrelationId);
            await inner.HandleAsync();
            if (isFromBroker && !inner.IsRefusedByController && !inner.ClosesConnection)
                Handled?.Invoke(inner, broker);
        }

        // A request that cannot be answered with an error would close the client's own connection. The broker tries again instead.
        return inner.IsRefusedByController || inner.ClosesConnection ? ErrorCode.NotController : ErrorCode.None;
    }
}
