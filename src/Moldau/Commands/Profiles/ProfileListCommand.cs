using System.CommandLine;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.Profiles;

/// <summary><c>moldau profile list</c>.</summary>
internal static class ProfileListCommand
{
    public static Command Create()
    {
        var command = new Command("list", "List the saved profiles.");
        command.SetAction(static parsed => Run(parsed.GetValue(Session.JsonOption)));
        return command.WithExamples("moldau profile list");
    }

    private static int Run(bool json)
    {
        ProfileStore profiles = ProfileStore.Open();
        string? inUse = profiles.InUse;
        var listing = new Listing(
            new("Profile", "profile"),
            new("In use", "inUse"),
            new("Bootstrap", "bootstrap"),
            new("Protocol", "securityProtocol"),
            new("File", "file")
        );
        foreach (string name in profiles.Names())
        {
            Dictionary<string, string> stored = profiles.ReadStored(name);
            listing.Add(
                name,
                name == inUse,
                stored.GetValueOrDefault("bootstrap.servers"),
                stored.GetValueOrDefault("security.protocol", "PLAINTEXT"),
                profiles.PathOf(name)
            );
        }

        listing.Write(json, ifEmpty: "There are no profiles. To save one: moldau profile add NAME --bootstrap HOST:PORT");
        return ExitCode.Success;
    }
}
