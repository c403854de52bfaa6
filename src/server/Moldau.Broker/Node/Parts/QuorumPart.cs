using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Handlers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Membership;
using Moldau.Broker.Quorum.Network;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Broker.Recovery.Reports;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Storage;

namespace Moldau.Broker.Node.Parts;

/// <summary>Runs this node's replica of the metadata log, and serves the APIs of the quorum.</summary>
internal sealed class QuorumPart(NodeContext node, StoragePart storage, NodeRoles roles) : NodePart
{
    private MembershipWatch? membership;
    private ReadIndexClient? reads;

    /// <summary>Gets the replica. Set by the start.</summary>
    public RaftNode Raft { get; private set; } = null!;

    public override IEnumerable<ApiHandler> Handlers =>
        [
            new UpdateRaftVoterHandler(Voters),
            .. QuorumHandlerList.Create(Raft),
            // On a broker, the handler of Fetch serves the partitions too.
            .. (roles.IsBroker ? Array.Empty<ApiHandler>() : [QuorumHandlerList.CreateFetch(Raft)]),
        ];

    public override IEnumerable<IMetadataObserver> MetadataObservers => [new RewindReport(node.Options.MetadataLogDir, storage.Store)];

    private VoterChangeForwarder Voters => new(Raft, storage.Identity.ClusterId);

    /// <summary>Returns the handlers of the APIs that clients may send to any node and that the leader answers.</summary>
    public IEnumerable<ApiHandler> LeaderHandlers(ActiveControllerChannel controller) =>
        [
            new LeaderHandler<DescribeQuorumRequest, DescribeQuorumResponse>(new DescribeQuorumHandler(Raft), controller),
            new LeaderHandler<AddRaftVoterRequest, AddRaftVoterResponse>(new AddRaftVoterHandler(Voters), controller),
            new LeaderHandler<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(new RemoveRaftVoterHandler(Voters), controller),
        ];

    public override async Task StartAsync(CancellationToken cancellation)
    {
        node.PeerSecurity.ClusterId = storage.Identity.ClusterId;
        RaftNodeOptions options = OptionsOf(node.Options, storage.Identity) with
        {
            Security = () => node.PeerSecurity.ToControllers,
            MayReplaceEarly = MayReplaceEarly,
        };
        Raft = new RaftNode(options, storage.Store.Files, node.PeerTransport, node.Scheduler, node.Logger);
        reads = new ReadIndexClient(Raft, options, node.PeerTransport, node.Scheduler);
        node.Leadership = new LeadershipCheck(reads.AskAsync, node.Metadata, node.Session, node.Options.NodeId, node.Scheduler)
        {
            AskIsr = (partition, epoch) => node.Isr?.FindDoubtAsync(partition, epoch) ?? Task.FromResult<string?>("this node is no broker"),
            IsAlone = IsAlone,
            Logger = node.Logger,
        };
        storage.Events.MetadataLogFlushed += Raft.LogFlushed;
        storage.Events.MetadataLogDamaged += Raft.SuspectDamage;
        await Raft.StartAsync(storage.Store, cancellation);
        _ = node.Scheduler.Start("quorum watch", WatchAsync);
        bool isNew = storage.Identity.Membership != ClusterMembership.Settled || Raft.LogEndOffset == 0 || Raft.HadForgotten;
        VoterSet voters = options.ConfiguredVoters.Count > 0 ? options.ConfiguredVoters : Raft.Status.Voters;
        if (!isNew || voters.Count <= 1)
            return;
        membership = new MembershipWatch(Raft, node.Options.NodeId, ClusterFinder.Inquire(node, voters), node.Scheduler, node.Logger)
        {
            Found = node.ClusterFound,
            CaughtUp = () => node.Scheduler.RunBlockingOn(node.Options.MetadataLogDir, Settle),
        };
        membership.Wake();
    }

    public override async Task StopAsync(bool clean)
    {
        if (Raft is null)
            return;
        if (membership is not null)
            await membership.StopAsync();
        await reads!.CloseAsync();
        try
        {
            await Raft.StopAsync();
        }
        catch (MetadataLogFailedException)
        {
            // WatchAsync has reported the failure.
        }
    }

    /// <summary>Gives up the leadership of the quorum if there is another voter.</summary>
    public void Resign()
    {
        if (Raft.Status is { Voters.Count: > 1 } status && status.LeaderId == node.Options.NodeId)
            Raft.Resign(status.Epoch);
    }

