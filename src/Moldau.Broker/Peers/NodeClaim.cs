using System.Buffers.Binary;
using System.Security.Cryptography;
using Moldau.Client.Security;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Peers;

/// <summary>
/// Represents the statement of a connection that it comes from a node. It travels in a tagged field of ApiVersions, which Apache Kafka and
/// earlier releases ignore, and grants nothing until the receiver has verified it (docs/adr/0029).
/// </summary>
/// <param name="NodeId">The <c>node.id</c>.</param>
/// <param name="Incarnation">The random id with which the node's process has registered. No API for clients returns it.</param>
internal readonly record struct NodeClaim(int NodeId, Uuid Incarnation)
{
    private const int Bytes = sizeof(int) + Uuid.Size;

    /// <summary>Returns options with which each new connection presents the current claim.</summary>
    public static ClientSecurity AddTo(ClientSecurity security, Func<NodeClaim> claim) =>
        security with
        {
            HandshakeTag = () => claim().ToTag(),
        };

    /// <summary>Returns the claim of a request; null if it has none, or a malformed one. Further bytes are for later releases.</summary>
    public static NodeClaim? Of(ApiVersionsRequest request) =>
        OwnTags.ApiVersions.NodeClaim.In(request.UnknownTags) is { Length: >= Bytes } data
            ? new NodeClaim(BinaryPrimitives.ReadInt32BigEndian(data), Uuid.Read(data.AsSpan(sizeof(int), Uuid.Size)))
            : null;

    /// <summary>Returns the claim as a tagged field.</summary>
    public UnknownTag ToTag()
    {
        byte[] data = new byte[Bytes];
        BinaryPrimitives.WriteInt32BigEndian(data, NodeId);
        Incarnation.Write(data.AsSpan(sizeof(int)));
        return OwnTags.ApiVersions.NodeClaim.With(data);
    }

    /// <summary>Returns whether the claim has the incarnation id of a registration. Compares in constant time.</summary>
    /// <param name="registered">The id; null if the node is not registered. A restored cluster has registrations with zero.</param>
    public bool Matches(Uuid? registered) =>
        registered is { } id
        && id != Uuid.Zero
        && CryptographicOperations.FixedTimeEquals(ToTag().Data, new NodeClaim(NodeId, id).ToTag().Data);
}
