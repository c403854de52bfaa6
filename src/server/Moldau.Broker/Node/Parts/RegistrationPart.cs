using Moldau.Broker.Configuration;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Publishing;
using Moldau.Broker.Recovery.Starting;
using Moldau.Broker.Recovery.Tails;

namespace Moldau.Broker.Node.Parts;

/// <summary>
/// Registers the node with the active controller, as a broker and as a controller, and gives up its leaderships before it stops.
/// </summary>
internal sealed class RegistrationPart(
    NodeContext node,
    NodeRoles roles,
    StoragePart storage,
    QuorumPart quorum,
    ListenersPart listeners,
    PartitionsPart? partitions,
    ReplicationPart? replication,
    BackupPart? backup,
    DelayMeter? delays
) : NodePart
{
    private readonly ControllerLifecycle? controller = roles.IsController ? new ControllerLifecycle(node) : null;
    private BrokerLifecycle? broker;
    private HeldReplicas? held;

    public override IEnumerable<IMetadataObserver> MetadataObservers => controller is null ? [] : [controller];

    public override async Task StartAsync(CancellationToken cancellation)
    {
        listeners.ServeControllers();
        var requests = new RegistrationRequestFactory(node.Options, listeners.Bound, storage.Identity.ClusterId, node.IncarnationId);
        Task asController = controller?.StartAsync(requests.ForController(), cancellation) ?? Task.CompletedTask;
        if (roles.IsBroker)
        {
            broker = NewBroker();
            storage.DirectoriesChanged += broker.DirectoriesChanged;
            await broker.StartAsync(requests.ForBroker(storage.Store), cancellation);
            held!.Wake();
        }

        await asController;
    }

    public override async Task StopAsync(bool clean)
    {
        // A registration that is on its way is not waited for.
        _ = controller?.StopAsync();
        Task released = held?.StopAsync() ?? Task.CompletedTask;
        if (broker is not null)
            await broker.StopAsync(clean);
        // Before the listeners stop, so that the other nodes are not without a controller while the last requests end.
        if (clean)
            quorum.Resign();
        await released;
    }

    private BrokerLifecycle NewBroker()
    {
        var services = new TailServices(
            node.Options,
            node.DynamicConfig,
            node.Metadata,
            node.Controllers.Active,
            storage.Store.Uncompared,
            node.Scheduler,
            node.Logger
        );
        var tails = new TailRecovery(services, storage.Store, replication!.ConnectTo);
        held = new HeldReplicas(services, storage.Store, tails, node.Damage);
        return new BrokerLifecycle(node, node.Controller, () => storage.Store.Directories, storage.Partitions)
        {
            Previous = new PreviousRegistration(services, storage.Store, node.IncarnationId, () => quorum.Raft.Status)
            {
                IsDirectoryUnused = quorum.Raft.IsDirectoryUnused,
            },
            Recovery = new StartRecovery(
                services,
                storage.Store,
                quorum.Raft,
                tails,
                held,
                listeners.ServeReplicaReads,
                backup?.Comparison
            ),
            Delays = delays,
            HandOver = partitions!.HandOver,
            QuorumProblem = () => quorum.Raft.Problem,
            BeforeFirstHeartbeat = storage.HadReplicas ? null : InheritAsync,
        };
    }

    private async Task InheritAsync(CancellationToken cancellation)
    {
        if (node.Inheritance is not { } inheritance || !await inheritance.LearnAsync(node, storage.Identity.ClusterId, cancellation))
            return;
        node.SettingsInherited();
        cancellation.ThrowIfCancellationRequested();
    }
}
