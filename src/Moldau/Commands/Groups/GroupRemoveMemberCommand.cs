using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Groups;
using Moldau.Protocol;

namespace Moldau.Commands.Groups;

/// <summary><c>moldau group remove-member</c>.</summary>
internal static class GroupRemoveMemberCommand
{
    private static readonly Argument<string> Name = new("GROUP") { Description = "The group." };
    private static readonly Argument<string[]> Members = new("MEMBER")
    {
        Description = "The ids of the members, or their group.instance.id. 'moldau group members' shows both.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<bool> All = new("--all") { Description = "Remove all members." };

    public static Command Create() =>
        Session
            .SetAction(
                new Command(
                    "remove-member",
                    "Remove members from a group, so that the others get their partitions at once. A member that is alive joins again."
                )
                {
                    Name,
                    Members,
                    All,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples("moldau group remove-member readers reader-1", "moldau group remove-member readers --all --dry-run");

    private static async Task<int> RunAsync(Session session)
    {
        string[] wanted = session.Parsed.GetValue(Members)!;
        if (session.Parsed.GetValue(All) == wanted.Length > 0)
            throw new UsageException("expected the ids of members, or --all");
        GroupDescription group = await DescribedGroup.FindAsync(session, session.Parsed.GetValue(Name)!);
        if (DescribedGroup.IsMissing(group))
            return GroupCommand.ReportMissing(group.Id);
        if (group.Type is "share" or "streams")
        {
            throw new UsageException(
                $"members of the {group.Type} group '{group.Id}' cannot be removed: stop their programs, or wait until their sessions end"
            );
        }

        var report = new ResultReport(session.Json, DryRun.Verb(session, "removed", "remove"));
        (string Name, MemberDescription? Member)[] found =
            wanted.Length == 0
                ? [.. group.Members.Select(static member => (member.InstanceId ?? member.Id, (MemberDescription?)member))]
                :
                [
                    .. wanted
                        .Distinct()
                        .Select(id => (id, group.Members.FirstOrDefault(member => member.Id == id || member.InstanceId == id))),
                ];
        IReadOnlyList<ItemResult> checks =
        [
            .. found.Select(each =>
                each.Member is { } member
                    ? new ItemResult(member.InstanceId ?? member.Id, ErrorCode.None, null)
                    : new ItemResult(each.Name, ErrorCode.UnknownMemberId, $"group '{group.Id}' has no such member")
            ),
        ];
        MemberDescription[] members =
        [
            .. found.Select(static each => each.Member).OfType<MemberDescription>().DistinctBy(static each => each.Id),
        ];
        report.AddAll(
            await CheckedChange.RunAsync(session, checks, () =>
                session.Admin.Groups.RemoveMembersAsync(group.Id, members, "removed with moldau group remove-member", session.Cancellation)
            )
        );
        return report.Complete();
    }
}
