using System.CommandLine;

namespace Moldau.Commands.Security;

/// <summary><c>moldau acl</c>.</summary>
internal static class AclCommand
{
    public static Command Create() =>
        Session
            .AddOptions(
                new Command("acl", "Manage authorization (ACLs). The cluster needs an authorizer.")
                {
                    AclAddCommand.Create(),
                    AclListCommand.Create(),
                    AclDeleteCommand.Create(),
                }
            )
            .WithExamples(
                "moldau acl add alice read topic:orders",
                "moldau acl list --applies-to topic:orders",
                "moldau acl delete --user alice"
            );
}
