using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Client.Admin;

/// <summary>Parses and prints users, operations and resources as the <c>acl</c> commands and resource files write them.</summary>
internal static class AclText
{
    public const string ResourceSyntax = "TYPE:NAME";

    private static readonly (string Name, ResourceType Type)[] Types =
    [
        ("topic", ResourceType.Topic),
        ("group", ResourceType.Group),
        ("cluster", ResourceType.Cluster),
        ("transactional-id", ResourceType.TransactionalId),
        ("token", ResourceType.DelegationToken),
        ("user", ResourceType.User),
    ];

    public static readonly (string Name, AclOperation Operation)[] Operations =
    [
        ("all", AclOperation.All),
        ("read", AclOperation.Read),
        ("write", AclOperation.Write),
        ("create", AclOperation.Create),
        ("delete", AclOperation.Delete),
        ("alter", AclOperation.Alter),
        ("describe", AclOperation.Describe),
        ("cluster-action", AclOperation.ClusterAction),
        ("describe-configs", AclOperation.DescribeConfigs),
        ("alter-configs", AclOperation.AlterConfigs),
        ("idempotent-write", AclOperation.IdempotentWrite),
        ("create-tokens", AclOperation.CreateTokens),
        ("describe-tokens", AclOperation.DescribeTokens),
        ("two-phase-commit", AclOperation.TwoPhaseCommit),
    ];

    /// <summary>Returns the principal of a user. <c>User:</c> may be left out.</summary>
    public static string Principal(string user) => user.Contains(':') ? user : $"User:{user}";

    /// <summary>
    /// Parses a resource: <c>topic:orders</c>, <c>topic:team-*</c> for a prefix, <c>topic:*</c> for all, or <c>cluster</c>.
    /// </summary>
    /// <exception cref="FormatException">The type is unknown or the name is missing.</exception>
    public static (ResourceType Type, string Name, PatternType Pattern) ParseResource(string text)
    {
        int colon = text.IndexOf(':');
        string type = colon < 0 ? text : text[..colon],
            name = colon < 0 ? "" : text[(colon + 1)..];
        ResourceType found = Types.FirstOrDefault(each => each.Name.Equals(type, StringComparison.OrdinalIgnoreCase)).Type;
        if (found == default)
            throw new FormatException(
                $"{text}: expected {ResourceSyntax}, where TYPE is {string.Join(", ", Types.Select(static each => each.Name))}"
            );
        if (found == ResourceType.Cluster)
            return name is "" or AclEntry.ClusterName
                ? (found, AclEntry.ClusterName, PatternType.Literal)
                : throw new FormatException($"{text}: the cluster has no name");
        if (name.Length == 0)
            throw new FormatException($"{text}: expected {ResourceSyntax}, for example {type}:orders, {type}:team-* or {type}:*");
        return name != "*" && name.EndsWith('*') ? (found, name[..^1], PatternType.Prefixed) : (found, name, PatternType.Literal);
    }

    public static string Of(AclOperation operation) =>
        Operations.FirstOrDefault(each => each.Operation == operation).Name ?? $"{(int)operation}";

    public static string ResourceOf(AclEntry entry)
    {
        string type = Types.FirstOrDefault(each => each.Type == entry.ResourceType).Name ?? $"{(int)entry.ResourceType}";
        return entry.ResourceType == ResourceType.Cluster
            ? type
            : $"{type}:{entry.ResourceName}{(entry.Pattern == PatternType.Prefixed ? "*" : "")}";
    }

    /// <summary>Returns a filter that matches only one entry.</summary>
    public static AclFilter Exactly(AclEntry entry) =>
        new()
        {
            ResourceType = entry.ResourceType,
            ResourceName = entry.ResourceName,
            Pattern = entry.Pattern,
            Principal = entry.Principal,
            Host = entry.Host,
            Operation = entry.Operation,
            Permission = entry.Permission,
        };

    /// <summary>Returns an entry in one line.</summary>
    public static string Of(AclEntry entry) =>
        $"{(entry.Permission == AclPermission.Deny ? "deny" : "allow")} {entry.Principal} {Of(entry.Operation)} {ResourceOf(entry)}"
        + (entry.Host == "*" ? "" : $" from {entry.Host}");

    /// <summary>Returns an entry as an authorizer takes it.</summary>
    public static Acl ToAcl(AclEntry entry) =>
        new(entry.ResourceType, entry.ResourceName, entry.Pattern, entry.Principal, entry.Host, entry.Operation, entry.Permission);
}
