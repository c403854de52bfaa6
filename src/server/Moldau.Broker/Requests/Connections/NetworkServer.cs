using System.Net;
using Moldau.Broker.Configuration;
using Moldau.Broker.Requests.Authentication;
using Moldau.Insight;
using Moldau.Runtime;
using Moldau.Runtime.Tls;

namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// The listeners of a node and their connections: an accept loop for each listener, a read loop for each connection, and one loop that
/// closes idle connections and trims the buffer pool. Stops once.
/// </summary>
internal sealed class NetworkServer(ServerParts parts, ITransport transport)
{
    /// <summary>How long a stopping node waits for requests that are being handled. Their connections are closed after it.</summary>
    private static readonly TimeSpan DrainTime = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Minimum interval of the search for idle connections. Normally the interval is half of <c>connections.max.idle.ms</c>.
    /// </summary>
    private static readonly TimeSpan ShortestHousekeeping = TimeSpan.FromMilliseconds(100);

    /// <summary>Maximum interval at which idle connections are closed and idle buffers are released.</summary>
    private static readonly TimeSpan HousekeepingInterval = TimeSpan.FromSeconds(30);

    private readonly ConnectionTable connections = new(parts.Options, parts.Scheduler.Time);
    private readonly List<(IListener Listener, ListenerEndpoint Endpoint)> listeners = [];
    private readonly List<BackgroundLoop> loops = [];
    private readonly TlsHandshakes handshakes = new(parts);
    private readonly LoginLimits logins = new(parts);
    private volatile NetworkOptions? newest;
    private volatile bool isStopped;
    private long accepted;

    /// <summary>Gets the open connections.</summary>
    public IReadOnlyList<ClientConnection> Connections => connections.All();

    /// <summary>Gets what closes the connections of clients that hold what others lack.</summary>
    public StalledClients Stalled => field ??= new StalledClients(parts, connections);

    /// <summary>Gets what counts the connections that were closed for the sake of memory.</summary>
    public Evictions Evictions => parts.Evictions;

    /// <inheritdoc cref="ConnectionTable.Use"/>
    public IReadOnlyList<ResourceUse> Use() => connections.Use();

    /// <summary>Gets the number of connections that were accepted.</summary>
    public long Accepted => Volatile.Read(ref accepted);

    // Below zero: no limit.
    private TimeSpan MaxIdle => parts.Options.ConnectionsMaxIdle < TimeSpan.Zero ? TimeSpan.MaxValue : parts.Options.ConnectionsMaxIdle;

    /// <inheritdoc cref="ConnectionTable.TotalsOf"/>
    public (long Opened, long Closed) TotalsOf(string listener) => connections.TotalsOf(listener);

    /// <summary>Returns the number of clients of a listener that were refused before they had logged in; 0 without login.</summary>
    public long RefusedLogins(string listener) =>
        listeners.Find(each => each.Endpoint.Name == listener).Endpoint?.Authenticator switch
        {
            null or PlaintextAuthenticator => 0,
            SaslAuthenticator sasl => sasl.Refused + parts.RefusedClients.CountOf(listener),
            _ => parts.RefusedClients.CountOf(listener),
        };

    /// <summary>
    /// Applies connection limits, once the host names among them are resolved. If a later call overtakes this one, its limits stay.
    /// </summary>
    public async Task ApplyAsync(NetworkOptions options)
    {
        newest = options;
        NetworkOptions resolved = options;
        if (options.MaxConnectionsPerHost.Count > 0)
            await parts.Scheduler.RunBlocking(() => resolved = Resolve(options));
        if (ReferenceEquals(newest, options))
            connections.Apply(resolved);
    }

    /// <summary>
    /// Binds a listener, whose connections wait in the backlog until <see cref="Start"/>. Returns the endpoint with the port that was
    /// bound.
    /// </summary>
    /// <exception cref="IOException">The address is in use or not local.</exception>
    public ListenerEndpoint Bind(ListenerEndpoint listener)
    {
        IListener bound = transport.Listen(listener.Host, listener.Port);
        ListenerEndpoint endpoint = listener with { Port = bound.Local.Port };
        listeners.Add((bound, endpoint));
        connections.Add(listener);
        return endpoint;
    }

