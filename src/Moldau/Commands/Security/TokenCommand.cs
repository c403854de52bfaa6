using System.CommandLine;

namespace Moldau.Commands.Security;

/// <summary><c>moldau token</c>.</summary>
internal static class TokenCommand
{
    public static Command Create() =>
        Session
            .AddOptions(
                new Command("token", "Manage delegation tokens, with which applications authenticate on behalf of a user.")
                {
                    TokenListCommand.Create(),
                    TokenCreateCommand.Create(),
                    TokenRenewCommand.Create(),
                    TokenDeleteCommand.Create(),
                }
            )
            .WithExamples("moldau token create --command-config alice.properties", "moldau token list --command-config alice.properties");
}
