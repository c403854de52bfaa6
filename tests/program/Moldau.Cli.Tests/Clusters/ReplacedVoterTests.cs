using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>Tests <c>moldau cluster voters add</c> for a node whose disk was replaced.</summary>
public sealed class ReplacedVoterTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-voters-").FullName;
    private readonly (int Clients, int Quorum)[] ports = [Ports(), Ports()];
    private readonly Process?[] nodes = new Process?[2];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Adds_the_new_directory_right_after_the_start_of_the_replaced_node()
    {
        string cluster = (await RunAsync("storage", "random-uuid")).Succeeded().Lines[0];
        await FormatAsync(1, cluster, "--standalone");
        await FormatAsync(2, cluster, "--no-initial-controllers");
        Start(1);
        Start(2);
        await AddAsync();
        (await RunAsync("cluster", "voters", "remove", "2")).Succeeded();
        await KillAsync(2);
        Directory.Delete(Path.Combine(folder, "2"), recursive: true);
        await FormatAsync(2, cluster, "--no-initial-controllers");
        Start(2);
        await AddAsync();
        string properties = await File.ReadAllTextAsync(Path.Combine(folder, "2", "meta.properties"), Cancellation);
        string[] voter = (await RunAsync("cluster", "voters")).Succeeded().Lines.Single(static line => line.StartsWith('2')).Split('\t');
        Assert.Contains($"directory.id={voter[2]}\n", properties, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        foreach (Process? node in nodes)
        {
            if (node is { HasExited: false })
                node.Kill();
            node?.WaitForExit();
            node?.Dispose();
        }

        Directory.Delete(folder, recursive: true);
    }

    private static (int, int) Ports()
    {
        int first = FreePorts.NextPair();
        return (first, first + 1);
    }

    private string ConfigOf(int node) => Path.Combine(folder, $"{node}.properties");

    private async Task FormatAsync(int node, string cluster, string quorum)
    {
        (int clients, int controller) = ports[node - 1];
        await File.WriteAllTextAsync(
            ConfigOf(node),
            $"""
            process.roles=broker,controller
            node.id={node}
            listeners=PLAINTEXT://127.0.0.1:{clients},CONTROLLER://127.0.0.1:{controller}
            controller.listener.names=CONTROLLER
            controller.quorum.bootstrap.servers=127.0.0.1:{ports[0].Quorum}
            log.dirs={Path.Combine(folder, $"{node}")}
            """,
            Cancellation
        );
        (await RunAsync("storage", "format", "--cluster-id", cluster, quorum, "--config", ConfigOf(node))).Succeeded();
    }

    private void Start(int node) =>
        nodes[node - 1] = Process.Start(ChildProcess.Describe(MoldauCli.Executable, ["start", "--quiet", "--config", ConfigOf(node)]));

    private async Task KillAsync(int node)
    {
        nodes[node - 1]!.Kill();
        await nodes[node - 1]!.WaitForExitAsync(Cancellation);
    }

    // The first node may still be starting.
    private async Task AddAsync()
    {
        Finished added;
        do added = await RunAsync("cluster", "voters", "add", "2", "--address", $"127.0.0.1:{ports[1].Quorum}");
        while (added.ExitCode == 4);
        added.Succeeded();
    }

    private Task<Finished> RunAsync(params string[] arguments) =>
        ChildProcess.RunAsync(
            MoldauCli.Executable,
            arguments,
            null,
            new Dictionary<string, string> { ["MOLDAU_BOOTSTRAP"] = $"127.0.0.1:{ports[0].Clients}" },
            TimeSpan.FromMinutes(1),
            Cancellation
        );
}