    /// <summary>Begins to accept connections on some of the listeners. Each listener is started once.</summary>
    /// <param name="handlers">The handlers of the node, which did not exist when the listeners were bound.</param>
    /// <param name="which">Chooses the listeners.</param>
    public void Start(HandlerTable handlers, Func<ListenerEndpoint, bool> which)
    {
        if (loops.Count == 0)
        {
            TimeSpan interval = new(Math.Clamp(MaxIdle.Ticks / 2, ShortestHousekeeping.Ticks, HousekeepingInterval.Ticks));
            loops.Add(BackgroundLoop.Every(parts.Scheduler, "connections housekeeping", () => interval, CloseIdleAsync, parts.Budget));
            loops.Add(Stalled);
            parts.Budget.Exhausted += Stalled.MemoryIsShort;
        }

        parts = parts with { Handlers = handlers };
        foreach ((IListener listener, ListenerEndpoint endpoint) in listeners.Where(each => which(each.Endpoint)))
            loops.Add(
                BackgroundLoop.Run(parts.Scheduler, $"accept {endpoint.Name}", stopped =>
                    new Acceptor(listener, endpoint, parts, connections, Admit).RunAsync(stopped)
                )
            );
    }

    /// <summary>
    /// Stops accepting, waits up to <see cref="DrainTime"/> for responses to the requests that have begun, and closes all
    /// connections.
    /// </summary>
    public async Task StopAsync()
    {
        StopAccepting();
        await DrainAsync([.. connections.All().Select(connection => connection.DrainAsync())]).EndsWithinAsync(DrainTime, parts.Scheduler);
        foreach (ClientConnection connection in connections.All())
            connection.Close();
        foreach (BackgroundLoop loop in loops)
            await loop.Idle;
        parts.Metrics.Dispose();
    }

    /// <summary>Stops accepting and closes all connections at once, for a node that has failed.</summary>
    public void Abort()
    {
        StopAccepting();
        foreach (ClientConnection connection in connections.All())
            connection.Close();
        parts.Metrics.Dispose();
    }

    // Not Task.WhenAll, whose continuation may leave the injected scheduler.
    private static async Task DrainAsync(Task[] connections)
    {
        foreach (Task connection in connections)
            await connection;
    }

    private NetworkOptions Resolve(NetworkOptions options)
    {
        var limits = new Dictionary<IPAddress, int>();
        foreach ((string host, int limit) in options.MaxConnectionsPerHost)
        {
            IReadOnlyList<IPAddress> addresses = transport.AddressesOf(host);
            if (addresses.Count == 0)
                parts.Logger.HostUnknown(host);
            foreach (IPAddress address in addresses)
                limits[address] = limit;
        }

        return options with
        {
            MaxConnectionsPerIpOverrides = limits,
        };
    }

    private void StopAccepting()
    {
        isStopped = true;
        parts.Budget.Exhausted -= Stalled.MemoryIsShort;
        loops.ForEach(static loop => loop.StopAsync());
        foreach ((IListener listener, _) in listeners)
            listener.Dispose();
        connections.WakeWaiting();
    }

    // False if the address has too many connections.
    private bool Admit(IConnection socket, ListenerEndpoint endpoint)
    {
        TlsConnection? encrypted = endpoint.Tls is null ? null : handshakes.Wrap(socket);
        var connection = new ClientConnection(encrypted ?? socket, endpoint, parts);
        if (!connections.TryAdd(connection))
        {
            connections.ReturnPlace(endpoint);
            return false;
        }

        // After adding it: either a stop finds the connection in the table, or the stop is seen here.
        if (isStopped || !logins.TryBegin(connection))
        {
            connections.Remove(connection);
            connection.Close();
            return true;
        }

        Interlocked.Increment(ref accepted);
        _ = parts.Scheduler.Start("connection", () => ServeAsync(connection, encrypted));
        return true;
    }

    private async Task ServeAsync(ClientConnection connection, TlsConnection? encrypted)
    {
        try
        {
            if (encrypted is null || await handshakes.RunAsync(connection, encrypted))
                await connection.RunAsync();
        }
        finally
        {
            connections.Remove(connection);
        }
    }

    private Task CloseIdleAsync(CancellationToken stopped)
    {
        parts.Buffers.Trim();
        parts.Housekeeping?.Invoke();
        foreach (ClientConnection connection in connections.All())
            connection.CloseIfIdle(MaxIdle);
        return Task.CompletedTask;
    }
}
