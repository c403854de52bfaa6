namespace Moldau.Security;

/// <summary>How the name of a resource in an access control entry matches resources, with Kafka's codes (KIP-290).</summary>
public enum PatternType : sbyte
{
    /// <summary>Matches both kinds of entries in filters.</summary>
    Any = 1,

    /// <summary>Matches, in filters, every entry that applies to a resource: with the same name, the name <c>*</c>, or a prefix.</summary>
    Match = 2,

    /// <summary>The entry applies to the resource of this name, or to all if the name is <c>*</c>.</summary>
    Literal = 3,

    /// <summary>The entry applies to all resources whose names begin with this one.</summary>
    Prefixed = 4,
}
