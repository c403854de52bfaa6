using Moldau.Storage;

namespace Moldau.Broker.Quorum.Membership;

/// <summary>Represents what a voter of the metadata quorum says about its cluster.</summary>
/// <param name="VoterId">The node id of the voter.</param>
/// <param name="ClusterId">The cluster id.</param>
/// <param name="LeaderId">The leader of the quorum; -1 if the voter knows none.</param>
/// <param name="Controllers">The registered controllers.</param>
internal sealed record ClusterAnswer(int VoterId, string ClusterId, int LeaderId, IReadOnlySet<int> Controllers)
{
    /// <summary>
    /// Gets whether the id is only proposed for a new cluster. The leader is then the voter itself if it has been elected before.
    /// </summary>
    public bool IsProposal { get; init; }

    /// <summary>
    /// Gets whether the voter knows the controllers of the cluster. One that has not heard from a leader since its start does not even know
    /// itself: it cannot tell which records of its log are committed, nor what was committed without it.
    /// </summary>
    public bool IsInformed => Controllers.Contains(VoterId);
}

/// <summary>Represents the cluster that a new node has to join.</summary>
/// <param name="Id">The cluster id.</param>
/// <param name="Membership">How the node belongs to the cluster.</param>
internal sealed record FoundCluster(string Id, ClusterMembership Membership);
