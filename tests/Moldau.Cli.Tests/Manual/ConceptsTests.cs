using Moldau.Processes;

namespace Moldau.Cli.Tests.Manual;

/// <summary>Runs the commands of docs/concepts/README.md against three nodes, which are configured like those of <c>moldau dev</c>.</summary>
public sealed class ConceptsTests(MoldauCli cli)
{
    /// <summary>The words with which the page tells its reader to stop node 2.</summary>
    private const string StopOfNode = "type `2` and Enter";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_commands_of_the_page_print_what_it_shows()
    {
        string[] parts = ManualPage.Read("docs/concepts/README.md").Split(StopOfNode);
        Assert.Equal(2, parts.Length);

        IReadOnlyList<NodeSetup> setups = NodeSetup.OfCluster(cli.PathOf(MoldauCli.NewName("concepts")), 3);
        var program = new MoldauProgram(MoldauCli.Executable);
        await using NodeProcess first = new(program, setups[0]),
            second = new(program, setups[1]),
            third = new(program, setups[2]);
        NodeProcess[] nodes = [first, second, third];
        await Task.WhenAll(nodes.Select(StartAsync));
        await cli.HealthyAsync(nodes);

        await ManualPage.RunExamplesAsync(cli, parts[0], first.Setup.Bootstrap);
        await second.StopAsync();
        await ManualPage.RunExamplesAsync(cli, parts[1], first.Setup.Bootstrap);
    }

    private static Task StartAsync(NodeProcess node)
    {
        var ready = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Said += line =>
        {
            if (line.StartsWith("Moldau is ready", StringComparison.Ordinal))
                ready.TrySetResult();
        };
        node.Start();
        return ready.Task.WaitAsync(TimeSpan.FromMinutes(2), Cancellation);
    }
}
