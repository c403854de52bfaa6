using System.CommandLine;

namespace Moldau.Commands.Security;

/// <summary><c>moldau security</c>.</summary>
internal static class SecurityCommand
{
    public static Command Create() =>
        new Command("security", "Set up TLS, mTLS, SASL and ACLs.") { SecurityInitCommand.Create() }.WithExamples(
            "moldau security init cluster"
        );
}
