using Moldau.Broker.Quorum.Snapshots;
using Moldau.Client.Security;
using Moldau.Protocol;
using Moldau.Raft;
using Moldau.Storage;

namespace Moldau.Broker.Quorum;

/// <summary>Represents the options of a node's replica of the metadata log.</summary>
public sealed record RaftNodeOptions
{
    /// <summary><c>node.id</c>.</summary>
    public required BrokerId NodeId { get; init; }

    /// <summary>
    /// Gets the log directory that contains <c>__cluster_metadata-0</c>: <c>metadata.log.dir</c>, or the first of <c>log.dirs</c>.
    /// </summary>
    public required string MetadataDirectory { get; init; }

    /// <summary>Gets the id of that directory.</summary>
    public required Uuid DirectoryId { get; init; }

    /// <summary>Gets the advertised endpoints of this node's controller listeners; empty on a node that is only a broker.</summary>
    public IReadOnlyList<VoterEndpoint> Endpoints { get; init; } = [];

    /// <summary>
    /// Gets the first of <c>controller.listener.names</c>: the listener on which this node reaches the voters. Null: that of
    /// <see cref="Endpoints"/>.
    /// </summary>
    public string? ControllerListener { get; init; }

    /// <summary>
    /// Gets <c>controller.quorum.bootstrap.servers</c>: where a node that knows no voters, or only former ones, finds the quorum.
    /// </summary>
    public IReadOnlyList<VoterEndpoint> BootstrapServers { get; init; } = [];

    /// <inheritdoc cref="RaftOptions.CanLead"/>
    public bool CanLead { get; init; } = true;

    /// <summary>Gets <c>controller.quorum.auto.join.enable</c>.</summary>
    public bool AutoJoin { get; init; }

    /// <summary>Gets the cluster id, which replicas check in each other's requests; null for no check.</summary>
    public string? ClusterId { get; init; }

    /// <summary>Gets how the node has got the cluster id.</summary>
    public ClusterMembership Membership { get; init; }

    /// <summary>Gets the function that returns how this node connects to the voters.</summary>
    public Func<ClientSecurity> Security { get; init; } = static () => new ClientSecurity();

    /// <summary>Gets whether the start fails unless this node is the only voter.</summary>
    public bool RequiresOnlyVoter { get; init; }

    /// <summary>Gets <c>controller.quorum.voters</c>; empty if the voter set is in the log (kraft.version 1).</summary>
    public VoterSet ConfiguredVoters { get; init; } = VoterSet.Empty;

    /// <summary><c>controller.quorum.election.timeout.ms</c>.</summary>
    public int ElectionTimeoutMs { get; init; } = 1000;

    /// <summary><c>controller.quorum.fetch.timeout.ms</c>.</summary>
    public int FetchTimeoutMs { get; init; } = 2000;

    /// <summary>
    /// Gets a function that returns whether a leader, by its node id, is replaced before the fetch timeout if its host refuses connections.
    /// </summary>
    public Func<int, bool> MayReplaceEarly { get; init; } = static _ => false;

    /// <summary><c>controller.quorum.election.backoff.max.ms</c>.</summary>
    public int ElectionBackoffMaxMs { get; init; } = 1000;

    /// <summary><c>controller.quorum.request.timeout.ms</c>.</summary>
    public int RequestTimeoutMs { get; init; } = 2000;

    /// <summary><c>controller.quorum.retry.backoff.ms</c>.</summary>
    public int RetryBackoffMs { get; init; } = 20;

    /// <summary><c>controller.quorum.fetch.max.bytes</c>.</summary>
    public int FetchMaxBytes { get; init; } = 1024 * 1024;

    /// <summary><c>controller.quorum.fetch.snapshot.max.bytes</c>.</summary>
    public int FetchSnapshotMaxBytes { get; init; } = 1024 * 1024;

    /// <summary><c>metadata.log.segment.bytes</c>.</summary>
    public int SegmentBytes { get; init; } = 1024 * 1024 * 1024;

    /// <summary><c>metadata.log.segment.ms</c>.</summary>
    public long SegmentMs { get; init; } = 7L * 24 * 60 * 60 * 1000;

    /// <summary><c>metadata.max.retention.bytes</c> and <c>metadata.max.retention.ms</c>.</summary>
    public MetadataRetention Retention { get; init; } = new(100L * 1024 * 1024, 7L * 24 * 60 * 60 * 1000);

    /// <summary>Gets <c>moldau.metadata.recover</c>; null if it is not set.</summary>
    public string? Recovery { get; init; }

    /// <summary>Gets the configured numbers of partitions of the topics in which the partition of a key must not change.</summary>
    public IReadOnlyDictionary<string, int> InternalPartitions { get; init; } = new Dictionary<string, int>();

    internal string Folder => Path.Join(MetadataDirectory, RaftNode.Partition.ToString());

    internal RaftOptions Core =>
        new()
        {
            Local = new ReplicaKey(NodeId, DirectoryId),
            LocalEndpoints = Endpoints,
            BootstrapServers = BootstrapServers,
            CanLead = CanLead,
            AutoJoin = AutoJoin,
            RepeatsDirectoryIds = true,
            JoinsCluster = Membership == ClusterMembership.Joining,
            FoundsCluster = Membership == ClusterMembership.Proposed,
            ElectionTimeoutMs = ElectionTimeoutMs,
            FetchTimeoutMs = FetchTimeoutMs,
            ElectionBackoffMaxMs = ElectionBackoffMaxMs,
            RequestTimeoutMs = RequestTimeoutMs,
            RetryBackoffMs = RetryBackoffMs,
            FetchMaxBytes = FetchMaxBytes,
            FetchSnapshotMaxBytes = FetchSnapshotMaxBytes,
        };
}
