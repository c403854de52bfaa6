using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Commands.Groups;

/// <summary><c>moldau group delete</c>.</summary>
internal static class GroupDeleteCommand
{
    private static readonly Argument<string[]> Names = new("GROUP")
    {
        Description = "The groups to delete. They must have no members.",
        Arity = ArgumentArity.OneOrMore,
    };

    public static Command Create() =>
        Session
            .SetAction(new Command("delete", "Delete groups and their committed offsets.") { Names, DryRun.Option }, RunAsync)
            .WithExamples("moldau group delete readers", "moldau group delete readers --dry-run");

    private static async Task<int> RunAsync(Session session)
    {
        var report = new ResultReport(session.Json, DryRun.Verb(session, "deleted", "delete"));
        string[] names = [.. session.Parsed.GetValue(Names)!.Distinct()];
        report.AddAll(
            await CheckedChange.ForEachAsync(
                session,
                names,
                name => FindAsync(session, name),
                name => session.Admin.Groups.DeleteAsync(name, session.Cancellation)
            )
        );
        return report.Complete();
    }

    private static async Task<ItemResult> FindAsync(Session session, string name)
    {
        GroupDescription group = await session.Admin.Groups.DescribeAsync(name, session.Cancellation);
        ErrorCode error =
            group.Error != ErrorCode.None ? group.Error
            : group.State is "Dead" or "" ? ErrorCode.GroupIdNotFound
            : group.Members.Count > 0 ? ErrorCode.NonEmptyGroup
            : ErrorCode.None;
        return new ItemResult(name, error, AccessErrors.NeedOf(error, ApiKey.DeleteGroups));
    }
}
