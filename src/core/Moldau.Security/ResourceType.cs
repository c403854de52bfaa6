namespace Moldau.Security;

/// <summary>The types of resources of access control, with Kafka's codes.</summary>
public enum ResourceType : sbyte
{
    /// <summary>Matches every type in filters.</summary>
    Any = 1,

    /// <summary>A topic.</summary>
    Topic = 2,

    /// <summary>A consumer, share or streams group.</summary>
    Group = 3,

    /// <summary>The cluster; its only name is <c>kafka-cluster</c>.</summary>
    Cluster = 4,

    /// <summary>A transactional id.</summary>
    TransactionalId = 5,

    /// <summary>A delegation token.</summary>
    DelegationToken = 6,

    /// <summary>A user, as the owner of delegation tokens.</summary>
    User = 7,
}
