using System.Collections.Concurrent;
using System.Text;
using Moldau.Client;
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

    /// <summary>Returns the service that a request names; null if there is none.</summary>
    public ServiceEndpoint? Find(DescribeClusterRequest request) =>
        OwnTags.DescribeCluster.Service.In(request.UnknownTags) is { } name
            ? Endpoints.GetValueOrDefault(Encoding.UTF8.GetString(name))
            : null;

    public static async ValueTask AnswerAsync(
        RequestContext<DescribeClusterRequest, DescribeClusterResponse> context,
        ServiceEndpoint service
    )
    {
        OwnField field = OwnTags.DescribeCluster.ServiceMessage;
        try
        {
            Access caller = context.Access with { ClientId = context.ClientId ?? "" };
            context.Response.UnknownTags = [field.With(await service(caller, field.In(context.Request.UnknownTags) ?? []))];
        }
        catch (KafkaException refusal)
        {
            (context.Response.ErrorCode, context.Response.ErrorMessage) = ((short)refusal.Code, refusal.Message);
        }
    }
}
