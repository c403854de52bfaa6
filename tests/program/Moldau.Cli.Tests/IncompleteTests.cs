using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Tests that a command whose result is incomplete says so, and does not exit with 0.</summary>
public sealed class IncompleteTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-incomplete-").FullName;
    private string bootstrap = "";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    [Trait("category", "full")]
    public async Task Partitions_without_a_leader_are_named_and_nothing_waits_for_them_for_ever()
    {
        NodeSetup[] setups = [.. NodeSetup.OfCluster(folder, 3)];
        NodeProcess[] nodes = [.. setups.Select(static setup => new NodeProcess(new MoldauProgram(MoldauCli.Executable), setup))];
        bootstrap = $"{setups[0].Bootstrap},{setups[1].Bootstrap}";
        try
        {
            foreach (NodeProcess node in nodes)
            {
                await node.Program.PrepareAsync(node.Setup, Cancellation);
                node.Start();
            }

            await StatusAsync(static status => status.Contains(": healthy", StringComparison.Ordinal));
            (await RunAsync(null, "topic", "create", "t", "--assignment", "1,2,3", "-c", "min.insync.replicas=1")).Succeeded();
            for (int partition = 0; partition < 3; partition++)
                (await RunAsync($"{partition}\n", "produce", "t", "--partition", $"{partition}")).Succeeded();
            (await RunAsync(null, "group", "reset", "g", "--type", "consumer", "--topic", "t", "--to", "beginning")).Succeeded();
            await nodes[2].KillAsync();
            await StatusAsync(static status => status.Contains("without a leader", StringComparison.Ordinal));

            foreach (
                string[] options in (string[][])
                    [
                        ["--from", "beginning"],
                        ["--last", "10"],
                    ]
            )
            {
                Finished read = await RunAsync(null, ["consume", "t", "--exit-at-end", .. options]);
                Assert.Equal(1, read.ExitCode);
                Assert.Equal(["0", "1"], read.Lines.Order());
                Assert.Contains("t-2", read.Errors, StringComparison.Ordinal);
                Assert.DoesNotContain("   at ", read.Errors, StringComparison.Ordinal);
            }

            // Partitions with a leader are not concerned.
            Assert.Equal(
                ["1"],
                (await RunAsync(null, "consume", "t", "--partition", "1", "--from", "beginning", "--exit-at-end")).Succeeded().Lines
            );

            // A partition without a leader has no end that the offset could exceed.
            Finished single = await RunAsync(null, ["consume", "t", "--partition", "2", "--from", "0", "--exit-at-end", "--timeout", "3"]);
            Assert.Equal((1, ""), (single.ExitCode, single.Output));
            Assert.Contains("not read: t-2", single.Errors, StringComparison.Ordinal);

            Assert.Equal(["g\tt\t2"], (await RunAsync(null, "group", "list", "--by-topic")).Succeeded().Lines);
            (await RunAsync(null, "group", "describe", "g")).Succeeded();
            (await RunAsync(null, "topic", "top", "--interval", "0.1")).Succeeded();

            // The default delivery timeout is longer than the test lets a command run.
            Finished sent = await RunAsync("x\n", "produce", "t", "--partition", "2", "--timeout", "3");
            Assert.NotEqual(0, sent.ExitCode);
            Assert.Contains("line 1", sent.Errors, StringComparison.Ordinal);
        }
        finally
        {
            foreach (NodeProcess node in nodes)
                await node.DisposeAsync();
        }
    }

    private async Task StatusAsync(Predicate<string> isExpected)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        deadline.CancelAfter(TimeSpan.FromMinutes(1));
        var pace = new PollPace(TimeSpan.FromMilliseconds(200));
        while (!isExpected((await RunAsync(null, "cluster", "status")).Output))
            await pace.PauseAsync(deadline.Token);
    }

    private Task<Finished> RunAsync(string? input, params string[] arguments) =>
        ChildProcess.RunAsync(
            MoldauCli.Executable,
            arguments,
            input,
            new Dictionary<string, string> { ["MOLDAU_BOOTSTRAP"] = bootstrap },
            TimeSpan.FromMinutes(1),
            Cancellation
        );
}
