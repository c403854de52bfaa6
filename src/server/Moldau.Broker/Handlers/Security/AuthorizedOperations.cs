using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>The operations that a client may do on a resource, with one bit for each operation's code (KIP-430).</summary>
internal static class AuthorizedOperations
{
    /// <summary>Returns the allowed operations on a topic or a group.</summary>
    public static int Of(Access access, ResourceType type, string name)
    {
        int allowed = 0;
        access = access with { IsQuiet = true };
        foreach (AclOperation operation in ResourceOperations.Of(type))
        {
            if (access.Allows(operation, type, name))
                allowed |= 1 << (int)operation;
        }

        return allowed;
    }

    /// <summary>Returns the allowed operations on the cluster; 0, as in Kafka, for a client that may not describe it.</summary>
    public static int OfCluster(Access access) =>
        access.AllowsOnCluster(AclOperation.Describe) ? Of(access, ResourceType.Cluster, Access.ClusterName) : 0;
}
