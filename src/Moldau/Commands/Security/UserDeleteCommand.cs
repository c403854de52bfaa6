using System.CommandLine;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Permissions;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Security;

/// <summary><c>moldau user delete</c>.</summary>
internal static class UserDeleteCommand
{
    private static readonly Argument<string[]> Names = new("USER")
    {
        Description = "The users to delete.",
        Arity = ArgumentArity.OneOrMore,
    };

    private static readonly Option<string?> Mechanism = new("--mechanism")
    {
        Description = "Delete the credential for this SASL mechanism only.",
        HelpName = "MECHANISM",
    };

    private static readonly Option<bool> Permissions = new("--permissions")
    {
        Description = "Also delete the users' ACLs, roles and quotas. Otherwise the next users of these names get them.",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("delete", "Delete users. Their open connections stay.") { Names, Mechanism, Permissions, DryRun.Option },
                RunAsync
            )
            .WithExamples("moldau user delete alice --permissions", "moldau user delete alice --mechanism SCRAM-SHA-256");

    private static async Task<int> RunAsync(Session session)
    {
        var report = new ResultReport(session.Json, DryRun.Verb(session, "deleted", "delete"));
        ILookup<string, ScramUser> users = (await session.Admin.ScramUsers.ListAsync(session.Cancellation)).ToLookup(
            static user => user.User,
            StringComparer.Ordinal
        );
        string? only = session.Parsed.GetValue(Mechanism);
        bool deletesPermissions = session.Parsed.GetValue(Permissions);
        if (only is not null && deletesPermissions)
            throw new UsageException("--permissions cannot be used with --mechanism, which leaves the user the other credentials");
        foreach (string name in session.Parsed.GetValue(Names)!)
        {
            ScramUser[] found = [.. users[name].Where(user => only is null || user.Mechanism == only)];
            UserRemnants? left =
                deletesPermissions ? await UserRemnants.FindToDeleteAsync(session, name)
                : found.Length == users[name].Count() ? await FindStayingAsync(session, name)
                : null;
            if (!DryRun.IsRequested(session))
                foreach (ScramUser user in found)
                    await session.Admin.ScramUsers.DeleteAsync(name, user.Mechanism, session.Cancellation);
            // The user may have been deleted before, without the permissions.
            if (found.Length > 0 || !deletesPermissions || left is not { IsEmpty: false })
                report.Add(name, found.Length > 0 ? ErrorCode.None : ErrorCode.ResourceNotFound, null);
            if (left is not { IsEmpty: false })
                continue;
            if (deletesPermissions)
                await left.DeleteAsync(session, DryRun.IsRequested(session), item => report.Add(item, ErrorCode.None, null));
            else
                Terminal.Warning(
                    $"{left.Permissions.Count} permissions and {left.Quotas.Count} quotas of {name} stay, and the next user of this name gets them. To delete them: moldau user delete {name} --permissions"
                );
        }

        return report.Complete();
    }

    // Deleting only the credentials does not need the permission to see quotas.
    private static async Task<UserRemnants> FindStayingAsync(Session session, string name)
    {
        try
        {
            return await UserRemnants.FindAsync(session, name);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.ClusterAuthorizationFailed)
        {
            Terminal.Warning(
                $"any ACLs and quotas of {name} stay, and the next user of this name gets them. They are unknown: {e.Message}"
            );
            return new UserRemnants(name, [], []);
        }
    }
}
