namespace Moldau.Security;

/// <summary>The operations of access control, with Kafka's codes.</summary>
public enum AclOperation : sbyte
{
    /// <summary>Matches every operation in filters.</summary>
    Any = 1,

    /// <summary>Grants every operation.</summary>
    All = 2,

    /// <summary>Consume from a topic; join a group.</summary>
    Read = 3,

    /// <summary>Produce to a topic; use a transactional id.</summary>
    Write = 4,

    /// <summary>Create topics.</summary>
    Create = 5,

    /// <summary>Delete topics, records or groups.</summary>
    Delete = 6,

    /// <summary>Change partitions, quotas or access control lists.</summary>
    Alter = 7,

    /// <summary>Read the metadata of a resource.</summary>
    Describe = 8,

    /// <summary>Send the requests that brokers and controllers send to each other.</summary>
    ClusterAction = 9,

    /// <summary>Read configurations.</summary>
    DescribeConfigs = 10,

    /// <summary>Change configurations.</summary>
    AlterConfigs = 11,

    /// <summary>Produce idempotently.</summary>
    IdempotentWrite = 12,

    /// <summary>Create delegation tokens for a user.</summary>
    CreateTokens = 13,

    /// <summary>List the delegation tokens of a user.</summary>
    DescribeTokens = 14,

    /// <summary>Take part in a transaction that an external coordinator completes (KIP-939).</summary>
    TwoPhaseCommit = 15,
}
