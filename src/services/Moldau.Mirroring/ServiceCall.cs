using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Moldau.Client.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Mirroring;

/// <summary>Sends a request to a built-in service of a broker, as JSON in the tagged fields of DescribeCluster.</summary>
internal static class ServiceCall
{
    /// <summary>Sends a request and returns the answer.</summary>
    /// <exception cref="MirrorException">The broker or its service has refused the request.</exception>
    public static async Task<TAnswer> SendAsync<TRequest, TAnswer>(
        KafkaConnection connection,
        string service,
        (TRequest Value, JsonTypeInfo<TRequest> Type) request,
        JsonTypeInfo<TAnswer> answer,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var message = new DescribeClusterRequest
        {
            Service = service,
            ServiceMessage = JsonSerializer.SerializeToUtf8Bytes(request.Value, request.Type),
        };
        DescribeClusterResponse response = await connection.SendAsync(message, timeout, cancellation: cancellation);
        if (response.ErrorCode != 0)
            throw new MirrorException((ErrorCode)response.ErrorCode, response.ErrorMessage ?? "the broker has refused the request");
        return response.ServiceMessage is { } json
            ? Read(json, answer)
            : throw new MirrorException(
                ErrorCode.UnsupportedVersion,
                "the cluster has no mirrors: all its brokers must be started by 'moldau start' or 'moldau dev', in a release with 'moldau mirror'"
            );
    }

    private static TAnswer Read<TAnswer>(byte[] json, JsonTypeInfo<TAnswer> type)
    {
        try
        {
            return JsonSerializer.Deserialize(json, type) ?? throw new JsonException("it is empty");
        }
        catch (JsonException unknown)
        {
            throw new MirrorException(
                ErrorCode.UnsupportedVersion,
                $"the broker's answer is not understood by this release: {unknown.Message}"
            );
        }
    }
}
