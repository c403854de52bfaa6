namespace Moldau.Storage;

/// <summary>Specifies how a node has got the cluster id of its log directories.</summary>
public enum ClusterMembership
{
    /// <summary>The id was given, or the node has committed metadata of the cluster.</summary>
    Settled,

    /// <summary>The node has chosen the id for a new cluster, and takes that of another voter if that one leads first.</summary>
    Proposed,

    /// <summary>The node joins a cluster that has metadata already, and has not caught up with it yet.</summary>
    Joining,
}
