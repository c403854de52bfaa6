using System.CommandLine;
using Moldau.Operations.Checks;
using Moldau.Output;

namespace Moldau.Commands.Security;

/// <summary><c>moldau user add</c>.</summary>
internal static class UserAddCommand
{
    private const string DefaultMechanism = "SCRAM-SHA-512",
        OtherMechanism = "SCRAM-SHA-256";

    private static readonly Argument<string> Name = new("USER") { Description = "The name of the user." };

    /// <summary>The mechanism of the credential.</summary>
    public static readonly Option<string> Mechanism = new Option<string>("--mechanism")
    {
        Description = "The SASL mechanism.",
        HelpName = "MECHANISM",
        DefaultValueFactory = static _ => DefaultMechanism,
    }.AcceptOnlyFromAmong(DefaultMechanism, OtherMechanism);

    private static readonly Option<int> Iterations = new("--iterations")
    {
        Description = "How often the password is hashed, from 4096 to 16384.",
        HelpName = "NUMBER",
        DefaultValueFactory = static _ => 4096,
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command(
                    "add",
                    "Add a user, or change the password of one. The password is read from the terminal, or from the first line of standard input."
                )
                {
                    Name,
                    Mechanism,
                    Iterations,
                },
                RunAsync
            )
            .WithExamples("moldau user add alice", "moldau user add alice < password.txt");

    private static async Task<int> RunAsync(Session session)
    {
        string name = session.Parsed.GetValue(Name)!;
        string password = await SecretInput.ReadPasswordAsync(name, session.Cancellation);
        string mechanism = session.Parsed.GetValue(Mechanism)!;
        bool exists = (await session.Admin.ScramUsers.ListAsync(session.Cancellation)).Any(user =>
            user.User == name && user.Mechanism == mechanism
        );
        if (exists)
            await LiveClients.WarnOfPasswordAsync(session.Check, name);
        await session.Admin.ScramUsers.SetAsync(name, password, mechanism, session.Parsed.GetValue(Iterations), session.Cancellation);
        return ResultReport.Succeeded(session.Json, exists ? "changed the password of" : "added", name);
    }
}
