using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Checks;
using Moldau.Operations.Permissions;
using Moldau.Output;
using Moldau.Security;

namespace Moldau.Commands.Security;

/// <summary><c>moldau acl add</c>.</summary>
internal static class AclAddCommand
{
    private static readonly Argument<string> User = new("USER") { Description = "The user; '*' for everybody." };
    private static readonly Argument<string> Operations = new("OPERATIONS")
    {
        Description = "What to allow, separated by commas: read, write, create, describe, all and so on.",
    };
    private static readonly Argument<string[]> Resources = new("RESOURCE")
    {
        Description = "topic:orders, topic:team-* for a prefix, topic:* for all, group:…, transactional-id:… or cluster.",
        Arity = ArgumentArity.OneOrMore,
    };
    private static readonly Option<string> Host = new("--host")
    {
        Description = "The address, or range of addresses, that the user connects from.",
        HelpName = "ADDRESS",
        DefaultValueFactory = static _ => "*",
    };
    private static readonly Option<bool> Deny = new("--deny")
    {
        Description = "Deny instead of allow. A deny ACL overrides every allow ACL.",
    };

    public static readonly Option<bool> Literal = new("--literal")
    {
        Description = "Take names as they are, also if they look like a list or a pattern. A final * still makes a prefix.",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("add", "Add ACLs that allow or deny operations.") { User, Operations, Resources, Host, Deny, Literal },
                RunAsync
            )
            .WithExamples(
                "moldau acl add alice read topic:orders group:billing",
                "moldau acl add alice write,create topic:team-*",
                "moldau acl add '*' describe cluster --host 10.0.0.0/8"
            );

    /// <summary>Validates entries, and adds them.</summary>
    public static async Task AddAsync(Session session, IReadOnlyList<AclEntry> entries)
    {
        await AclCheck.BeforeAdditionAsync(session.Check, entries, session.Parsed.GetValue(Literal));
        await session.Admin.Acls.CreateAsync(entries, session.Cancellation);
    }

    private static async Task<int> RunAsync(Session session)
    {
        ParseResult parsed = session.Parsed;
        List<AclEntry> entries = [];
        foreach (string resource in parsed.GetValue(Resources)!)
        {
            (ResourceType type, string name, PatternType pattern) = AclArguments.Resource(resource);
            entries.AddRange(
                AclArguments
                    .OperationsOf(parsed.GetValue(Operations)!)
                    .Select(operation => new AclEntry(type, name, AclText.Principal(parsed.GetValue(User)!), operation)
                    {
                        Pattern = pattern,
                        Host = parsed.GetValue(Host)!,
                        Permission = parsed.GetValue(Deny) ? AclPermission.Deny : AclPermission.Allow,
                    })
            );
        }

        await AddAsync(session, entries);
        return ResultReport.Succeeded(session.Json, "added", entries.Select(AclText.Of));
    }
}
