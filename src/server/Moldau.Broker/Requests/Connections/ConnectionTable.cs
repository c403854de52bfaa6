using System.Net;
using Moldau.Broker.Configuration;
using Moldau.Insight;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// The open connections and their limits (Kafka's connection quotas): for the node, for one listener, and for one address. Listeners that
/// only serve the controller are counted apart from the others. Thread-safe.
/// </summary>
/// <param name="initialLimits">The limits until <see cref="Apply"/> changes them.</param>
/// <param name="time">The clock of the rate limits.</param>
internal sealed class ConnectionTable(NetworkOptions initialLimits, TimeProvider time)
{
    private const int ReportedAddresses = 5;

    private readonly Lock gate = new();
    private NetworkOptions limits = initialLimits;
    private readonly HashSet<ClientConnection> open = [];
    private readonly Dictionary<(IPAddress Address, bool IsController), int> countByAddress = [];
    private readonly Dictionary<string, ListenerState> listeners = new(StringComparer.Ordinal);
    private readonly ConnectionRate rate = new(initialLimits.Windows, time);
    private TaskCompletionSource? changed;
    private ClientConnection[]? snapshot;

    /// <summary>Adds a listener, before any of its connections.</summary>
    public void Add(ListenerEndpoint listener)
    {
        lock (gate)
            listeners.Add(listener.Name, new ListenerState(listener, new ConnectionRate(limits.Windows, time)));
    }

    /// <summary>
    /// Changes the limits. If more connections are open than <c>max.connections</c> allows now, those that have been idle for longest are
    /// closed.
    /// </summary>
    public void Apply(NetworkOptions options)
    {
        lock (gate)
            limits = options;
        WakeWaiting();
        CloseExcess();
    }

    /// <summary>Counts a new connection of a listener. Returns how long it has to wait for <c>max.connection.creation.rate</c>.</summary>
    public TimeSpan TakeRate(ListenerEndpoint listener)
    {
        lock (gate)
        {
            ListenerState state = listeners[listener.Name];
            TimeSpan own = state.Rate.Take(limits.MaxConnectionCreationRateOf(listener.Name));
            TimeSpan common = IsProtected(state) || IsController(listener) ? TimeSpan.Zero : rate.Take(limits.MaxConnectionCreationRate);
            return own > common ? own : common;
        }
    }

    /// <summary>Takes back a connection that is closed because its address has opened too many: it does not count for the others.</summary>
    public void ReturnRate(ListenerEndpoint listener)
    {
        lock (gate)
        {
            ListenerState state = listeners[listener.Name];
            state.Rate.Return(limits.MaxConnectionCreationRateOf(listener.Name));
            if (!IsProtected(state) && !IsController(listener))
                rate.Return(limits.MaxConnectionCreationRate);
        }
    }

