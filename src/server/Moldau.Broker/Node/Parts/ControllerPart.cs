using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Handlers;
using Moldau.Broker.Requests;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Configuration.Rules;
using Moldau.Metadata.Control;
using Moldau.Security;

namespace Moldau.Broker.Node.Parts;

/// <summary>Runs the controller of this process, and serves the APIs that only nodes send to a controller.</summary>
internal sealed class ControllerPart(NodeContext node, NodeRoles roles, StoragePart storage, QuorumPart quorum) : NodePart
{
    /// <summary>Gets the loop of the controller. Set by the start.</summary>
    public ControllerLoop Loop { get; private set; } = null!;

    /// <summary>
    /// Gets the channel to this controller, which answers NOT_CONTROLLER while another node is the active one. Set by the start.
    /// </summary>
    public IControllerChannel Channel { get; private set; } = null!;

    public override IEnumerable<ApiHandler> Handlers =>
        ControllerHandlerList.ForNodes(node.Controllers, new BrokerConnections(broker => Loop.BrokerDisconnected(broker)));

    public override Task StartAsync(CancellationToken cancellation)
    {
        Loop = new ControllerLoop(
            new Controller(OptionsOf(node.Options)),
            new QuorumWriter(quorum.Raft),
            node.Options.NodeId,
            quorum.Raft.Bootstrap,
            node.Scheduler,
            node.Purgatory,
            node.Logger
        )
        {
            Probe = new CrashProbe(node.Transport, node.Scheduler, NodeSecurity.ListenerOfBrokers(node.Options.Values)),
            Report = node.Events.Add,
            GiveUpLeadership = quorum.Raft.Resign,
        };
        var local = new LocalControllerChannel(
            Loop,
            node.Metadata,
            node.Scheduler,
            node.Options.Values.Get(ListenerKeys.RequestTimeoutMs),
            node.Quotas.Mutations
        );
        Channel = new QuorumUpgradeChannel(local, quorum.Raft.ReceiveAsync);
        Loop.Start();
        quorum.Raft.Register(new QuorumListener(Loop));
        return Task.CompletedTask;
    }

    public override Task StopAsync(bool clean) => Loop is null ? Task.CompletedTask : Loop.StopAsync();

    private ControllerOptions OptionsOf(NodeOptions options)
    {
        ConfigValues values = options.Values;
        return new ControllerOptions
        {
            ClusterId = storage.Identity.ClusterId,
            NodeId = options.NodeId,
            QuorumNodeIds = [.. quorum.Raft.Status.Voters.Nodes.Select(static voter => voter.Id)],
            ConfigRules = new CatalogConfigRules(options.FileValues(), options.Values.Catalog),
            Random = new ControllerRandom(node.Scheduler),
            HasAuthorizer = node.Authorizer is not AllowAll,
            LocalBroker = roles.IsBroker ? node.IncarnationId : null,
            MetadataDirectory = storage.Identity.MetadataDirectoryId,
            IgnoresTopicCase = storage.Store.IgnoresCase,
            ReservesDeviceNames = storage.Store.Files.ReservesDeviceNames,
            DelegationTokens = LoginsPart.SecretsOf(options) is { } secrets
                ? new DelegationTokenOptions(
                    secrets,
                    values.Get(SaslKeys.DelegationTokenMaxLifetimeMs),
                    values.Get(SaslKeys.DelegationTokenExpiryTimeMs)
                )
                : null,
            DefaultPartitions = values.Get(TopicDefaultKeys.NumPartitions),
            DefaultReplicationFactor = (short)values.Get(TopicDefaultKeys.DefaultReplicationFactor),
            DeleteTopicEnable = values.Get(TopicDefaultKeys.DeleteTopicEnable),
            SessionTimeoutMs = values.Get(NodeKeys.BrokerSessionTimeoutMs),
            FencesEarly = FastFailover.FencesEarly(values),
            MaxIdleIntervalMs = values.Get(QuorumKeys.MetadataMaxIdleIntervalMs),
            AutoLeaderRebalance = values.Get(TopicDefaultKeys.AutoLeaderRebalanceEnable),
            LeaderImbalanceCheckIntervalMs =
                Math.Min(values.Get(TopicDefaultKeys.LeaderImbalanceCheckIntervalSeconds), long.MaxValue / 1000) * 1000,
            UncleanLeaderElectionIntervalMs = values.Get(TopicDefaultKeys.UncleanLeaderElectionIntervalMs),
        };
    }
}
