using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Checks;
using Moldau.Operations.Permissions;
using Moldau.Output;
using Moldau.Security.Sasl;

namespace Moldau.Commands.Security;

/// <summary><c>moldau user add</c>.</summary>
internal static class UserAddCommand
{
    private static readonly Argument<string> Name = new("USER") { Description = "The name of the user." };

    private static readonly Option<string?> Mechanism = new Option<string?>("--mechanism")
    {
        Description =
            "A SASL mechanism that the user shall have. Default for a new user: SCRAM-SHA-512. A password always replaces that of each mechanism.",
        HelpName = "MECHANISM",
    }.AcceptOnlyFromAmong(SaslMechanisms.ScramSha512, SaslMechanisms.ScramSha256);

    private static readonly Option<int?> Iterations = new("--iterations")
    {
        Description = $"How often the password is hashed, from 4096 to 16384. Default: as before, or {UserPassword.DefaultIterations}.",
        HelpName = "NUMBER",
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
        IReadOnlyList<ScramUser> known = await session.Admin.ScramUsers.ListAsync(session.Cancellation);
        bool exists = known.Any(user => user.User == name);
        await UserCheck.BeforePasswordAsync(session.Check, known, name);
        ScramUser[] credentials = UserPassword.Plan(known, name, session.Parsed.GetValue(Mechanism), session.Parsed.GetValue(Iterations));
        await UserPassword.SetAsync(session, credentials, password);
        return ResultReport.Succeeded(session.Json, exists ? "changed the password of" : "added", name);
    }
}
