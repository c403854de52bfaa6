using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Connections;

/// <summary>Negotiates the API versions of a new connection (KIP-35, KIP-511).</summary>
internal static class Handshake
{
    /// <summary>
    /// The version of the first ApiVersions request. Version 5 adds checks of the cluster id and node id, which a client does not know yet.
    /// </summary>
    private const short FirstVersion = 4;

    private static readonly string SoftwareVersion = typeof(Handshake).Assembly.GetName().Version!.ToString(3);

    public static async Task<ApiVersionSet> RunAsync(
        KafkaConnection connection,
        UnknownTag? tag,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        ApiVersionsResponse response = await AskAsync(connection, FirstVersion, tag, timeout, cancellation);
        if (response.ErrorCode == (short)ErrorCode.UnsupportedVersion)
        {
            // An old broker lists the version that it supports, or nothing, which means version 0.
            short best = 0;
            foreach (ApiVersionsResponse.ApiVersion api in response.ApiKeys)
            {
                if (api.ApiKey == (short)ApiKey.ApiVersions)
                    best = Math.Min(api.MaxVersion, FirstVersion);
            }

            response = await AskAsync(connection, best, tag: null, timeout, cancellation);
        }

        if (response.ErrorCode != 0)
            throw KafkaException.Of((ErrorCode)response.ErrorCode, "the broker refused the request for its API versions");
        return new ApiVersionSet(response);
    }

    private static Task<ApiVersionsResponse> AskAsync(
        KafkaConnection connection,
        short version,
        UnknownTag? tag,
        TimeSpan timeout,
        CancellationToken cancellation
    ) =>
        connection.SendAsync(
            new ApiVersionsRequest
            {
                ClientSoftwareName = "moldau",
                ClientSoftwareVersion = SoftwareVersion,
                UnknownTags = tag is { } field ? [field] : null,
            },
            timeout,
            version,
            cancellation
        );
}
