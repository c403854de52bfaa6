using System.Text.RegularExpressions;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Manual;

/// <summary>Reads a page of the manual, and runs its examples: the lines with a prompt, each followed by what it prints.</summary>
internal static partial class ManualPage
{
    /// <summary>Stands in an output for what differs between runs, within one line.</summary>
    private const string Ellipsis = "…";

    /// <summary>Returns the text of a page, by its path in the repository.</summary>
    public static string Read(string page) => File.ReadAllText(Path.Combine(RepositoryFolder.Root, page)).ReplaceLineEndings("\n");

    /// <summary>Runs the examples in a text. A command may fail only if the text shows all that it prints then.</summary>
    /// <param name="cli">Runs the shell.</param>
    /// <param name="text">The page, or a part of it.</param>
    /// <param name="bootstrap">The cluster.</param>
    /// <param name="options">Is added to each call of <c>moldau</c>.</param>
    /// <param name="executable">The program; by default that of this build.</param>
    public static async Task RunExamplesAsync(MoldauCli cli, string text, string bootstrap, string options = "", string? executable = null)
    {
        const string Prelude =
            """set -o pipefail; export MOLDAU_BOOTSTRAP=$1; options=$2 program=$3; cd "$4"; moldau() { "$program" "$@" $options; }; """;
        MatchCollection examples = Example().Matches(text);
        Assert.NotEmpty(examples);
        foreach (Match example in examples)
        {
            string command = example.Groups["command"].Value,
                shown = example.Groups["output"].Value;
            Finished run = await cli.ShellAsync(Prelude + command, bootstrap, options, executable ?? MoldauCli.Executable, cli.PathOf(""));

            // Pages show no tables: they have another form in a terminal than in a pipe.
            if (shown.Length == 0)
            {
                run.Succeeded();
                continue;
            }

            string printed = MachineDisk.LeaveOut(run.ExitCode == 0 ? run.Output : run.Output + run.Errors),
                pattern = string.Join(".+", shown.Split(Ellipsis).Select(Regex.Escape));
            Assert.True(Regex.IsMatch(printed, $@"\A{pattern}\z"), $"{command}\nThe page shows:\n{shown}It has printed:\n{printed}");
        }
    }

    // A line with a prompt, and the lines up to the next one or the end of the block.
    [GeneratedRegex(@"^\$ (?<command>.+)\n(?<output>(?:(?![$`]).*\n)*)", RegexOptions.Multiline)]
    private static partial Regex Example();
}
