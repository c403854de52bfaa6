using System.CommandLine;

namespace Moldau.Commands.Profiles;

/// <summary><c>moldau profile</c>.</summary>
internal static class ProfileCommand
{
    public static Command Create()
    {
        var command = new Command("profile", "Save the addresses and credentials of clusters, and switch between them.")
        {
            ProfileAddCommand.Create(),
            ProfileListCommand.Create(),
            ProfileUseCommand.Create(),
            ProfileRemoveCommand.Create(),
        };
        command.Add(Session.JsonOption);
        return command.WithExamples(
            "moldau profile add local --bootstrap 127.0.0.1:9092",
            "moldau profile add prod --bootstrap broker1.example:9093 --user alice",
            "moldau profile use prod",
            "moldau topic list --profile local"
        );
    }
}
