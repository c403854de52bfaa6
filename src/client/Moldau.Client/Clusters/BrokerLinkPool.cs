using System.Buffers.Binary;
using Moldau.Client.Connections;
using Moldau.Client.Telemetry.Pushing;
using Moldau.Client.Waiting;
using Moldau.Runtime;

namespace Moldau.Client.Clusters;

/// <summary>Holds the connections of a client. Thread-safe.</summary>
/// <param name="transport">Opens the connections.</param>
/// <param name="scheduler">Runs their loops.</param>
/// <param name="options">The options of the client.</param>
/// <param name="identity">Refuses the brokers of other clusters.</param>
/// <param name="logins">Decides which refused connections are retried.</param>
/// <param name="meterOf">Returns the meter for the connections of a producer or consumer; null if they are not measured.</param>
/// <param name="silence">Finds the brokers that have stopped answering.</param>
internal sealed class BrokerLinkPool(
    ITransport transport,
    IScheduler scheduler,
    ClientOptions options,
    ClusterIdentity identity,
    LoginHistory logins,
    Func<int, ConnectionMeter?> meterOf,
    SilentBrokers silence
)
{
    private readonly Lock gate = new();
    private readonly Dictionary<(int Broker, LinkPurpose Purpose, int Owner), BrokerLink> links = [];
    private readonly BrokerLink[] bootstrap =
    [
        .. options
            .BootstrapServers.Select(HostAndPort.Parse)
            .Select((at, index) => new BrokerEndpoint(-1 - index, at.Host, at.Port))
            .Select(at => new BrokerLink(at, transport, scheduler, options, identity, logins, null)
            {
                Patience = PatienceWith(at, scheduler, options),
                Requested = silence.Watch,
            }),
    ];
    private readonly Dictionary<BrokerLink, int> retired = [];
    private readonly CancellationTokenSource closing = new();
    private volatile KafkaException? fault;

    /// <summary>Gets a token that is cancelled when the client is closed.</summary>
    public CancellationToken Closing => closing.Token;

    /// <summary>Gets the internal error that has closed the client; null if there was none.</summary>
    public KafkaException? Fault => fault;

    /// <summary>Gets the bootstrap addresses.</summary>
    public IReadOnlyList<BrokerLink> Bootstrap => bootstrap;

    /// <summary>Returns all links. Those to bootstrap addresses come last.</summary>
    public List<BrokerLink> All()
    {
        lock (gate)
            return [.. links.Values, .. retired.Keys, .. bootstrap];
    }

    /// <summary>Returns a connection to a broker.</summary>
    /// <param name="broker">The broker.</param>
    /// <param name="purpose">The purpose of the connection.</param>
    /// <param name="owner">The producer or consumer that needs a connection of its own; 0 for a shared connection.</param>
    /// <param name="cancellation">Stops waiting for the connection.</param>
    /// <exception cref="KafkaException">The connection cannot be opened.</exception>
    public Task<KafkaConnection> ConnectAsync(BrokerEndpoint broker, LinkPurpose purpose, int owner, CancellationToken cancellation) =>
        LinkTo(broker, purpose, owner).RequireAsync(cancellation);

    /// <summary>
    /// Returns a connection to any broker: the open connection with the fewest requests in flight, otherwise a new one to a known broker,
    /// otherwise one to a bootstrap address.
    /// Unreachable, slow and silent brokers are tried last.
    /// </summary>
    /// <param name="known">The metadata.</param>
    /// <param name="isRepeated">
    /// Whether a broker was asked before and may have given the wrong answer. One that is cut off from the controllers answers with
    /// outdated metadata for as long as that lasts, and cannot forward requests. Therefore another connection is opened in the background,
    /// unless there are two.
    /// </param>
    /// <param name="cancellation">Stops waiting for the connection.</param>
    /// <exception cref="KafkaException">No broker can be reached. The exception is that of the last attempt.</exception>
    public async Task<KafkaConnection> ConnectAnyAsync(ClusterSnapshot known, bool isRepeated, CancellationToken cancellation)
    {
        ThrowIfClosed();
        // A random start spreads the load over equal brokers.
        List<BrokerLink> brokers = Rotate([.. known.Brokers.Select(broker => LinkTo(broker, LinkPurpose.General, 0))]);
        if (isRepeated)
            ConnectAnother([.. (brokers.Count > 0 ? brokers : [.. bootstrap]).Where(IsResponsive)]);
        IEnumerable<BrokerLink> open = brokers.Concat(Rotate(bootstrap)).Where(link => link.Load is not null && IsResponsive(link));
        if (open.MinBy(static link => link.Load) is { } best)
            return await best.ConnectAsync(cancellation);
        List<BrokerLink> candidates =
        [
            .. brokers
                .Concat(bootstrap)
                .OrderBy(link =>
                    silence.Includes(link.Endpoint) ? 4
                    : link.IsOpen || link.IsDoubted ? 3
                    : link.HasFailed ? 2
                    : isRepeated && link.IsUsed ? 1
                    : 0
                ),
        ];
        return await ConnectFirstAsync(candidates, cancellation);
    }

    /// <summary>Returns an attempt to connect to each known broker and each bootstrap address.</summary>
    public IEnumerable<Task<KafkaConnection>> ConnectAll(ClusterSnapshot known, CancellationToken cancellation) =>
        known
            .Brokers.Select(broker => LinkTo(broker, LinkPurpose.General, 0))
            .Concat(bootstrap)
            .Select(link => link.ConnectAsync(cancellation));

    /// <summary>Returns the brokers on which calls have given up since a timestamp, because of <see cref="ClientOptions.BrokerWaitMax"/>.</summary>
    public IReadOnlyList<int> SilentSince(long timestamp)
    {
        lock (gate)
            return
            [
                .. links
                    .Where(link => link.Value.Patience?.HasGivenUpSince(timestamp) == true)
                    .Select(static link => link.Key.Broker)
                    .Distinct()
                    .Order(),
            ];
    }

    /// <exception cref="KafkaException">The client is closed, by its owner or because of an internal error.</exception>
    public void ThrowIfClosed()
    {
        if (closing.IsCancellationRequested)
            throw BrokerLink.Closed(fault);
    }

    /// <summary>Closes the client because of an internal error, which is the reason that all further calls give.</summary>
    public async Task FailAsync(KafkaException reason)
    {
        fault ??= reason;
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        closing.Cancel();
        List<BrokerLink> all;
        lock (gate)
        {
            all = All();
            links.Clear();
        }

        await CloseAsync(all, CancellationToken.None);
    }

    /// <summary>Closes the connections of a producer or consumer.</summary>
    /// <param name="owner">The producer or consumer.</param>
    /// <param name="cancellation">Stops waiting. The connections are closed nevertheless.</param>
    public async Task CloseAsync(int owner, CancellationToken cancellation = default)
    {
        List<BrokerLink> owned = [];
        lock (gate)
        {
            foreach ((int Broker, LinkPurpose Purpose, int Owner) key in links.Keys.Where(key => key.Owner == owner).ToArray())
            {
                owned.Add(links[key]);
                links.Remove(key);
            }

            owned.AddRange(retired.Where(link => link.Value == owner).Select(static link => link.Key));
        }

        await CloseAsync(owned, cancellation);
    }

    /// <summary>Closes connections to outdated addresses of brokers, each after the responses to its open requests.</summary>
    public void UpdateAddresses(ClusterSnapshot known)
    {
        lock (gate)
        {
            foreach (((int Broker, LinkPurpose, int Owner) key, BrokerLink link) in links.ToArray())
            {
                if (known.Broker(key.Broker) is not { } broker || link.IsAt(broker))
                    continue;
                links.Remove(key);
                Retire(link, key.Owner);
            }
        }
    }

    // The look-up of a host name cannot be cancelled. A connection that waits for one is closed in the background when the look-up has
    // ended.
    private async Task CloseAsync(List<BrokerLink> links, CancellationToken cancellation)
    {
        using var over = new CancellationTokenSource(Limits.ConnectionCloseTime, scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        Task[] ends = [.. links.Select(static link => link.DisposeAsync().AsTask())];
        foreach (Task end in ends)
            await end.OrCancelled(either.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private BrokerLink LinkTo(BrokerEndpoint broker, LinkPurpose purpose, int owner)
    {
        lock (gate)
        {
            ThrowIfClosed();
            (int, LinkPurpose, int) key = (broker.Id, purpose, owner);
            if (links.TryGetValue(key, out BrokerLink? link))
            {
                if (link.IsAt(broker))
                    return link;
                Retire(link, owner);
            }

            return links[key] = new BrokerLink(broker, transport, scheduler, options, identity, logins, meterOf(owner))
            {
                Purpose = purpose,
                Requested = silence.Watch,
                // Producers and consumers have time limits of their own.
                Patience = owner == 0 ? PatienceWith(broker, scheduler, options) : null,
            };
        }
    }

    private static BrokerPatience? PatienceWith(BrokerEndpoint broker, IScheduler scheduler, ClientOptions options) =>
        options.BrokerWaitMax is { } limit ? new BrokerPatience(broker, limit, scheduler.Time) : null;

    // With the lock held.
    private void Retire(BrokerLink link, int owner)
    {
        if (!retired.TryAdd(link, owner))
            return;
        _ = scheduler.Start("retired connection", async () =>
        {
            await link.RetireAsync();
            lock (gate)
                retired.Remove(link);
        });
    }

    private bool IsResponsive(BrokerLink link) => !silence.Includes(link.Endpoint) && !link.IsDoubted;

    // A frozen broker accepts a connection and never answers, so the next one is tried beside it. An open connection is a last resort: it
    // would win at once.
    private async Task<KafkaConnection> ConnectFirstAsync(List<BrokerLink> candidates, CancellationToken cancellation)
    {
        Task<KafkaConnection> first = AttemptAsync(candidates[0]);
        foreach (BrokerLink next in candidates.Skip(1))
        {
            await first.EndsWithinAsync(next.IsOpen || !IsResponsive(next) ? Limits.SlowResponse : Limits.SlowConnection, scheduler);
            if (first.IsCompletedSuccessfully || cancellation.IsCancellationRequested)
                break;
            first = Race.FirstSuccess(first, AttemptAsync(next));
        }

        return await first;

        async Task<KafkaConnection> AttemptAsync(BrokerLink link) => await link.ConnectAsync(cancellation);
    }

    private void ConnectAnother(IReadOnlyList<BrokerLink> links)
    {
        List<BrokerLink> closed = [.. links.Where(static link => !link.IsOpen)];
        if (closed.Count == 0 || links.Count - closed.Count >= 2)
            return;
        BrokerLink other = closed[Random(closed.Count)];
        _ = scheduler.Start("another broker", async () =>
        {
            try
            {
                await other.ConnectAsync(CancellationToken.None);
            }
            catch (KafkaException)
            {
                // The next repetition tries another one.
            }
        });
    }

    private List<BrokerLink> Rotate(IReadOnlyList<BrokerLink> links)
    {
        int first = links.Count > 0 ? Random(links.Count) : 0;
        return [.. links.Skip(first), .. links.Take(first)];
    }

    /// <summary>Returns a random number from 0 to <paramref name="below"/> - 1.</summary>
    public int Random(int below)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        scheduler.FillRandom(bytes);
        return (int)(BinaryPrimitives.ReadUInt32LittleEndian(bytes) % (uint)below);
    }
}
