using System.CommandLine;
using Moldau.Operations;
using Moldau.Protocol;

namespace Moldau.Output;

/// <summary>Gets consent before a command starts work that loses data, takes long or loads the cluster.</summary>
internal static class Confirmation
{
    public static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Start without asking." };

    /// <summary>The option for a <see cref="ConsentCode"/>.</summary>
    public static readonly Option<string?> Consent = new(ConsentCode.Option)
    {
        Description = "Accept what the plan loses or risks, but only if the plan and the cluster are those that have shown this code.",
        HelpName = "CODE",
    };

    /// <summary>Throws if the command line consents both to one plan and to any.</summary>
    /// <exception cref="UsageException">It does.</exception>
    public static void ThrowIfAmbiguous(ParseResult parsed)
    {
        if (parsed.GetValue(Consent) is not null && parsed.GetValue(Yes))
            throw new UsageException("--consent is for one plan, and --yes for any: give one of them");
    }

    /// <summary>Returns whether the options consent to the plan with a code. If they do not, a person can be asked.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="code">The code of the plan.</param>
    /// <param name="demand">The words before <c>--consent CODE</c> in the message for a script.</param>
    /// <exception cref="UsageException">The options have another code, or they have none and nobody can answer.</exception>
    public static bool HasConsent(ParseResult parsed, string code, string demand = "add")
    {
        if (parsed.GetValue(Consent) is { } given)
            return ConsentCode.Matches(given, code)
                ? true
                : throw new UsageException($"nothing was changed: {ConsentCode.ExplainMismatch(given, code)}");
        return parsed.GetValue(Yes)
            || (
                Console.IsInputRedirected
                    ? throw new UsageException($"nothing was changed: {demand} {Consent.Name} {code}, or --yes")
                    : false
            );
    }

    /// <summary>Returns whether to go on after a warning. It asks if standard input is a terminal: a script goes on.</summary>
    /// <exception cref="OperationCanceledException">A signal came instead of an answer.</exception>
    public static async Task<bool> AcceptsRiskAsync(ParseResult parsed, string question, CancellationToken cancellation) =>
        Console.IsInputRedirected || !Terminal.CanRead || await AskAsync(parsed, question, cancellation);

    /// <summary>Returns whether the user agrees. The plan must have been shown.</summary>
    /// <exception cref="UsageException">Nobody can answer, and <c>--yes</c> was not given.</exception>
    /// <exception cref="OperationCanceledException">A signal came instead of an answer.</exception>
    public static async Task<bool> AskAsync(ParseResult parsed, string question, CancellationToken cancellation)
    {
        if (parsed.GetValue(Yes))
            return true;
        if (Console.IsInputRedirected)
            throw new UsageException("nothing was changed: add --yes to start");
        return await AskAsync(question, cancellation);
    }

    /// <summary>Asks the person at the terminal, and returns whether the answer is yes.</summary>
    /// <exception cref="OperationCanceledException">A signal came instead of an answer.</exception>
    public static async Task<bool> AskAsync(string question, CancellationToken cancellation)
    {
        Terminal.Prompt($"{question} [y/N] ");
        using var input = new StreamReader(new StandardInput());
        try
        {
            return (await input.ReadLineAsync(cancellation))?.Trim().ToUpperInvariant() is "Y" or "YES";
        }
        catch (OperationCanceledException)
        {
            // The prompt of the shell begins on a new line.
            Terminal.Prompt(Environment.NewLine);
            throw;
        }
    }
}
