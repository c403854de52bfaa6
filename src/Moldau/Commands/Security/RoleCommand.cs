using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Checks;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Commands.Security;

/// <summary><c>moldau role</c>: the members of roles. What a role may do is changed with <c>moldau acl</c>.</summary>
internal static class RoleCommand
{
    private static readonly Argument<string> Role = new("ROLE") { Description = "The name of the role." };
    private static readonly Argument<string[]> Users = new("USER")
    {
        Description = "The users; team-* for all whose names begin with team-.",
        Arity = ArgumentArity.OneOrMore,
    };

    public static Command Create() =>
        Session
            .AddOptions(
                new Command("role", "Manage the members of roles (RBAC). 'moldau acl add Role:NAME …' gives a role ACLs.")
                {
                    Session
                        .SetAction(
                            new Command("assign", "Make users members of a role.") { Role, Users, AclAddCommand.Literal },
                            AssignAsync
                        )
                        .WithExamples("moldau role assign billing alice team-*"),
                    Session
                        .SetAction(new Command("remove", "Remove members from a role.") { Role, Users, DryRun.Option }, RemoveAsync)
                        .WithExamples("moldau role remove billing alice"),
                    RoleListCommand.Create(),
                }
            )
            .WithExamples("moldau acl add Role:billing read topic:bills", "moldau role assign billing alice", "moldau role list");

    private static async Task<int> AssignAsync(Session session)
    {
        AclEntry[] members = MembersOf(session);
        await AclAddCommand.AddAsync(session, members);
        return ResultReport.Succeeded(session.Json, "assigned", members.Select(RoleListCommand.MemberOf));
    }

    private static async Task<int> RemoveAsync(Session session)
    {
        var report = new ResultReport(session.Json, DryRun.Verb(session, "removed", "remove"));
        await LiveClients.WarnOfAccessAsync(session.Check, MembersOf(session));
        report.AddAll(
            await CheckedChange.ForEachAsync(
                session,
                [.. MembersOf(session).Distinct()],
                (AclEntry member) => AskAsync(session, member, session.Admin.Acls.DescribeAsync),
                member => AskAsync(session, member, session.Admin.Acls.DeleteAsync)
            )
        );
        return report.Complete();
    }

    private static async Task<ItemResult> AskAsync(
        Session session,
        AclEntry member,
        Func<AclFilter, CancellationToken, Task<IReadOnlyList<AclEntry>>> request
    )
    {
        var filter = new AclFilter
        {
            ResourceType = member.ResourceType,
            ResourceName = member.ResourceName,
            Pattern = member.Pattern,
            Principal = member.Principal,
            Operation = member.Operation,
        };
        string name = RoleListCommand.MemberOf(member);
        return (await request(filter, session.Cancellation)).Count > 0
            ? new ItemResult(name, ErrorCode.None, null)
            : new ItemResult(name, ErrorCode.ResourceNotFound, $"no member of {session.Parsed.GetValue(Role)} by this name");
    }

    private static AclEntry[] MembersOf(Session session) =>
        [.. session.Parsed.GetValue(Users)!.Select(user => RoleEntries.Membership(session.Parsed.GetValue(Role)!, user))];
}
