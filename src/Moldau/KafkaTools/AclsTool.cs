using Moldau.Client;
using Moldau.Client.Admin;

namespace Moldau.KafkaTools;

/// <summary>Implements <c>kafka-acls</c>.</summary>
internal sealed class AclsTool(ToolLine line, AclArguments arguments, AclAdmin acls)
{
    public static KafkaTool Create() =>
        new(
            "List, add and remove ACLs.",
            RunAsync,
            ToolCluster.Server,
            ToolCluster.Controller,
            new("command-config [FILE]", ToolCluster.Config.Help),
            new("list", "Print the ACLs of the resources, or all ACLs."),
            new("add", "Add ACLs."),
            new("remove", "Remove ACLs; without a principal, all ACLs of the resources."),
            new("force", "Remove without asking."),
            new("topic NAME", "A topic, or *; repeatable."),
            new("group ID", "A group, or *; repeatable."),
            new("cluster", "The cluster."),
            new("transactional-id ID", "A transactional id, or *; repeatable."),
            new("delegation-token ID", "A delegation token, or *; repeatable."),
            new("user-principal User:NAME", "A user as the resource; repeatable."),
            new("resource-pattern-type TYPE", "Either literal (the default) or prefixed; to list or remove, also any or match."),
            new("operation NAME", "An operation such as Read or DescribeConfigs; repeatable. Default: All."),
            new("allow-principal User:NAME", "A principal to allow; repeatable."),
            new("deny-principal User:NAME", "A principal to deny; repeatable."),
            new("allow-host ADDRESS", "An address of the allowed principals; repeatable. Default: *."),
            new("deny-host ADDRESS", "An address of the denied principals; repeatable. Default: *."),
            new("principal [User:NAME]", "List the ACLs of this principal; repeatable."),
            new("producer", "The operations that a producer needs."),
            new("idempotent", "With --producer, also IdempotentWrite on the cluster."),
            new("consumer", "The operations that a consumer needs.")
        );

    private static async Task<int> RunAsync(ToolLine line)
    {
        string action = line.OneOf("list", "add", "remove");
        try
        {
            var arguments = new AclArguments(line);
            arguments.WarnOfIgnored();
            await using var cluster = new ToolCluster(line);
            await cluster.ConnectAsync("describeAcls");
            var tool = new AclsTool(line, arguments, cluster.Admin.Acls);
            await (
                action switch
                {
                    "list" => tool.ListAsync(),
                    "add" => tool.AddAsync(),
                    _ => tool.RemoveAsync(),
                }
            );
            return ExitCode.Success;
        }
        catch (Exception e) when (JavaException.From(e) is { } failure)
        {
            JavaException shown = e is KafkaException ? failure.InFuture() : failure;
            Console.WriteLine($"Error while executing ACL command: {shown.Message}\n{shown.Text}\n");
            throw failure;
        }
    }

    private static string Describe(AclFilter resource) =>
        $"ResourcePattern(resourceType={JavaText.Constant(resource.ResourceType)}, name={resource.ResourceName}, "
        + $"patternType={JavaText.Constant(resource.Pattern)})";

    private static string Describe(AclEntry entry) =>
        $"(principal={entry.Principal}, host={entry.Host}, operation={JavaText.Constant(entry.Operation)}, "
        + $"permissionType={JavaText.Constant(entry.Permission)})";

    private static string Lines(IEnumerable<AclEntry> entries) => string.Concat(entries.Select(static entry => $"\t{Describe(entry)}\n"));

    private static void Print(IEnumerable<AclEntry> entries)
    {
        foreach (
            IGrouping<string, AclEntry> resource in entries
                .GroupBy(static entry => Describe(AclText.Exactly(entry)))
                .OrderBy(static each => each.Key, StringComparer.Ordinal)
        )
            Console.WriteLine($"Current ACLs for resource `{resource.Key}`:\n{Lines(resource)}");
    }

    private async Task ListAsync()
    {
        string[] principals = arguments.Principals("principal");
        HashSet<AclEntry> found = [];
        foreach (AclFilter resource in arguments.Resources().DefaultIfEmpty(new AclFilter()))
            found.UnionWith(await acls.DescribeAsync(resource));
        if (principals.Length == 0)
            Print(found);
        foreach (string principal in principals)
        {
            Console.WriteLine($"ACLs for principal `{principal}`");
            Print(found.Where(entry => entry.Principal == principal));
        }
    }

    private async Task AddAsync()
    {
        foreach ((AclFilter resource, AclEntry[] entries) in arguments.Entries())
        {
            IReadOnlyList<AclEntry> existing = await acls.DescribeAsync(resource);
            foreach (AclEntry entry in entries.Intersect(existing))
                Console.WriteLine($"Acl (pattern={Describe(resource)}, entry={Describe(entry)}) already exists.");
            AclEntry[] missing = [.. entries.Except(existing)];
            if (missing.Length == 0)
                continue;
            Console.WriteLine($"Adding ACLs for resource `{Describe(resource)}`: \n {Lines(missing)}");
            await acls.CreateAsync(missing);
        }
    }

    private async Task RemoveAsync()
    {
        foreach ((AclFilter resource, AclEntry[] entries) in arguments.Entries())
        {
            string what = entries.Length == 0 ? "delete all ACLs for" : $"remove ACLs: \n {Lines(entries)} from";
            if (line.Has("force") || Confirm($"Are you sure you want to {what} resource filter `{Describe(resource)}`? (y/n)"))
                await acls.DeleteAllAsync([.. entries.Select(AclText.Exactly).DefaultIfEmpty(resource)], CancellationToken.None);
        }
    }

    private static bool Confirm(string question)
    {
        Console.WriteLine(question);
        return (
            Console.ReadLine() ?? throw new ToolUsageException("Standard input has no answer: add --force to remove without asking")
        ).Trim()
            is "y"
                or "Y";
    }
}
