using System.CommandLine;
using Moldau.Commands;

namespace Moldau.Cli.Tests;

public sealed class UnknownOptionTests
{
    public static TheoryData<string> CommandLines => [.. LinesOf(CommandTree.Root, "")];

    [Theory]
    [MemberData(nameof(CommandLines))]
    public void Every_command_rejects_an_unknown_option(string line)
    {
        Assert.False(MoldauCommands.HasError(CommandTree.Root.Parse(line)), line);
        Assert.True(MoldauCommands.HasError(CommandTree.Root.Parse($"{line} --no-such-option")), line);
        Assert.True(MoldauCommands.HasError(CommandTree.Root.Parse($"{line} --no-such-option=1")), line);
    }

    // A valid command line for each command with an action: a value for each argument, and the required options.
    private static IEnumerable<string> LinesOf(Command command, string path)
    {
        foreach (Command each in command.Subcommands)
        {
            string line = $"{path}{each.Name} ";
            if (each.Action is null)
                foreach (string found in LinesOf(each, line))
                    yield return found;
            else
                yield return (
                    line
                    + string.Join(
                        ' ',
                        each.Arguments.Select(ValueOf)
                            .Concat(each.Options.Where(static option => option.Required).Select(static option => $"{option.Name} 1"))
                    )
                ).Trim();
        }
    }

    private static string ValueOf(Argument argument) =>
        argument.GetCompletions(System.CommandLine.Completions.CompletionContext.Empty).FirstOrDefault()?.Label ?? "1";
}
