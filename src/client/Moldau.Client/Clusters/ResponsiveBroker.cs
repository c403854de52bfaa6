using Moldau.Client.Connections;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Clusters;

/// <summary>
/// Chooses the broker for a request that any can answer, in a client with <see cref="ClientOptions.BrokerWaitMax"/>. Such a client has no
/// time for a second attempt, so a broker has to answer a small request first.
/// </summary>
internal static class ResponsiveBroker
{
    // After this time all other brokers are asked too.
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(150);

    /// <summary>Returns the connection to the broker that answers first.</summary>
    /// <exception cref="KafkaException">No broker answers.</exception>
    public static async Task<KafkaConnection> ConnectAsync(Cluster cluster, CancellationToken cancellation)
    {
        Task<KafkaConnection> first = ProbeAsync(
            cluster.Links.ConnectAnyAsync(cluster.Snapshot, isRepeated: false, cancellation),
            cancellation
        );
        using var over = new CancellationTokenSource(HeadStart, cluster.Scheduler.Time);
        try
        {
            return await first.OrCancelled(over.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or KafkaException { Code: ErrorCode.BrokerNotAvailable })
        {
            cancellation.ThrowIfCancellationRequested();
            return await cluster
                .Links.ConnectAll(cluster.Snapshot, cancellation)
                .Select(opening => ProbeAsync(opening, cancellation))
                .Aggregate(first, Race.FirstSuccess);
        }
    }

    /// <summary>Returns a connection when its broker has answered a small request.</summary>
    /// <exception cref="KafkaException">The broker does not answer.</exception>
    public static async Task<KafkaConnection> ProbeAsync(Task<KafkaConnection> opening, CancellationToken cancellation)
    {
        KafkaConnection connection = await opening;
        await connection.SendAsync(new MetadataRequest { Topics = [] }, cancellation: cancellation);
        return connection;
    }
}