    /// <summary>
    /// Takes a place for an accepted connection within <c>max.connections</c>. <see cref="Remove"/> or <see cref="ReturnPlace"/> returns
    /// the place.
    /// </summary>
    /// <param name="listener">The listener that accepted the connection.</param>
    /// <param name="whenChanged">Completes when a further attempt may succeed.</param>
    public bool TryTakePlace(ListenerEndpoint listener, out Task whenChanged)
    {
        lock (gate)
        {
            whenChanged = Task.CompletedTask;
            ListenerState state = listeners[listener.Name];
            bool hasPlace =
                state.Taken < limits.MaxConnectionsOf(listener.Name)
                && (IsProtected(state) || TakenBy(IsController(listener)) < limits.MaxConnections);
            if (hasPlace)
                state.Taken++;
            else
                whenChanged = (changed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            return hasPlace;
        }
    }

    /// <summary>Returns the place of a connection that was not added.</summary>
    public void ReturnPlace(ListenerEndpoint listener)
    {
        lock (gate)
            listeners[listener.Name].Taken--;
        WakeWaiting();
    }

    /// <summary>Adds a connection that has a place. False if its address has as many as <c>max.connections.per.ip</c> allows.</summary>
    public bool TryAdd(ClientConnection connection)
    {
        lock (gate)
        {
            if (connection.RemoteAddress is { } address)
            {
                (IPAddress, bool) key = (address, IsController(connection.Listener));
                countByAddress.TryGetValue(key, out int count);
                if (count >= limits.MaxConnectionsPerIpOverrides.GetValueOrDefault(address, limits.MaxConnectionsPerIp))
                    return false;
                countByAddress[key] = count + 1;
            }

            open.Add(connection);
            listeners[connection.Listener.Name].Opened++;
            snapshot = null;
        }

        CloseExcess();
        return true;
    }

    /// <summary>Removes a connection that has ended, and returns its place.</summary>
    public void Remove(ClientConnection connection)
    {
        lock (gate)
        {
            if (!open.Remove(connection))
                return;
            snapshot = null;
            listeners[connection.Listener.Name].Taken--;
            listeners[connection.Listener.Name].Closed++;
            if (connection.RemoteAddress is { } address)
            {
                (IPAddress, bool) key = (address, IsController(connection.Listener));
                if (--countByAddress[key] == 0)
                    countByAddress.Remove(key);
            }
        }

        WakeWaiting();
    }

    /// <summary>Returns how many connections of a listener were opened and closed since the start.</summary>
    public (long Opened, long Closed) TotalsOf(string listener)
    {
        lock (gate)
            return (listeners[listener].Opened, listeners[listener].Closed);
    }

    /// <summary>Returns every open connection.</summary>
    public IReadOnlyList<ClientConnection> All()
    {
        lock (gate)
            return snapshot ??= [.. open];
    }

    /// <summary>Returns the connections of clients with their limits: those of the node, of each listener, and of the busiest addresses.</summary>
    public IReadOnlyList<ResourceUse> Use()
    {
        lock (gate)
        {
            ResourceUse[] addresses =
            [
                .. countByAddress
                    .Where(static each => !each.Key.IsController)
                    .Select(each => UseOf(each.Key.Address, each.Value))
                    .OrderByDescending(static each => (double)each.Used / (each.Limit ?? int.MaxValue))
                    .Take(ReportedAddresses),
            ];
            ResourceUse? most = addresses.MaxBy(static each => each.Used);
            string key = ListenerKeys.MaxConnections.Name;
            return
            [
                new(ResourceUse.Connections, TakenBy(isController: false), LimitOf(limits.MaxConnections))
                {
                    Setting = key,
                    Holder = most?.Holder,
                    Held = most?.Held ?? 0,
                },
                .. from each in listeners
                let limit = limits.MaxConnectionsOf(each.Key)
                where limit != limits.MaxConnections
                select new ResourceUse(ResourceUse.Connections, each.Value.Taken, LimitOf(limit))
                {
                    Setting = $"listener.name.{each.Key.ToLowerInvariant()}.{key}",
                },
                .. addresses,
            ];
        }
    }

    /// <summary>Lets the acceptors that wait for a place try again.</summary>
    public void WakeWaiting()
    {
        TaskCompletionSource? waiting;
        lock (gate)
            (waiting, changed) = (changed, null);
        waiting?.TrySetResult();
    }

    // The limit is exceeded when it was lowered, or when brokers have connected beyond it.
    private void CloseExcess()
    {
        List<ClientConnection> excess = [];
        lock (gate)
        {
            foreach (bool isController in (ReadOnlySpan<bool>)[false, true])
            {
                int taken = TakenBy(isController);
                if (taken <= limits.MaxConnections)
                    continue;
                ClientConnection[] candidates =
                [
                    .. open.Where(one => IsController(one.Listener) == isController && !IsProtected(listeners[one.Listener.Name])),
                ];
                int closing = candidates.Count(one => one.IsClosed);
                excess.AddRange(
                    candidates
                        .Where(one => !one.IsClosed)
                        .OrderBy(one => one.IsHandling)
                        .ThenBy(one => one.LookForActivity())
                        .Take(taken - limits.MaxConnections - closing)
                );
            }
        }

        foreach (ClientConnection connection in excess)
            connection.Close();
    }

    private ResourceUse UseOf(IPAddress address, int count)
    {
        bool hasOwn = limits.MaxConnectionsPerIpOverrides.TryGetValue(address, out int own);
        return new ResourceUse(ResourceUse.AddressConnections, count, LimitOf(hasOwn ? own : limits.MaxConnectionsPerIp))
        {
            Setting = hasOwn ? ListenerKeys.MaxConnectionsPerIpOverrides.Name : ListenerKeys.MaxConnectionsPerIp.Name,
            Holder = $"{address}",
            Held = count,
        };
    }

    private static long? LimitOf(int configured) => configured == int.MaxValue ? null : configured;

    private static bool IsController(ListenerEndpoint listener) => (listener.Kind & ListenerKind.Broker) == 0;

    // Brokers are always admitted where they have a listener of their own.
    private bool IsProtected(ListenerState state) =>
        !IsController(state.Listener)
        && state.Listener.Name == limits.InterBrokerListener
        && listeners.Values.Count(one => !IsController(one.Listener)) > 1;

    private int TakenBy(bool isController) =>
        listeners.Values.Where(state => IsController(state.Listener) == isController).Sum(static state => state.Taken);

    private sealed record ListenerState(ListenerEndpoint Listener, ConnectionRate Rate)
    {
        /// <summary>Gets or sets the number of places that its connections have taken.</summary>
        public int Taken { get; set; }

        public long Opened { get; set; }

        public long Closed { get; set; }
    }
}
