namespace Moldau.Cli.Tests.Manual;

/// <summary>Runs the examples of docs/monitoring/troubleshooting.md against a node of their own: the doctor reports all of a cluster.</summary>
public sealed class TroubleshootingTests(MoldauCli cli) : IClassFixture<MoldauCli>
{
    private static readonly string Page = ManualPage.Read("docs/monitoring/troubleshooting.md");

    [Fact]
    public Task The_commands_of_the_page_print_what_it_shows() => ManualPage.RunExamplesAsync(cli, Page, cli.Bootstrap);
}
