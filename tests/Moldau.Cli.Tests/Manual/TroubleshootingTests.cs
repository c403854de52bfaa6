using System.CommandLine;
using System.Text.RegularExpressions;
using Moldau.Commands;

namespace Moldau.Cli.Tests.Manual;

/// <summary>Runs the examples of docs/operations/troubleshooting.md against a node of their own: the doctor reports all of a cluster.</summary>
public sealed partial class TroubleshootingTests(MoldauCli cli) : IClassFixture<MoldauCli>
{
    private static readonly string Page = ManualPage.Read("docs/operations/troubleshooting.md");

    [Fact]
    public Task The_commands_of_the_page_print_what_it_shows() => ManualPage.RunExamplesAsync(cli, Page, cli.Bootstrap);

    [Fact]
    public void The_commands_and_options_in_its_text_exist()
    {
        MatchCollection commands = Command().Matches(Page);
        Assert.NotEmpty(commands);
        foreach (Match command in commands)
        {
            // Not all errors: the text also names commands without their arguments.
            ParseResult parsed = CommandTree.Root.Parse(command.Groups["line"].Value);
            Assert.True(parsed.UnmatchedTokens.Count == 0 && UnknownOptions.Find(parsed) is null, command.Value);
        }
    }

    [GeneratedRegex("`moldau (?<line>[^`]+)`")]
    private static partial Regex Command();
}
