namespace Moldau.Security;

/// <summary>The operations that exist for each type of resource.</summary>
public static class ResourceOperations
{
    /// <summary>Returns the operations on resources of a type, by rising code; none for <see cref="ResourceType.Any"/>.</summary>
    public static ReadOnlySpan<AclOperation> Of(ResourceType type) =>
        type switch
        {
            ResourceType.Topic =>
            [
                AclOperation.Read,
                AclOperation.Write,
                AclOperation.Create,
                AclOperation.Delete,
                AclOperation.Alter,
                AclOperation.Describe,
                AclOperation.DescribeConfigs,
                AclOperation.AlterConfigs,
            ],
            ResourceType.Group =>
            [
                AclOperation.Read,
                AclOperation.Delete,
                AclOperation.Describe,
                AclOperation.DescribeConfigs,
                AclOperation.AlterConfigs,
            ],
            ResourceType.Cluster =>
            [
                AclOperation.Create,
                AclOperation.Alter,
                AclOperation.Describe,
                AclOperation.ClusterAction,
                AclOperation.DescribeConfigs,
                AclOperation.AlterConfigs,
                AclOperation.IdempotentWrite,
            ],
            ResourceType.TransactionalId => [AclOperation.Write, AclOperation.Describe, AclOperation.TwoPhaseCommit],
            ResourceType.DelegationToken => [AclOperation.Describe],
            ResourceType.User => [AclOperation.CreateTokens, AclOperation.DescribeTokens],
            _ => [],
        };
}
