using System.CommandLine;
using Moldau.Operations;

namespace Moldau.Output;

/// <summary>Asks before a command starts work that takes long or loads the cluster.</summary>
internal static class Confirmation
{
    public static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Start without asking." };

    /// <summary>Returns whether to go on after a warning. Only a person at a terminal is asked: a script goes on.</summary>
    /// <exception cref="OperationCanceledException">A signal came instead of an answer.</exception>
    public static async Task<bool> AcceptsRiskAsync(ParseResult parsed, string question, CancellationToken cancellation) =>
        Console.IsInputRedirected || !Terminal.IsInteractive || !Terminal.CanRead || await AskAsync(parsed, question, cancellation);

    /// <summary>Returns whether the user agrees. The plan must have been shown.</summary>
    /// <exception cref="UsageException">Nobody can answer, and <c>--yes</c> was not given.</exception>
    /// <exception cref="OperationCanceledException">A signal came instead of an answer.</exception>
    public static async Task<bool> AskAsync(ParseResult parsed, string question, CancellationToken cancellation)
    {
        if (parsed.GetValue(Yes))
            return true;
        if (Console.IsInputRedirected)
            throw new UsageException("nothing was changed: add --yes to start");
        Console.Error.Write($"{question} [y/N] ");
        using var input = new StreamReader(new StandardInput());
        try
        {
            return (await input.ReadLineAsync(cancellation))?.Trim().ToUpperInvariant() is "Y" or "YES";
        }
        catch (OperationCanceledException)
        {
            // The prompt of the shell begins on a new line.
            Console.Error.WriteLine();
            throw;
        }
    }
}
