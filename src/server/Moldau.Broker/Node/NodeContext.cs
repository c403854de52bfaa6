using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Insight;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Auditing;
using Moldau.Broker.Node.Inheriting;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Quorum.Membership;
using Moldau.Broker.Quotas;
using Moldau.Broker.Recovery.Refills;
using Moldau.Broker.Recovery.Sources;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Metadata;
using Moldau.Client;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Security;

namespace Moldau.Broker.Node;

/// <summary>
/// Represents what all parts of a node share: the configuration, the network, disk, clock and scheduler, and the published metadata.
/// </summary>
internal sealed class NodeContext(
    NodeOptions options,
    ITransport transport,
    IFileSystem files,
    IScheduler scheduler,
    NodeLogger logger,
    Action<Exception> fatal
) : IDisposable
{
    private TlsListeners? tls;
    private PeerTransport? peerTransport;

    /// <summary>Gets the configuration that the node was started with.</summary>
    public NodeOptions Options => options;

    /// <summary>Gets the current configuration, with dynamic changes.</summary>
    public DynamicConfig DynamicConfig { get; } = new(options, logger);

    /// <summary>Gets how this node connects to others.</summary>
    public PeerSecurity PeerSecurity => field ??= new PeerSecurity(DynamicConfig, Introduction, Tls.FileAt);

    /// <summary>Gets the certificates of the listeners. All threads get the same instance.</summary>
    public TlsListeners Tls => LazyInitializer.EnsureInitialized(ref tls, () => new TlsListeners(this));

    /// <summary>Gets the introduction with which this node and its services identify themselves to the nodes of the cluster.</summary>
    public NodeIntroduction Introduction => new(options.NodeId, IncarnationId);

    /// <summary>Gets the places besides other replicas from which damaged records can be repaired. Parts add theirs when they start.</summary>
    public List<IRepairSource> RepairSources { get; } = [];

    /// <summary>Gets the damage that the node knows of.</summary>
    public Recovery.DamageTable Damage { get; } = new();

    /// <summary>Gets the network.</summary>
    public ITransport Transport => transport;

    /// <summary>Gets the network for connections to other nodes, which also works while DNS is down.</summary>
    public ITransport PeerTransport => LazyInitializer.EnsureInitialized(ref peerTransport, () => new PeerTransport(transport, scheduler));

    public IFileSystem Files => files;

    /// <summary>Gets the scheduler, which also provides time and random bytes.</summary>
    public IScheduler Scheduler => scheduler;

    public MemoryBudget Memory { get; init; } = new();

    /// <summary>Gets what the cache of cold reads and the requests that use it know of each other.</summary>
    public ColdCacheUse ColdCache { get; } = new();

    public NodeLogger Logger => logger;

    /// <summary>Gets the action that stops the node after a fatal error.</summary>
    public Action<Exception> Fatal => fatal;

    /// <summary>
    /// Gets the action that starts the node again as a member of an existing cluster. A new node may have proposed another cluster id.
    /// </summary>
    public Action<FoundCluster> ClusterFound { get; init; } = static _ => { };

    /// <summary>Gets what completes the configuration of a new broker; null if the node inherits nothing.</summary>
    public Inheritance? Inheritance { get; init; }

    /// <summary>Gets the action that cancels the start, and starts the node again with the settings that it has inherited.</summary>
    public Action SettingsInherited { get; init; } = static () => { };

    /// <summary>Gets whether this process has started the node before, with another cluster id.</summary>
    public bool IsRestarted { get; init; }

    /// <summary>Gets the audit logs: in a file, in a topic, or none.</summary>
    public IReadOnlyList<AuditLog> Audits =>
        field ??= [.. AuditTargets().Select(target => new AuditLog(target, options.Values.Get(MoldauKeys.AuditAllowed), scheduler))];

    /// <summary>Gets the authorizer of clients and other nodes.</summary>
    public IAuthorizer Authorizer =>
        field ??= AuthorizerOptions
            .From(options.Values)
            .Create(Audits.Count == 0 ? new RefusalTrail(Events) : new AuditTrails([new RefusalTrail(Events), .. Audits]));

    /// <summary>Gets the purgatory, which expires waiting requests at their deadlines.</summary>
    public Purgatory Purgatory { get; } = new(scheduler.Time);

    public RequestMetrics Requests { get; } = new(scheduler.Time);

    public EventLog Events { get; } = new(options.NodeId, scheduler.Time, logger);

    /// <summary>Gets what counts the requests of clients, and records their events.</summary>
    public RequestOutcomes Outcomes => field ??= new RequestOutcomes(new ClientTable(scheduler.Time), Events);

    /// <summary>Gets where built-in services take requests.</summary>
    public ServiceDesk Services { get; init; } = new();

    /// <summary>Gets the filter that requests pass before they are handled; null: none.</summary>
    public IRequestFilter? RequestFilter { get; init; }

    /// <summary>Gets what serves <c>moldau.metrics.listener</c>; null if the host of the node does not.</summary>
    public ServeMonitor? ServeMonitor { get; init; }

    /// <summary>Gets the kinds of stores that the host adds.</summary>
    public IReadOnlyList<IStoreProvider> StoreProviders { get; init; } = [];

    /// <summary>Gets the store that the host gives instead of a configured one.</summary>
    public IObjectStore? ReadyStore { get; init; }

    /// <summary>Gets what adds records to the partitions of a topic that are filled from the backup; null for none.</summary>
    public Func<string, ILogSupplement?>? SupplementOf { get; init; }

    /// <summary>
    /// Gets or sets the object store of a broker, with keys relative to its prefix; null without one. Set when
    /// <see cref="Parts.StorePart"/> is created, before the parts that use it.
    /// </summary>
    public IObjectStore? Store { get; set; }

    /// <summary>Gets how many records of share groups wait on this node.</summary>
    public Sharing.ShareWaits ShareWaits { get; } = new();

    /// <summary>Gets the quotas of clients.</summary>
    public QuotaEnforcer Quotas { get; } = new(options.Values, scheduler.Time);

    /// <summary>Gets the limits on how many connections an IP address opens per second.</summary>
    public AddressRates AddressRates { get; } = new(NetworkOptions.From(options.Values).Windows, transport, scheduler, logger);

    /// <summary>Gets the metrics that clients have pushed.</summary>
    public ClientTelemetryTable ClientTelemetry =>
        field ??= new ClientTelemetryTable(scheduler.Time) { BytesMax = Math.Min(Limits.TelemetryBytes, Memory.ClientMetrics.Limit) };

    /// <summary>Gets the published metadata.</summary>
    public MetadataCache Metadata { get; init; } = new();

    /// <summary>Gets the channel to the active controller.</summary>
    public IControllerChannel Controller => Controllers.Active;

    /// <summary>
    /// Gets or sets the ways to the controller. Set by the start of the part that provides them, before the parts that use them start.
    /// </summary>
    public ControllerRoutes Controllers { get; set; } = null!;

    /// <summary>
    /// Gets or sets the metadata of tiered segments; null without a store. Set by the start of the part that provides it.
    /// </summary>
    public RemoteLogTopic? RemoteMetadata { get; set; }

    /// <summary>Gets the random id of this run. The controller uses it to distinguish the runs of a node.</summary>
    public Uuid IncarnationId { get; } = RandomIds.Next(scheduler);

    /// <summary>Gets the session of the broker at the controller.</summary>
    public BrokerSession Session { get; } = new(scheduler.Time, options.Values);

    /// <summary>
    /// Gets or sets what confirms the leaderships of the broker. Set by the start of the quorum, before the parts that use it start.
    /// </summary>
    public LeadershipCheck Leadership { get; set; } = null!;

    /// <summary>Gets or sets what watches the other brokers while no controller answers; null on a node that is no broker.</summary>
    public PeerWatch? Peers { get; set; }

    /// <summary>Gets or sets what asks the ISR of a partition meanwhile; null on a node that is no broker.</summary>
    public Partitions.IsrCheck? Isr { get; set; }

    /// <summary>Gets or sets the epoch of the broker's registration; -1 before the registration.</summary>
    public long BrokerEpoch
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = -1;

    /// <summary>Returns connections of their own to the brokers, which the caller closes.</summary>
    /// <param name="name">The end of the client id.</param>
    /// <param name="wait">How long the requests wait at a broker on purpose, in addition to <c>request.timeout.ms</c>.</param>
    public BrokerChannel Channel(string name, TimeSpan wait = default)
    {
        var timeout = TimeSpan.FromMilliseconds(options.Values.Get(ListenerKeys.RequestTimeoutMs));
        return Channel(name, timeout, timeout + wait, (broker, listener) =>
            broker == options.NodeId ? AtBoundAddress(Metadata.Reach(broker, listener)) : Metadata.Reach(broker, listener)
        );
    }

    /// <summary>As the other overload, with other timeouts and a function that finds a listener of a broker.</summary>
    public BrokerChannel Channel(string name, TimeSpan connectTimeout, TimeSpan requestTimeout, Func<int, string, Endpoint?> find)
    {
        string listener = NodeSecurity.ListenerOfBrokers(options.Values);
        var client = new ClientOptions
        {
            BootstrapServers = [],
            ClientId = $"broker-{options.NodeId}-{name}",
            ConnectTimeout = connectTimeout,
            RequestTimeout = requestTimeout,
        };
        return new BrokerChannel(
            id => find(id, listener),
            PeerTransport,
            scheduler,
            () => client with { Security = PeerSecurity.ToBrokers }
        );
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Purgatory.Dispose();
        Requests.Dispose();
    }

    // A node in a container may not reach the address that it advertises. Certificates and Kerberos need that name, however.
    private Endpoint? AtBoundAddress(Endpoint? own) =>
        options.Listeners.FirstOrDefault(each => each.Name.Equals(own?.Name, StringComparison.OrdinalIgnoreCase))
            is { SecurityProtocol: "PLAINTEXT", Port: > 0 } bound
            ? own! with
            {
                Host = OwnAddress.IsAnyHost(bound.Host) ? "localhost" : bound.Host,
                Port = bound.Port,
            }
            : own;

    private IEnumerable<IAuditTarget> AuditTargets()
    {
        if (options.Values.Get(MoldauKeys.AuditFile) is { Length: > 0 } path)
            yield return new AuditFile(path, files, scheduler, logger);
        if (options.Values.Get(MoldauKeys.AuditTopic) is { Length: > 0 } topic)
            yield return new AuditTopic(topic, this);
    }
}