    // The broker on a node of an earlier release relies on the time that the election of its successor takes.
    private bool MayReplaceEarly(int leader) =>
        FastFailover.ElectsEarly(node.Options.Values) && node.Metadata.Image.Cluster.HasFastFailover(leader);

    // The requests of a single node need not wait while it creates partitions, or while its metadata disk is slow.
    private bool IsAlone() =>
        Raft.Status is { Voters.Count: 1 } status
        && status.LeaderId == node.Options.NodeId
        && node.Metadata.Image.Cluster.Brokers.Count == 1;

    private async Task WatchAsync()
    {
        try
        {
            await Raft.Completion;
        }
        catch (MetadataLogFailedException e)
        {
            node.Fatal(e);
        }
    }

    // A data directory that fails is reported when its logs are used; the next start settles the others.
    private void Settle()
    {
        try
        {
            NodeIdentity.Settle(node.Options, node.Files);
        }
        catch (IOException failure)
        {
            node.Logger.ClusterNotSettled(failure.Message);
        }
    }

    /// <summary>Returns the options of a node's replica.</summary>
    public static RaftNodeOptions OptionsOf(NodeOptions options, NodeIdentity identity)
    {
        ConfigValues values = options.Values;
        IReadOnlyList<ListenerOptions> own = options.ControllerListeners;
        string listener = ClusterFinder.ListenerOf(options);
        return new RaftNodeOptions
        {
            NodeId = new BrokerId(options.NodeId),
            MetadataDirectory = options.MetadataLogDir,
            DirectoryId = identity.MetadataDirectoryId,
            ClusterId = identity.ClusterId,
            Membership = identity.Membership,
            Recovery = values.Get(MoldauKeys.MetadataRecover) is { Length: > 0 } recovery ? recovery : null,
            InternalPartitions = new Dictionary<string, int>
            {
                [TopicNames.ConsumerOffsets] = values.Get(OffsetKeys.OffsetsTopicNumPartitions),
                [TopicNames.TransactionState] = values.Get(TransactionKeys.TransactionStateLogNumPartitions),
                [TopicNames.ShareGroupState] = values.Get(ShareGroupKeys.ShareCoordinatorStateTopicNumPartitions),
            },
            // Other nodes cannot reach the quorum through a listener that serves clients too.
            RequiresOnlyVoter = own is [{ ServesBroker: true }, ..],
            Endpoints = [.. own.Select(static one => new VoterEndpoint(one.Name, one.AdvertisedHost, one.AdvertisedPort))],
            ConfiguredVoters = StaticVoters.Parse(values.Get(QuorumKeys.ControllerQuorumVoters), listener),
            ControllerListener = listener,
            BootstrapServers = StaticVoters.ParseServers(values.Get(QuorumKeys.ControllerQuorumBootstrapServers), listener),
            CanLead = NodeRoles.OrBoth(values).IsController,
            AutoJoin = values.Get(QuorumKeys.ControllerQuorumAutoJoinEnable),
            // With 0, an election would be over at the moment it begins.
            ElectionTimeoutMs = Math.Max(1, values.Get(QuorumKeys.ControllerQuorumElectionTimeoutMs)),
            FetchTimeoutMs = Math.Max(1, values.Get(QuorumKeys.ControllerQuorumFetchTimeoutMs)),
            ElectionBackoffMaxMs = values.Get(QuorumKeys.ControllerQuorumElectionBackoffMaxMs),
            RequestTimeoutMs = values.Get(QuorumKeys.ControllerQuorumRequestTimeoutMs),
            RetryBackoffMs = values.Get(QuorumKeys.ControllerQuorumRetryBackoffMs),
            FetchMaxBytes = values.Get(QuorumKeys.ControllerQuorumFetchMaxBytes),
            FetchSnapshotMaxBytes = values.Get(QuorumKeys.ControllerQuorumFetchSnapshotMaxBytes),
            SegmentBytes = values.Get(QuorumKeys.InternalMetadataLogSegmentBytes) ?? values.Get(QuorumKeys.MetadataLogSegmentBytes),
            SegmentMs = values.Get(QuorumKeys.MetadataLogSegmentMs),
            Retention = new MetadataRetention(
                values.Get(QuorumKeys.MetadataMaxRetentionBytes),
                values.Get(QuorumKeys.MetadataMaxRetentionMs)
            ),
        };
    }
}
