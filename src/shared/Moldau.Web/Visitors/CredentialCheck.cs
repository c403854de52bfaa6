using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Security;
using Moldau.Protocol;

namespace Moldau.Web.Visitors;

/// <summary>
/// Checks credentials by logging in on a new connection. An open connection proves nothing: brokers keep serving it after its user was
/// deleted. Thread-safe.
/// </summary>
/// <param name="options">How to connect to the cluster, without a user.</param>
/// <param name="time">The clock.</param>
internal sealed class CredentialCheck(ClientOptions options, TimeProvider time)
{
    // Tried first, so that a broker that hangs does not delay every check.
    private volatile string? lastAccepting;

    /// <summary>Returns whether a failure says that the credentials are not accepted.</summary>
    public static bool IsRefusal(KafkaException failure) =>
        failure.Code is ErrorCode.SaslAuthenticationFailed or ErrorCode.UnsupportedSaslMechanism;

    /// <summary>Logs in to the first broker that answers. A client with several addresses would try the next one after a refusal.</summary>
    /// <param name="security">The credentials.</param>
    /// <param name="brokers">The brokers to try after the bootstrap addresses.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The credentials are refused, or no broker answers.</exception>
    public async Task RunAsync(ClientSecurity security, IEnumerable<BrokerEndpoint> brokers, CancellationToken cancellation)
    {
        string? preferred = lastAccepting;
        string[] addresses = [.. options.BootstrapServers.Union(brokers.Select(AddressOf)).OrderBy(each => each != preferred)];
        for (int i = 0; ; i++)
        {
            await using var client = KafkaClient.Create(options with { BootstrapServers = [addresses[i]], Security = security }, time);
            try
            {
                await client.ConnectAsync(cancellation);
                lastAccepting = addresses[i];
                return;
            }
            catch (KafkaException e) when (!IsRefusal(e) && i + 1 < addresses.Length)
            {
                // The next broker may answer.
            }
        }
    }

    private static string AddressOf(BrokerEndpoint broker) =>
        broker.Host.Contains(':', StringComparison.Ordinal) ? $"[{broker.Host}]:{broker.Port}" : $"{broker.Host}:{broker.Port}";
}
