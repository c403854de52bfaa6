using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using Moldau.Security;

namespace Moldau.Broker.Requests.Authentication;

/// <summary>
/// Decides whether a connection with a <see cref="NodeIntroduction"/> comes from a node (docs/design/services.md#node-identity). It decides again
/// after each change of the metadata, so that a late registration is seen, and an open connection loses the identity with its node's
/// registration or permission. Thread-safe.
/// </summary>
/// <param name="introduction">The introduction of the connection.</param>
/// <param name="metadata">The published metadata.</param>
/// <param name="isOnNodeListener">Whether the listener is the one between brokers, or that of the controller.</param>
internal sealed class NodeVerification(NodeIntroduction introduction, MetadataCache metadata, bool isOnNodeListener)
{
    private volatile Verdict? last;

    // Stays set when the node restarts: a service that the nodes of a process share keeps its connections.
    private volatile bool hasMatched;

    /// <summary>Returns the access of the connection.</summary>
    /// <param name="user">The access of the user that it has authenticated as.</param>
    public Access Apply(Access user)
    {
        if (ReferenceEquals(user, Access.None))
            return user;
        MetadataImage image = metadata.Image;
        long offset = image.Provenance.LastContainedOffset;
        if (last is { } known && known.Offset == offset && ReferenceEquals(known.User, user))
            return known.Granted;
        Access granted = IsRegistered(image.Cluster) && MayActAsNode(user) ? user with { IsNode = true } : user;
        last = new Verdict(offset, user, granted);
        return granted;
    }

    private bool IsRegistered(ClusterImage cluster)
    {
        BrokerRegistration? broker = cluster.Broker(introduction.NodeId);
        ControllerRegistration? controller = cluster.Controllers.GetValueOrDefault(introduction.NodeId);
        if (!hasMatched && (introduction.Matches(broker?.IncarnationId) || introduction.Matches(controller?.IncarnationId)))
            hasMatched = true;
        return hasMatched && (broker is not null || controller is not null);
    }

    // Without an authorizer the identity only lifts quotas, which every client may delete.
    private bool MayActAsNode(Access user) =>
        !user.IsRestricted
        || (isOnNodeListener && !user.IsByToken && (user with { IsQuiet = true }).AllowsOnCluster(AclOperation.ClusterAction));

    // With the offset instead of the image, which an idle connection would keep alive.
    private sealed record Verdict(long Offset, Access User, Access Granted);
}
