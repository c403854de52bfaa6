using System.CommandLine;
using Moldau.Protocol;

namespace Moldau.Commands.Security;

/// <summary><c>moldau token delete</c>.</summary>
internal static class TokenDeleteCommand
{
    private static readonly Argument<string[]> Ids = new("TOKEN")
    {
        Description = "The ids of the tokens.",
        Arity = ArgumentArity.OneOrMore,
    };

    public static Command Create() =>
        Session
            .SetAction(new Command("delete", "Delete tokens, so that they can no longer authenticate.") { Ids, DryRun.Option }, RunAsync)
            .WithExamples("moldau token delete Yh1bJ0v9T3OMWyAnl8mJ0g --command-config alice.properties");

    private static async Task<int> RunAsync(Session session)
    {
        var report = new ResultReport(session.Json, DryRun.Verb(session, "deleted", "delete"));
        List<(string Id, string Secret)> tokens = [];
        foreach (string id in session.Parsed.GetValue(Ids)!.Distinct())
            tokens.Add((id, await TokenSecretFinder.FindAsync(session, id)));
        foreach ((string id, string secret) in tokens)
        {
            if (!DryRun.IsRequested(session))
                await session.Admin.DelegationTokens.ExpireAsync(secret, null, session.Cancellation);
            report.Add(id, ErrorCode.None, null);
        }

        return report.Complete();
    }
}
