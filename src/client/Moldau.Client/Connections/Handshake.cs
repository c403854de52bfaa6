using Moldau.Client.Security;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Connections;

/// <summary>Negotiates the API versions of a new connection (KIP-35, KIP-511), and checks which node has answered (KIP-1242).</summary>
internal static class Handshake
{
    private const short FirstVersionWithTags = 3,
        VersionWithoutNode = 4,
        VersionWithNode = 5;

    private static readonly string SoftwareVersion = typeof(Handshake).Assembly.GetName().Version!.ToString(3);

    /// <summary>Asks for the current versions and features on a connection that is open.</summary>
    public static Task<ApiVersionSet> RepeatAsync(KafkaConnection connection, TimeSpan timeout, CancellationToken cancellation) =>
        RunAsync(connection, address: "", new ClientSecurity(), timeout, cancellation);

    public static async Task<ApiVersionSet> RunAsync(
        KafkaConnection connection,
        string address,
        ClientSecurity security,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        string? cluster = security.ExpectedNode >= 0 ? security.ExpectedCluster?.Invoke() : null;
        ApiVersionsResponse response = await AskAsync(cluster is null ? VersionWithoutNode : VersionWithNode);
        if (response.ErrorCode == (short)ErrorCode.UnsupportedVersion)
        {
            // An old broker lists the version that it supports, or nothing, which means version 0.
            short best = response.ApiKeys.FirstOrDefault(static api => api.ApiKey == (short)ApiKey.ApiVersions)?.MaxVersion ?? 0;
            response = await AskAsync(Math.Min(best, VersionWithoutNode));
        }

        if (response.ErrorCode == (short)ErrorCode.RebootstrapRequired && cluster is not null)
            throw new KafkaConnectionException(
                ErrorCode.RebootstrapRequired,
                $"{address} does not lead to node {security.ExpectedNode} of cluster {cluster}, but to another node. "
                    + "If this lasts, check DNS, advertised.listeners and controller.quorum.voters"
            );
        if (response.ErrorCode != 0)
            throw KafkaException.Of((ErrorCode)response.ErrorCode, "the broker refused the request for its API versions");
        return new ApiVersionSet(response);

        Task<ApiVersionsResponse> AskAsync(short version)
        {
            var request = new ApiVersionsRequest { ClientSoftwareName = "moldau", ClientSoftwareVersion = SoftwareVersion };
            if (version >= FirstVersionWithTags)
                request.Sender = security.Sender?.Invoke();
            if (version >= VersionWithNode)
                (request.ClusterId, request.NodeId) = (cluster, security.ExpectedNode);
            return connection.SendAsync(request, timeout, version, cancellation);
        }
    }
}
