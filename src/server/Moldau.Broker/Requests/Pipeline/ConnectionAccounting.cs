using System.Text.RegularExpressions;
using Moldau.Broker.Insight;
using Moldau.Broker.Quotas;
using Moldau.Broker.Requests.Connections;
using Moldau.Insight;
using Moldau.Security;

namespace Moldau.Broker.Requests.Pipeline;

/// <summary>Finds the client that the requests of a connection count for. Used by its read loop.</summary>
internal sealed partial class ConnectionAccounting(ClientConnection connection, ClientTable clients)
{
    /// <summary>The client id of connections that use too many, so that they cannot displace what is known of other clients.</summary>
    private const string ManyIds = "*";

    private string? clientId,
        software;
    private int changes;

    /// <summary>Gets the counts; null until the client has logged in and sent a request.</summary>
    public ConnectionUsage? Usage { get; private set; }

    public void Count(RequestContext context)
    {
        bool isKnown = changes > Limits.ClientIdChanges || (context.ClientId == clientId && connection.SoftwareName == software);
        if (Usage is null || !isKnown)
            Begin(context);
        Usage?.Requested(context.Handler.Key);
    }

    /// <summary>Ends the counting, when no request is being handled any more.</summary>
    public void End()
    {
        if (Usage is { } ended)
            clients.Close(ended);
        Usage = null;
    }

    // The ids that brokers of Moldau and of Apache Kafka use towards each other.
    [GeneratedRegex(@"^(broker-\d+-|\d+-audit$|(AddPartitionsManager|Persister)-client-\d+$)", RegexOptions.CultureInvariant)]
    private static partial Regex NodeClientId();

    private void Begin(RequestContext context)
    {
        if (!connection.HasLoggedIn || context.IsUnknownApiVersion || context.IsRawToken)
            return;
        if (Usage is not null)
            changes++;
        End();
        (clientId, software) = (context.ClientId, connection.SoftwareName);
        Access access = connection.Access;
        string id = changes > Limits.ClientIdChanges ? ManyIds : ClientNames.Cut(clientId ?? "");
        bool isNode = NodeClientId().IsMatch(id) && (access with { IsQuiet = true }).AllowsOnCluster(AclOperation.ClusterAction);
        Usage = clients.Open(
            new ClientIdentity(ClientNames.Cut(access.Principal.Name), id, access.Host, software, connection.SoftwareVersion),
            isNode
        );
    }
}
