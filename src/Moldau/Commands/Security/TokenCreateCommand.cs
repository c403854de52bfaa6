using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Output;

namespace Moldau.Commands.Security;

/// <summary><c>moldau token create</c>.</summary>
internal static class TokenCreateCommand
{
    private static readonly Option<string?> Owner = new("--owner")
    {
        Description = "The user that the token stands for. Default: you.",
        HelpName = "USER",
    };

    private static readonly Option<string[]> Renewers = new("--renewer")
    {
        Description = "A user that may renew the token; repeatable.",
        HelpName = "USER",
    };

    private static readonly Option<double?> Hours = new("--max-hours")
    {
        Description = "How long the token can be renewed. Default: delegation.token.max.lifetime.ms of the cluster.",
        HelpName = "HOURS",
    };

    public static Command Create() =>
        Session
            .SetAction(new Command("create", "Create a token and write its id and secret.") { Owner, Renewers, Hours }, RunAsync)
            .WithExamples(
                "moldau token create --command-config alice.properties",
                "moldau token create --renewer scheduler --command-config alice.properties"
            );

    private static async Task<int> RunAsync(Session session)
    {
        TimeSpan? lifetime = session.Parsed.GetValue(Hours) is { } hours
            ? TimeArgument.Period(Hours.Name, hours, TimeSpan.FromHours(1), "hours")
            : null;
        DateTimeOffset? asked = session.Time.GetUtcNow() + lifetime;
        DelegationToken token = await session.Admin.DelegationTokens.CreateAsync(
            session.Parsed.GetValue(Owner),
            session.Parsed.GetValue(Renewers),
            lifetime,
            session.Cancellation
        );
        TokenCommand.WarnIfSooner(token.LastsUntil, asked);
        if (session.Json)
        {
            JsonText.Write(
                new JsonObject
                {
                    ["token"] = token.Id,
                    ["secret"] = token.Secret,
                    ["owner"] = token.Owner,
                    ["expires"] = $"{token.ExpiresAt:u}",
                    ["lastsUntil"] = $"{token.LastsUntil:u}",
                }
            );
            return ExitCode.Success;
        }

        Console.Out.WriteLine($"token: {token.Id}");
        Console.Out.WriteLine($"secret: {token.Secret}");
        Console.Error.WriteLine(
            $"It stands for {token.Owner} and expires at {token.ExpiresAt:u}, or at {token.LastsUntil:u} if it is renewed."
        );
        return ExitCode.Success;
    }
}
