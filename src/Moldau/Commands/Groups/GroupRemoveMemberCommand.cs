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
        List<MemberDescription> found = wanted.Length == 0 ? [.. group.Members] : [];
        foreach (string id in wanted.Distinct(StringComparer.Ordinal))
        {
            if (group.Members.FirstOrDefault(member => member.Id == id || member.InstanceId == id) is { } member)
                found.Add(member);
            else
                report.Add(id, ErrorCode.UnknownMemberId, $"group '{group.Id}' has no such member");
        }

        IReadOnlyList<ItemResult> results = DryRun.IsRequested(session)
            ? [.. found.Select(static member => new ItemResult(member.InstanceId ?? member.Id, ErrorCode.None, null))]
            : await session.Admin.Groups.RemoveMembersAsync(
                group.Id,
                found,
                "removed with moldau group remove-member",
                session.Cancellation
            );
        foreach (ItemResult result in results)
            report.Add(result.Name, result.Error, result.Message);
        return report.Complete();
    }
}
