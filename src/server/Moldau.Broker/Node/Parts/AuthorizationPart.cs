using Moldau.Broker.Handlers;
using Moldau.Broker.Node.Auditing;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata.Image;
using Moldau.Security.Authorization;

namespace Moldau.Broker.Node.Parts;

/// <summary>Gives the authorizer the access control entries, and lists them for clients.</summary>
internal sealed class AuthorizationPart(NodeContext node, QuorumPart quorum) : NodePart, IMetadataObserver
{
    private readonly AclAuthorizer? authorizer = node.Authorizer as AclAuthorizer;

    public override IEnumerable<ApiHandler> Handlers => [new DescribeAclsHandler(node.Metadata, authorizer)];

    public override IEnumerable<IMetadataObserver> MetadataObservers => authorizer is null ? [] : [this];

    public override async Task StopAsync(bool clean)
    {
        foreach (AuditLog audit in node.Audits)
        {
            Task<int> closed = audit.CloseAsync();
            if (clean && await closed is > 0 and var count)
                node.Logger.AuditIncomplete(count);
        }
    }

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (delta.AclsChanged)
        {
            AclsDelta acls = delta.Acls();
            authorizer!.Change(acls.Removed, acls.Added);
        }

        if (!authorizer!.IsReady && quorum.Raft.Status.HasCaughtUp(image.Provenance))
            authorizer.CompleteLoad();
    }
}
