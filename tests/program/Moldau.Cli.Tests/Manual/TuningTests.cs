using System.CommandLine;
using System.Text.RegularExpressions;
using Moldau.Client;
using Moldau.Commands;
using Moldau.Commands.Connecting;
using Moldau.Operations.Formats;

namespace Moldau.Cli.Tests.Manual;

/// <summary>Runs the commands of docs/monitoring/tuning.md for a moment. Their figures are not compared.</summary>
public sealed partial class TuningTests(MoldauCli cli) : IClassFixture<MoldauCli>
{
    private static readonly string Page = ManualPage.Read("docs/monitoring/tuning.md");

    [Fact]
    public Task The_commands_of_the_page_succeed() => ManualPage.RunExamplesAsync(cli, Page, cli.Bootstrap, "--seconds 0.1 --warm-up 0");

    [Fact]
    public void The_options_and_client_properties_in_its_tables_exist()
    {
        MatchCollection cells = Options().Matches(Page);
        Assert.NotEmpty(cells);
        foreach (Match cell in cells)
        {
            // This benchmark has all options that the tables vary.
            ParseResult parsed = CommandTree.Root.Parse($"bench latency {cell.Groups["options"].Value}");
            Assert.False(MoldauCommands.HasError(parsed), cell.Value);
            Assert.Empty(
                new KafkaProperties(KeyValueParser.ParseAll("-X", parsed.GetValue(ConnectionOptions.Property) ?? [])).UnknownNames
            );
        }
    }

    [GeneratedRegex(@"\| `(?<options>-[^`]+)` \|")]
    private static partial Regex Options();
}
