using Moldau.Broker.Configuration;
using Moldau.Broker.Handlers;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Authentication;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Insight;
using Moldau.Runtime;
using Moldau.ServiceSupport.Tls;

namespace Moldau.Broker.Node.Parts;

/// <summary>
/// Runs the network server. Binds all listeners at the start. Those of the controller accept connections before the node registers, because
/// the quorum may need this node to elect the controller that registers it; those for clients when all parts have started. After a
/// crash, the listener between brokers serves reads of replicas before that (<see cref="StartGate"/>).
/// </summary>
internal sealed class ListenersPart(
    NodeContext node,
    StoragePart storage,
    QuorumPart quorum,
    NodeReporter reporter,
    IReadOnlyList<NodePart> parts
) : NodePart
{
    private readonly StartGate gate = new(node.Scheduler);
    private string? earlyListener;
    private NetworkServer? network;
    private SaslListeners? sasl;

    /// <summary>Gets the listeners with their actual ports. Set by the start.</summary>
    public IReadOnlyList<ListenerOptions> Bound { get; private set; } = [];

    /// <summary>Gets the network server. Set by the start.</summary>
    public NetworkServer Network => network!;

    /// <summary>Gets the handlers of all parts. Empty until the node serves the first listeners.</summary>
    public HandlerTable Table { get; private set; } = new([]);

    public override IEnumerable<ResourceUse> Resources
    {
        get
        {
            IReadOnlyList<ResourceUse> connections = network?.Use() ?? [];
            if (node.Transport is not SocketTransport { Descriptors: { } budget } || connections is not [var all, ..])
                return connections;
            long open = ProcessMetrics.OpenDescriptors() ?? all.Used;
            return [new(ResourceUse.Descriptors, open, budget.ConnectionsBelow) { Holder = all.Holder, Held = all.Held }, .. connections];
        }
    }

    public override IEnumerable<ApiHandler> Handlers =>
        [
            new ApiVersionsHandler(
                () => Table,
                node.Metadata,
                storage.Identity.ClusterId,
                node.Options.NodeId,
                () => quorum.Raft.Status.KRaftVersion
            ),
            new SaslHandshakeHandler(),
            new SaslAuthenticateHandler(),
        ];

    public override async Task StartAsync(CancellationToken cancellation)
    {
        var options = NetworkOptions.From(node.Options.Values);
        var shared = new ServerParts(options, Table, node.Scheduler, node.Memory.Buffers, new ResponseWriters(), node.Logger, node.Fatal)
        {
            Authorizer = node.Authorizer,
            VerifyNode = (introduction, listener) => new NodeVerification(introduction, node.Metadata, IsForNodes(listener)),
            Quota = new RequestQuota(node.Quotas, node.Scheduler.Time),
            AddressRates = node.AddressRates,
            Metrics = node.Requests,
            Budget = node.Memory,
            Sizes = new ResponseSizes(node.Metadata, node.Memory.State),
            Gate = gate,
            Filter = node.RequestFilter,
            Outcomes = node.Outcomes,
            Housekeeping = KeepHouse,
        };
        network = new NetworkServer(shared, node.Transport);
        node.ColdCache.Full += network.Stalled.CacheIsFull;
        node.DynamicConfig.WhenChanged(next => _ = network.ApplyAsync(NetworkOptions.From(next.Values)));
        await network.ApplyAsync(options);
        sasl = new SaslListeners(node, quorum.Raft);
        foreach (ListenerOptions listener in node.Options.Listeners)
            Bound = [.. Bound, await BindAsync(listener)];
    }

    /// <summary>Begins to serve other members of the quorum. Called when all parts that have handlers have started.</summary>
    public void ServeControllers()
    {
        Table = new HandlerTable(parts.SelectMany(static part => part.Handlers));
        network!.Start(Table, static listener => listener.Kind == ListenerKind.Controller);
    }

    /// <summary>Begins to serve brokers that read the replicas of this node. Called at most once, after <see cref="ServeControllers"/>.</summary>
    public void ServeReplicaReads()
    {
        earlyListener = NodeSecurity.ListenerOfBrokers(node.Options.Values);
        gate.Shut();
        network!.Start(Table, listener => listener.Kind != ListenerKind.Controller && IsEarly(listener));
    }

    public override void AllStarted()
    {
        gate.Open();
        network!.Start(Table, listener => listener.Kind != ListenerKind.Controller && !IsEarly(listener));
        node.Logger.Serving(
            node.Options.NodeId,
            string.Join(", ", Bound.Select(static listener => $"{listener.Name}://{listener.Host}:{listener.Port}"))
        );
    }

    public override async Task StopAsync(bool clean)
    {
        gate.Abandon();
        sasl?.Stop();
        node.Tls.Stop();
        if (network is not null && clean)
            await network.StopAsync();
        else
            network?.Abort();
        node.Events.Flush(isLast: true);
    }

    public override void Sweep() => node.Outcomes.Clients.Sweep(topic => node.Metadata.Image.Topics.Find(topic) is not null);

    private void KeepHouse()
    {
        if (!reporter.Tick())
            return;
        foreach (NodePart part in parts)
            part.Sweep();
    }

    private bool IsForNodes(ListenerEndpoint listener) =>
        listener.Kind == ListenerKind.Controller
        || string.Equals(listener.Name, NodeSecurity.ListenerOfBrokers(node.Options.Values), StringComparison.OrdinalIgnoreCase);

    private bool IsEarly(ListenerEndpoint listener) => string.Equals(listener.Name, earlyListener, StringComparison.OrdinalIgnoreCase);

    private async Task<ListenerOptions> BindAsync(ListenerOptions listener)
    {
        ListenerKind kind = (listener.ServesBroker ? ListenerKind.Broker : 0) | (listener.ServesController ? ListenerKind.Controller : 0);
        ListenerTls? encryption = node.Tls.Create(listener);
        ListenerEndpoint endpoint = await DualStack.BindAsync(
            node,
            network!,
            listener,
            new ListenerEndpoint(listener.Name, listener.SecurityProtocol, listener.Host, listener.Port, kind)
            {
                AdvertisedHost = listener.IsAdvertised ? listener.AdvertisedHost : null,
                AdvertisedPort = listener.AdvertisedPort,
                Tls = encryption,
                Authenticator =
                    listener.SecurityProtocol.StartsWith("SASL_", StringComparison.Ordinal) ? sasl!.Create(listener.Name)
                    : encryption is not null ? new CertificateAuthenticator(encryption)
                    : PlaintextAuthenticator.Of(node.Options.Values, listener.Name),
            }
        );
        return listener with
        {
            Port = endpoint.Port,
            AdvertisedPort = listener.AdvertisedPort == 0 ? endpoint.Port : listener.AdvertisedPort,
        };
    }
}
