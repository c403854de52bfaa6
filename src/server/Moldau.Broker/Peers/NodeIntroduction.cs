using System.Security.Cryptography;
using Moldau.Client.Security;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Peers;

/// <summary>
/// Represents the statement of a connection that it comes from a node. It travels in a tagged field of ApiVersions, which Apache Kafka and
/// earlier releases ignore, and grants nothing until the receiver has verified it (docs/design/services.md#node-identity).
/// </summary>
/// <param name="NodeId">The <c>node.id</c>.</param>
/// <param name="Incarnation">The random id with which the node's process has registered. No API for clients returns it.</param>
internal readonly record struct NodeIntroduction(int NodeId, Uuid Incarnation)
{
    /// <summary>Gets the introduction as a request carries it.</summary>
    public NodeIncarnation Sender => new(NodeId, Incarnation);

    /// <summary>Returns options with which each new connection presents the current introduction.</summary>
    public static ClientSecurity AddTo(ClientSecurity security, Func<NodeIntroduction> introduction) =>
        security with
        {
            Sender = () => introduction().Sender,
        };

    /// <summary>Returns the introduction of a request; null if it has none.</summary>
    public static NodeIntroduction? Of(ApiVersionsRequest request) =>
        request.Sender is { } sender ? new(sender.NodeId, sender.IncarnationId) : null;

    /// <summary>Returns whether the introduction has the incarnation id of a registration. Compares in constant time.</summary>
    /// <param name="registered">The id; null if the node is not registered. A restored cluster has registrations with zero.</param>
    public bool Matches(Uuid? registered)
    {
        if (registered is not { } id || id == Uuid.Zero)
            return false;
        Span<byte> both = stackalloc byte[2 * Uuid.Size];
        id.Write(both);
        Incarnation.Write(both[Uuid.Size..]);
        return CryptographicOperations.FixedTimeEquals(both[..Uuid.Size], both[Uuid.Size..]);
    }
}
