using System.CommandLine;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.Formats;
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
        string? only = session.Parsed.GetValue(Mechanism)?.Trim();
        bool deletesPermissions = session.Parsed.GetValue(Permissions);
        if (only is not null && deletesPermissions)
            throw new UsageException("--permissions cannot be used with --mechanism, which leaves the user the other credentials");
        ILookup<string, ScramUser> users = (await session.Admin.ScramUsers.ListAsync(session.Cancellation)).ToLookup(
            static user => user.User,
            StringComparer.Ordinal
        );
        List<Deletion> deletions = [];
        foreach (string name in session.Parsed.GetValue(Names)!.Distinct())
        {
            ScramUser[] found = [.. users[name].Where(user => only?.Equals(user.Mechanism, StringComparison.OrdinalIgnoreCase) != false)];
            UserRemnants? left =
                deletesPermissions ? await UserRemnants.FindToDeleteAsync(session, name)
                : found.Length == users[name].Count() ? await FindStayingAsync(session, name)
                : null;
            deletions.Add(new Deletion(name, found, left is { IsEmpty: false } ? left : null, deletesPermissions));
        }

        var report = new ResultReport(session.Json, DryRun.Verb(session, "deleted", "delete"));
        if (CheckedChange.Refusal([.. deletions.Select(static each => each.Check())]) is { } refusal)
        {
            report.AddAll(refusal);
            deletions.FindAll(static each => each.Credentials.Length == 0).ForEach(WarnOfStaying);
            return report.Complete();
        }

        await UserCheck.BeforeDeletionAsync(
            session.Check,
            users.SelectMany(static each => each),
            [.. deletions.SelectMany(static each => each.Credentials)]
        );
        foreach (Deletion deletion in deletions)
            await DeleteAsync(session, deletion, report);
        return report.Complete();
    }

    private static async Task DeleteAsync(Session session, Deletion deletion, ResultReport report)
    {
        foreach (ScramUser user in DryRun.IsRequested(session) ? [] : deletion.Credentials)
            await session.Admin.ScramUsers.DeleteAsync(user.User, user.Mechanism, session.Cancellation);
        if (deletion.Credentials.Length > 0)
            report.Add(deletion.Name, ErrorCode.None, null);
        if (deletion is { DeletesRemnants: true, Remnants: { } left })
            await left.DeleteAsync(session, DryRun.IsRequested(session), item => report.Add(item, ErrorCode.None, null));
        WarnOfStaying(deletion);
    }

    private static void WarnOfStaying(Deletion deletion)
    {
        if (deletion is { DeletesRemnants: false, Remnants: { } left, Name: var name })
            Terminal.Warning(
                $"{Numbers.Count(left.Permissions.Count, "permission")} and {Numbers.Count(left.Quotas.Count, "quota")} of {name} stay, and the next user of this name gets them. To delete them: moldau user delete {name} --permissions"
            );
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

    private sealed record Deletion(string Name, ScramUser[] Credentials, UserRemnants? Remnants, bool DeletesRemnants)
    {
        // The user may have been deleted before, without the permissions.
        public ItemResult Check() =>
            new(
                Name,
                Credentials.Length > 0 || (DeletesRemnants && Remnants is not null) ? ErrorCode.None : ErrorCode.ResourceNotFound,
                null
            );
    }
}
