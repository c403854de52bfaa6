using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Peers;

/// <summary>
/// Holds connections to each broker to which a part of this node sends requests. Brokers handle the requests of a connection one after the
/// other: parts whose requests take long have connections of their own. Thread-safe.
/// </summary>
/// <param name="addressOf">Returns the address of a broker; null if it is not available.</param>
/// <param name="transport">The network.</param>
/// <param name="scheduler">Runs the loops of the connections.</param>
/// <param name="options">Returns the options of the next connection.</param>
internal sealed class BrokerChannel(
    Func<BrokerId, Endpoint?> addressOf,
    ITransport transport,
    IScheduler scheduler,
    Func<ClientOptions> options
)
{
    private static readonly TimeSpan AvailabilityCheck = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<Route, PeerConnection> connections = new();
    private volatile bool isClosed;

    /// <summary>Sends a request in the newest version that both brokers have.</summary>
    /// <exception cref="KafkaException">The broker is not available, or the connection was lost.</exception>
    public Task<TResponse> SendAsync<TResponse>(BrokerId broker, IRequest<TResponse> request)
        where TResponse : class, IResponse, new() => SendAsync(new Route(broker, 0), request);

    /// <summary>As the other overload, over one of several connections to the broker. The caller bounds their number.</summary>
    /// <exception cref="KafkaException">The broker is not available, or the connection was lost.</exception>
    public async Task<TResponse> SendAsync<TResponse>(Route route, IRequest<TResponse> request)
        where TResponse : class, IResponse, new()
    {
        if (isClosed || addressOf(route.Broker) is not { } endpoint)
            throw new KafkaConnectionException($"broker {route.Broker} is not available");
        PeerConnection peer = connections.GetOrAdd(route, _ => new PeerConnection(transport, scheduler, options));
        // Checked again: CloseAsync closes an atomic snapshot (ToArray), which may lack this connection.
        if (isClosed)
            await peer.CloseAsync();
        Task<KafkaConnection> connecting = peer.ToAsync(endpoint.Host, endpoint.Port, route.Broker);
        Task<TResponse> response = AskAsync();
        // A frozen broker keeps its connections open. Once it is fenced, transactions must not wait for the request timeout.
        while (!await response.EndsWithinAsync(AvailabilityCheck, scheduler))
        {
            if (addressOf(route.Broker) is null)
                peer.GiveUp(connecting);
        }

        return await response;

        async Task<TResponse> AskAsync() => await (await connecting).SendAsync(request);
    }

    /// <summary>Closes the connections for good. Requests that are on their way fail.</summary>
    public async Task CloseAsync()
    {
        isClosed = true;
        foreach ((_, PeerConnection peer) in connections.ToArray().OrderBy(static each => (each.Key.Broker.Value, each.Key.Connection)))
            await peer.CloseAsync();
    }
}
