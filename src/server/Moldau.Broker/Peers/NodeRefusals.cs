using Moldau.Protocol;

namespace Moldau.Broker.Peers;

/// <summary>Explains why another node has refused a request of this one.</summary>
internal static class NodeRefusals
{
    /// <summary>Returns the name of the error, with the remedy if this node lacks the permission.</summary>
    public static string Explain(ErrorCode error) =>
        error is ErrorCode.ClusterAuthorizationFailed or ErrorCode.TopicAuthorizationFailed
            ? $"{error.KafkaName()}: the user of this node needs ClusterAction on the cluster; add it to super.users of the other nodes"
            : error.KafkaName();
}
