using Moldau.Protocol;

namespace Moldau.Raft;

/// <summary>Identity and timeouts of a replica of the metadata log. Immutable.</summary>
public sealed record RaftOptions
{
    /// <summary>Gets the id of this node and of its metadata log directory.</summary>
    public required ReplicaKey Local { get; init; }

    /// <summary>Gets the controller listeners of this node, as other voters reach them; empty on an observer.</summary>
    public IReadOnlyList<VoterEndpoint> LocalEndpoints { get; init; } = [];

    /// <summary>
    /// Gets whether this node has a controller. One without does not stand for election, even if the leader of another release has made it
    /// a voter.
    /// </summary>
    public bool CanLead { get; init; } = true;

    /// <summary>
    /// Gets <c>controller.quorum.bootstrap.servers</c>: addresses at which a replica asks for the leader, besides the voters that it knows.
    /// </summary>
    public IReadOnlyList<VoterEndpoint> BootstrapServers { get; init; } = [];

    /// <summary>
    /// Gets <c>controller.quorum.auto.join.enable</c>: whether a controller that is not a voter asks the leader to add it (KIP-1186).
    /// </summary>
    public bool AutoJoin { get; init; }

    /// <summary>
    /// Gets whether this replica was added to a cluster that has metadata already. Until it has caught up, it neither stands for election
    /// nor votes for an empty log.
    /// </summary>
    public bool JoinsCluster { get; init; }

    /// <summary>
    /// Gets whether this replica has been in its cluster since before the first record. So it has not lost any with an earlier disk.
    /// </summary>
    public bool FoundsCluster { get; init; }

    /// <summary>Gets whether an emptied disk can get the directory id of an initial voter again, as by a repeated format.</summary>
    public bool RepeatsDirectoryIds { get; init; }

    /// <summary>Gets whether an earlier run has stored <see cref="RaftCore.HasForgotten"/>.</summary>
    public bool HadForgotten { get; init; }

    /// <summary>Gets the offset below which an earlier run knew its log to be committed.</summary>
    public long CommittedBefore { get; init; }

    /// <summary>
    /// Gets how long the voters of a new cluster wait for those that do not answer before they elect a leader without them. One that starts
    /// later may have the metadata of an existing cluster.
    /// </summary>
    public int FoundingWaitMs { get; init; } = 10_000;

    /// <summary>
    /// Gets <c>controller.quorum.election.timeout.ms</c>: the time without a leader before an election. The actual time is random, up to
    /// twice as long, plus the time that the voters need to write their election states.
    /// </summary>
    public int ElectionTimeoutMs { get; init; } = 1000;

    /// <summary>
    /// Gets <c>controller.quorum.fetch.timeout.ms</c>: the time without a successful fetch after which a follower starts an election.
    /// </summary>
    public int FetchTimeoutMs { get; init; } = 2000;

    /// <summary>
    /// Gets <c>controller.quorum.election.backoff.max.ms</c>: the maximum pause after a lost election, not counting the winner's write of
    /// its election state.
    /// </summary>
    public int ElectionBackoffMaxMs { get; init; } = 1000;

    /// <summary>Gets <c>controller.quorum.request.timeout.ms</c>: the maximum time to wait for a response.</summary>
    public int RequestTimeoutMs { get; init; } = 2000;

    /// <summary>Gets <c>controller.quorum.retry.backoff.ms</c>: the pause after a failed request to a node.</summary>
    public int RetryBackoffMs { get; init; } = 20;

    /// <summary>Gets how long a fetch waits for records at the leader. Fixed in Kafka.</summary>
    public int FetchMaxWaitMs { get; init; } = 500;

    /// <summary>
    /// Gets <c>controller.quorum.fetch.max.bytes</c>: how much of the log a follower requests at a time. The response has to arrive within
    /// the request timeout.
    /// </summary>
    public int FetchMaxBytes { get; init; } = 1024 * 1024;

    /// <summary>Gets <c>controller.quorum.fetch.snapshot.max.bytes</c>: how much of a snapshot a follower requests at a time.</summary>
    public int FetchSnapshotMaxBytes { get; init; } = 1024 * 1024;

    /// <summary>Gets the highest supported kraft.version.</summary>
    public short MaxKRaftVersion { get; init; } = 1;

    /// <summary>
    /// Gets the bootstrap servers except for this node. Like in Kafka, their ids are negative: the node behind an address is unknown.
    /// </summary>
    public IEnumerable<VoterNode> BootstrapNodes =>
        BootstrapServers
            .Select((server, i) => new VoterNode(new ReplicaKey(-2 - i, Uuid.Zero), [server], 0, 0))
            .Where(node => !LocalEndpoints.Any(local => local.Host == node.Endpoints[0].Host && local.Port == node.Endpoints[0].Port));

    /// <summary>
    /// Gets how often a follower checks whether the leader must learn of changes in its configuration. Longer than the timeout of such a
    /// change, so that others get their turn.
    /// </summary>
    internal int ReportPeriodMs => 2 * FetchTimeoutMs;

    /// <summary>Gets the entry of this node in a voter set.</summary>
    public VoterNode LocalVoter => new(Local, LocalEndpoints, 0, MaxKRaftVersion);
}
