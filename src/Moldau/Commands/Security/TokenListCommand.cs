using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.Security;

/// <summary><c>moldau token list</c>.</summary>
internal static class TokenListCommand
{
    public static Command Create() =>
        Session
            .SetAction(new Command("list", "List the tokens that you may see, without their secrets."), RunAsync)
            .WithExamples("moldau token list --command-config alice.properties");

    private static async Task<int> RunAsync(Session session)
    {
        var listing = new Listing(
            new("Token", "token"),
            new("Owner", "owner"),
            new("Renewers", "renewers"),
            new("Expires", "expires"),
            new("Lasts until", "lastsUntil")
        );
        foreach (DelegationToken token in await session.Admin.DelegationTokens.ListAsync(session.Cancellation))
            listing.Add(token.Id, token.Owner, JsonArrays.Of(token.Renewers), $"{token.ExpiresAt:u}", $"{token.LastsUntil:u}");
        listing.Write(session.Json, ifEmpty: "There are no tokens that you may see.");
        return ExitCode.Success;
    }
}
