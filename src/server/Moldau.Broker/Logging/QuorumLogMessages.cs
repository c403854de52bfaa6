using Microsoft.Extensions.Logging;

namespace Moldau.Broker;

/// <summary>Defines the log messages about the metadata quorum and its log.</summary>
internal static partial class QuorumLogMessages
{
    [LoggerMessage(
        36,
        LogLevel.Warning,
        "A snapshot of the metadata log cannot be written. The log grows until one succeeds: check the directory of the metadata log"
    )]
    public static partial void SnapshotFailed(this ILogger logger, Exception failure);

    [LoggerMessage(200, LogLevel.Information, "Leader of the KRaft quorum: node {LeaderId} in epoch {Epoch}")]
    public static partial void LeaderChanged(this ILogger logger, int leaderId, int epoch);

    [LoggerMessage(201, LogLevel.Information, "Wrote metadata snapshot at offset {Offset}, epoch {Epoch}: {Bytes} bytes")]
    public static partial void SnapshotWritten(this ILogger logger, long offset, int epoch, long bytes);

    [LoggerMessage(202, LogLevel.Debug, "The metadata log failed; the node must stop")]
    public static partial void MetadataLogFailed(this ILogger logger, Exception failure);

    [LoggerMessage(203, LogLevel.Information, "The KRaft quorum has no leader in epoch {Epoch}")]
    public static partial void LeaderLost(this ILogger logger, int epoch);

    [LoggerMessage(215, LogLevel.Information, "Node {Node} is the only voter, and first asks its bootstrap servers for another quorum")]
    public static partial void SecondQuorumSought(this ILogger logger, int node);

    [LoggerMessage(
        204,
        LogLevel.Warning,
        "KRaft quorum: {Member} at {Host}:{Port} cannot be reached: {Reason}. The quorum needs a majority of its voters; check that the node runs and that its address is right"
    )]
    public static partial void QuorumMemberUnreachable(this ILogger logger, string member, string host, int port, string reason);

    [LoggerMessage(205, LogLevel.Information, "KRaft quorum: {Member} at {Host}:{Port} can be reached again")]
    public static partial void QuorumMemberReachable(this ILogger logger, string member, string host, int port);

    [LoggerMessage(211, LogLevel.Warning, "KRaft quorum: {Member} at {Host}:{Port} runs, but cannot be used: {Reason}")]
    public static partial void QuorumMemberRefused(this ILogger logger, string member, string host, int port, string reason);

    [LoggerMessage(
        212,
        LogLevel.Warning,
        "Node {NodeId} has not caught up with the metadata of cluster {ClusterId} yet, and the KRaft quorum has no leader. Start the voters that have been in the cluster: this node cannot replace them, because it may have lost metadata with an earlier disk"
    )]
    public static partial void EmptyVoterWithoutLeader(this ILogger logger, int nodeId, string clusterId);

    [LoggerMessage(213, LogLevel.Warning, "meta.properties could not be written; the next start repeats it: {Reason}")]
    public static partial void ClusterNotSettled(this ILogger logger, string reason);

    [LoggerMessage(
        214,
        LogLevel.Error,
        "KRaft quorum: the node at {Host} is refused, because its user is not in super.users of this node. With an authorizer the voters elect no leader, and the cluster does not start, until they are super users: add {User} to super.users on every node, and restart them"
    )]
    public static partial void VoterIsNoSuperUser(this ILogger logger, string host, string user);

    [LoggerMessage(235, LogLevel.Information, "Node {NodeId} is new and joins cluster {ClusterId}")]
    public static partial void JoinsCluster(this ILogger logger, int nodeId, string clusterId);

    [LoggerMessage(236, LogLevel.Warning, "Node {NodeId} is new and waits until it knows which cluster it joins: {Reason}")]
    public static partial void ClusterUnknown(this ILogger logger, int nodeId, string reason);
}
