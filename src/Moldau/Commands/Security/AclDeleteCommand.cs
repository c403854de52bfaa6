using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Output;
using Moldau.Security;

namespace Moldau.Commands.Security;

/// <summary><c>moldau acl delete</c>.</summary>
internal static class AclDeleteCommand
{
    public static Command Create()
    {
        var command = new Command("delete", "Delete the ACLs that 'acl list' shows with the same options.") { DryRun.Option };
        foreach (Option option in AclSelection.Options)
            command.Add(option);
        return Session
            .SetAction(command, RunAsync)
            .WithExamples("moldau acl delete --user alice --resource topic:orders", "moldau acl delete --user alice --dry-run");
    }

    private static async Task<int> RunAsync(Session session)
    {
        if (!AclSelection.IsGiven(session.Parsed))
            throw new UsageException("select what to delete with --user, --resource, --applies-to or --operation");
        if (AclSelection.HasTwoResources(session.Parsed))
            throw new UsageException("--resource and --applies-to cannot be combined: give one of them");
        await AclCheck.BeforeDeletionAsync(session.Check, async () =>
            await AclSelection.ForEachAsync(session.Parsed, filter => session.Admin.Acls.DescribeAsync(filter, session.Cancellation))
        );
        IReadOnlyList<AclEntry> entries = await AclSelection.ForEachAsync(session.Parsed, filter =>
            DryRun.IsRequested(session)
                ? session.Admin.Acls.DescribeAsync(filter, session.Cancellation)
                : session.Admin.Acls.DeleteAsync(filter, session.Cancellation)
        );
        if (entries.Count == 0)
            Terminal.Warning("no ACL matches, so nothing is deleted");
        return ResultReport.Succeeded(session.Json, DryRun.Verb(session, "deleted", "delete"), entries.Select(AclText.Of));
    }
}
