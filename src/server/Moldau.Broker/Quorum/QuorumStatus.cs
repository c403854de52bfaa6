using Moldau.Metadata.Image;
using Moldau.Raft;

namespace Moldau.Broker.Quorum;

/// <summary>Represents the state of the metadata quorum as a node knows it.</summary>
/// <param name="Epoch">The epoch.</param>
/// <param name="LeaderId">The leader's node id; -1 if unknown.</param>
/// <param name="HighWatermark">The high watermark; -1 if unknown.</param>
/// <param name="Voters">The voter set in effect.</param>
/// <param name="KRaftVersion">The kraft.version in effect.</param>
public sealed record QuorumStatus(int Epoch, int LeaderId, long HighWatermark, VoterSet Voters, short KRaftVersion)
{
    /// <summary>
    /// Gets the offset below which everything was committed when this node first heard from a leader, or became the leader; -1 before.
    /// </summary>
    public long CommittedAtStart { get; init; } = -1;

    /// <summary>
    /// Returns whether metadata has everything that was committed when this node first heard from a leader. A node that was away for long
    /// publishes parts of the log before it has read all of it.
    /// </summary>
    internal bool HasCaughtUp(MetadataProvenance published) =>
        CommittedAtStart >= 0 && published.LastContainedOffset + 1 >= CommittedAtStart;

    /// <summary>Gets whether this node is a controller that has lost records, and knows no leader that could replace them.</summary>
    internal bool HasLostRecords { get; init; }

    /// <summary>Gets the endpoint at which this node reaches the leader; null if the leader is unknown.</summary>
    public VoterEndpoint? LeaderEndpoint { get; init; }

    internal static readonly QuorumStatus Unknown = new(0, -1, -1, VoterSet.Empty, 0);
}
