using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.Security;

/// <summary><c>moldau user list</c>.</summary>
internal static class UserListCommand
{
    public static Command Create() => Session.SetAction(new Command("list", "List the users."), RunAsync).WithExamples("moldau user list");

    private static async Task<int> RunAsync(Session session)
    {
        var listing = new Listing(new("User", "user"), new("Mechanism", "mechanism"), new("Iterations", "iterations", true));
        foreach (ScramUser user in await session.Admin.ScramUsers.ListAsync(session.Cancellation))
            listing.Add(user.User, user.Mechanism, user.Iterations);
        listing.Write(session.Json, ifEmpty: "There are no users.");
        return ExitCode.Success;
    }
}
