using Microsoft.Extensions.Logging;
using Moldau.Client.Connections;
using Moldau.Client.Security;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Clusters;

/// <summary>
/// Keeps a client in the cluster that it has reached first. Each new connection is checked before it is used, because any address can lead
/// to another cluster: a wrong one among the bootstrap addresses, or that of a broker which was replaced. Thread-safe.
/// </summary>
internal sealed class ClusterIdentity(ClientOptions options, TimeProvider time, ILogger logger)
{
    private readonly Lock gate = new();
    private readonly LogThrottle refusals = new(time);

    // Whether each bootstrap address has last led to another cluster.
    private readonly Dictionary<HostAndPort, bool> isForeign = options
        .BootstrapServers.Select(HostAndPort.Parse)
        .Distinct()
        .ToDictionary(static address => address, static _ => false);
    private string? pinned;

    /// <summary>Gets or sets what is called when the address of a broker has led to another node.</summary>
    public Action Misrouted { get; set; } = static () => { };

    /// <summary>Returns the options of a connection whose first request names the node that has to answer (KIP-1242).</summary>
    public ClientOptions OptionsFor(BrokerEndpoint broker)
    {
        ClientSecurity security = options.Security;
        if (options.ClusterCheck && security.ExpectedCluster is null)
            security = security with { ExpectedCluster = () => Volatile.Read(ref pinned) };
        return options with { Security = security.ToNode(broker.Id) };
    }

    /// <summary>Asks a broker for the id of its cluster, and closes the connection if the client must not use it.</summary>
    /// <exception cref="KafkaException">The broker does not answer, or belongs to another cluster. The latter is retriable as long as a
    /// bootstrap address may still lead to the client's own cluster.</exception>
    public async Task CheckAsync(KafkaConnection connection, BrokerEndpoint broker, CancellationToken cancellation)
    {
        // Controllers serve no metadata, and no records either.
        if (connection.Versions.Pick(ApiKey.Metadata, short.MaxValue) is null)
            return;
        try
        {
            var request = new MetadataRequest { Topics = [] };
            MetadataResponse response = await connection.SendAsync(request, options.ConnectTimeout, cancellation: cancellation);
            if (response.ClusterId is { Length: > 0 } id)
                Admit(id, broker);
        }
        catch (Exception e)
        {
            connection.Fail(e);
            throw;
        }
    }

    private void Admit(string id, BrokerEndpoint broker)
    {
        var address = new HostAndPort(broker.Host, broker.Port);
        string own;
        bool isGone;
        lock (gate)
        {
            own = pinned ??= id;
            if (options.FollowClusterChange)
                pinned = id;
            if (isForeign.ContainsKey(address))
                isForeign[address] = id != own;
            isGone = !isForeign.ContainsValue(false);
        }

        if (id == own)
            return;
        if (options.FollowClusterChange)
        {
            logger.ClusterChanged(own, id, broker.Host, broker.Port);
            return;
        }

        string reason =
            $"{broker.Host}:{broker.Port} belongs to cluster {id}, but this client works with cluster {own}. Remove addresses of other clusters from bootstrap.servers. If the cluster was replaced on purpose, restart the application, or set ClientOptions.FollowClusterChange (moldau.follow.cluster.change)";
        if (refusals.ShouldLog())
            logger.ClusterRefused(reason);
        throw isGone ? new KafkaException(ErrorCode.InconsistentClusterId, reason) : new KafkaConnectionException(reason);
    }
}
