using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Requests;

/// <summary>Answers a request to a built-in service, whose permissions it checks itself. A refusal is a <see cref="KafkaException"/>.</summary>
internal delegate Task<byte[]> ServiceEndpoint(Access caller, byte[] request);

/// <summary>Passes the requests in the tagged fields of DescribeCluster to the built-in services of this node. Thread-safe.</summary>
internal sealed class ServiceDesk
{
    /// <summary>Gets the services by name. A request to another one is an ordinary DescribeCluster, as in Apache Kafka.</summary>
    public ConcurrentDictionary<string, ServiceEndpoint> Endpoints { get; } = new(StringComparer.Ordinal);

    /// <summary>Gets or sets the service that has the schemas for validation; null if the host lacks it. Set before the node starts.</summary>
    public ISchemaSource? Schemas { get; set; }

    /// <summary>Returns the service that a request names, and the message for it; null if there is no such service.</summary>
    public (ServiceEndpoint Service, byte[] Message)? CallOf(DescribeClusterRequest request) =>
        request.Service is { } name && Endpoints.TryGetValue(name, out ServiceEndpoint? service)
            ? (service, request.ServiceMessage ?? [])
            : null;

    public static async Task AnswerAsync(
        RequestContext<DescribeClusterRequest, DescribeClusterResponse> context,
        (ServiceEndpoint Service, byte[] Message) call
    )
    {
        try
        {
            Access caller = context.Access with { ClientId = context.ClientId ?? "" };
            context.Response.ServiceMessage = await call.Service(caller, call.Message);
        }
        catch (KafkaException refusal)
        {
            (context.Response.ErrorCode, context.Response.ErrorMessage) = ((short)refusal.Code, refusal.Message);
        }
    }
}
