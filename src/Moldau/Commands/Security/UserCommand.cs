using System.CommandLine;

namespace Moldau.Commands.Security;

/// <summary><c>moldau user</c>.</summary>
internal static class UserCommand
{
    public static Command Create() =>
        Session
            .AddOptions(
                new Command("user", "Manage users for SCRAM authentication (SASL).")
                {
                    UserListCommand.Create(),
                    UserAddCommand.Create(),
                    UserDeleteCommand.Create(),
                }
            )
            .WithExamples("moldau user list", "moldau user add alice", "moldau user delete alice");
}
