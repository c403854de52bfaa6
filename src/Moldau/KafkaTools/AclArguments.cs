using Moldau.Client.Admin;
using Moldau.Output;
using Moldau.Security;

namespace Moldau.KafkaTools;

/// <summary>Reads the resources and entries that a line of <c>kafka-acls</c> names.</summary>
internal sealed class AclArguments
{
    private static readonly (string Option, ResourceType Type)[] ResourceOptions =
    [
        ("topic", ResourceType.Topic),
        ("group", ResourceType.Group),
        ("transactional-id", ResourceType.TransactionalId),
        ("delegation-token", ResourceType.DelegationToken),
        ("user-principal", ResourceType.User),
    ];

    private readonly ToolLine line;
    private readonly PatternType pattern;

    public AclArguments(ToolLine line)
    {
        this.line = line;
        line.Excludes("list", "producer", "consumer", "allow-host", "allow-principal", "deny-host", "deny-principal");
        line.Needs("add", "allow-principal", "deny-principal");
        line.Needs("principal", "list");
        line.Needs("idempotent", "producer");
        line.Needs("consumer", "group");
        foreach (string role in (string[])["producer", "consumer"])
        {
            line.Needs(role, "topic");
            line.Excludes(role, "operation", "deny-principal", "deny-host");
        }

        if (!line.Has("producer"))
            line.Excludes("consumer", "cluster", "transactional-id");
        string text = line.Text("resource-pattern-type") ?? "literal";
        pattern = text.ToLowerInvariant() switch
        {
            "literal" => PatternType.Literal,
            "prefixed" => PatternType.Prefixed,
            "any" or "match" when line.Has("add") => throw new ToolUsageException(
                "With --add, --resource-pattern-type must be literal or prefixed"
            ),
            "any" => PatternType.Any,
            "match" => PatternType.Match,
            _ => throw new JavaException(
                "joptsimple.OptionArgumentConversionException",
                $"Cannot parse argument '{text}' of option resource-pattern-type",
                "expected literal, prefixed, any or match"
            ),
        };
    }

    public string[] Principals(string option) =>
        [
            .. line.All(option)
                .Select(static text =>
                    text.Contains(':')
                        ? text.Trim()
                        : throw JavaException.IllegalArgument($"expected a string in format principalType:principalName but got {text}")
                )
                .Distinct(),
        ];

    /// <summary>Warns of the options that Kafka's tool drops silently, although they seem to narrow or extend the action.</summary>
    public void WarnOfIgnored()
    {
        (string Option, bool IsIgnored, string Reason)[] rules =
        [
            ("operation", !line.Has("allow-principal", "deny-principal"), "without --allow-principal or --deny-principal"),
            ("allow-host", !line.Has("allow-principal"), "without --allow-principal"),
            ("deny-host", !line.Has("deny-principal"), "without --deny-principal"),
            ("cluster", pattern != PatternType.Literal, "unless --resource-pattern-type is literal"),
            ("cluster", line.Has("producer"), "with --producer"),
            ("group", line.Has("producer") && !line.Has("consumer"), "with --producer alone"),
        ];
        foreach ((string option, _, string reason) in rules.Where(rule => rule.IsIgnored && line.Has(rule.Option)))
            Terminal.Warning($"--{option} has no effect {reason}");
    }

    public IEnumerable<AclFilter> Resources()
    {
        IEnumerable<AclFilter> named =
            from each in ResourceOptions
            from name in line.All(each.Option)
            select new AclFilter
            {
                ResourceType = each.Type,
                ResourceName = name.Trim(),
                Pattern = pattern,
            };
        bool hasCluster = line.Has("idempotent") || (line.Has("cluster") && pattern == PatternType.Literal);
        return named.Union(
            hasCluster
                ?
                [
                    new AclFilter
                    {
                        ResourceType = ResourceType.Cluster,
                        ResourceName = AclEntry.ClusterName,
                        Pattern = PatternType.Literal,
                    },
                ]
                : []
        );
    }

    /// <summary>Returns the entries for each resource, which are none if the line names no principal.</summary>
    public List<(AclFilter Resource, AclEntry[] Entries)> Entries()
    {
        List<(AclFilter, AclEntry[])> all = [];
        foreach (AclFilter resource in Resources())
        {
            AclOperation[] operations = [.. OperationsOn(resource.ResourceType).Distinct()];
            if (operations.Length > 0)
                all.Add(
                    (
                        resource,
                        [
                            .. EntriesOf(resource, operations, "allow", AclPermission.Allow),
                            .. EntriesOf(resource, operations, "deny", AclPermission.Deny),
                        ]
                    )
                );
        }

        return all.Count > 0
            ? all
            : throw new ToolUsageException("You must provide at least one resource, such as --topic, --group or --cluster");
    }

    private static AclOperation ParseOperation(string text, ResourceType type)
    {
        AclOperation[] valid = [.. ResourceOperations.Of(type), AclOperation.All];
        string name = text.Trim().Replace("_", "", StringComparison.Ordinal);
        return Array.FindAll(valid, each => name.Equals($"{each}", StringComparison.OrdinalIgnoreCase)) is [var found, ..]
            ? found
            : throw new ToolUsageException($"ResourceType {JavaText.Constant(type)} only supports operations {string.Join(", ", valid)}");
    }

    private IEnumerable<AclEntry> EntriesOf(AclFilter resource, AclOperation[] operations, string prefix, AclPermission permission) =>
        from principal in Principals($"{prefix}-principal")
        from host in line.All($"{prefix}-host").DefaultIfEmpty("*")
        from operation in operations
        select new AclEntry(resource.ResourceType, resource.ResourceName!, principal, operation)
        {
            Pattern = resource.Pattern,
            Host = host.Trim(),
            Permission = permission,
        };

    private IEnumerable<AclOperation> OperationsOn(ResourceType type)
    {
        if (!line.Has("producer", "consumer"))
            return line.All("operation").DefaultIfEmpty("All").Select(text => ParseOperation(text, type));
        (string Option, ResourceType Type, AclOperation[] Operations)[] roles =
        [
            ("producer", ResourceType.Topic, [AclOperation.Write, AclOperation.Describe, AclOperation.Create]),
            ("producer", ResourceType.TransactionalId, [AclOperation.Write, AclOperation.Describe]),
            ("idempotent", ResourceType.Cluster, [AclOperation.IdempotentWrite]),
            ("consumer", ResourceType.Topic, [AclOperation.Read, AclOperation.Describe]),
            ("consumer", ResourceType.Group, [AclOperation.Read]),
        ];
        return roles.Where(role => role.Type == type && line.Has(role.Option)).SelectMany(static role => role.Operations);
    }
}
