using Moldau.Client;
using Moldau.Operations;
using Moldau.Operations.Permissions;
using Moldau.Security;

namespace Moldau.Web.Pages;

/// <summary>
/// Answers what the reader himself may do. The brokers decide it, so that super users count, and readers who may not see permissions learn
/// it too.
/// </summary>
internal static class OwnAccess
{
    /// <summary>Returns whether the reader may do something, and which permissions decide it if he may see them.</summary>
    /// <exception cref="KafkaException">No broker answers, or it depends on permissions that the reader may not see.</exception>
    public static async Task<AccessAnswer> FindAsync(
        IClusterAccess cluster,
        Principal reader,
        AclOperation operation,
        (ResourceType Type, string Name) resource
    )
    {
        IReadOnlyList<AclOperation>? allowed = resource.Type switch
        {
            ResourceType.Topic => (await cluster.Admin.Acls.TopicOperationsAsync([resource.Name], cluster.Cancellation))[resource.Name],
            ResourceType.Cluster => await cluster.Admin.Acls.ClusterOperationsAsync(cluster.Cancellation),
            _ => null,
        };
        AccessAnswer? seen = null;
        try
        {
            seen = await AccessAnswer.FindAsync(cluster, reader, operation, resource);
        }
        catch (KafkaException e) when (allowed is not null && AccessErrors.IsRefusal(e.Code)) { }

        if (allowed is null || seen?.IsAllowed == allowed.Contains(operation))
            return seen!;
        return allowed.Contains(operation)
            ? new AccessAnswer(true, "the brokers allow it to you, by a permission or as a super user", seen?.Permissions ?? [])
            : new AccessAnswer(false, "the brokers refuse it to you", seen?.Permissions ?? []);
    }
}
