using Moldau.Processes;

namespace Moldau.Cli.Tests.Manual;

/// <summary>Runs the tutorial, and the pages with everyday tasks, against three nodes.</summary>
public sealed class TutorialTests(MoldauCli cli)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public Task The_commands_of_the_tutorial_and_the_everyday_tasks_print_what_the_pages_show() =>
        FollowAsync(MoldauCli.Executable, "docs/tasks/topics.md", "docs/tasks/groups.md");

    [Fact]
    [Trait("category", "long")]
    public async Task The_tutorial_runs_with_a_release_that_is_installed_outside_the_checkout()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/rpmbuild"), "rpmbuild is not installed: apt-get install zip rpm");
        const string Install = """
            set -e
            version=$("$0/deploy/version.sh")
            "$0/deploy/release.sh" "$version" "$1/files" "$2"
            cd "$1/files" && sha256sum --check --quiet SHA256SUMS
            tar -xzf "moldau-$version-$2.tar.gz" --strip-components 1 -C "$1"
            "$1/moldau" --version | grep "^$version"
            """;
        string folder = cli.PathOf(MoldauCli.NewName("release"));
        string[] arguments =
        [
            "-c",
            Install,
            RepositoryFolder.Root,
            folder,
            System.Runtime.InteropServices.RuntimeInformation.RuntimeIdentifier,
        ];
        (await ChildProcess.RunAsync("bash", arguments, timeout: TimeSpan.FromMinutes(28), token: Cancellation)).Succeeded();

        await FollowAsync(Path.Join(folder, "moldau"));
    }

    private async Task FollowAsync(string executable, params string[] furtherPages)
    {
        string[] parts = ManualPage.Read("docs/start/tutorial.md").Split(["pkill -9", "Start broker 2 again"], StringSplitOptions.None);
        Assert.Equal(3, parts.Length);

        IReadOnlyList<NodeSetup> setups = NodeSetup.OfCluster(cli.PathOf(MoldauCli.NewName("tutorial")), 3);
        var program = new MoldauProgram(executable);
        await using NodeProcess first = new(program, setups[0]),
            second = new(program, setups[1]),
            third = new(program, setups[2]);
        await Task.WhenAll(StartAsync(first), StartAsync(second), StartAsync(third));

        await RunAsync(parts[0]);
        await second.KillAsync();
        await RunAsync(parts[1]);
        await StartAsync(second);
        await RunAsync(parts[2]);
        foreach (string page in furtherPages)
            await RunAsync(ManualPage.Read(page));

        Task RunAsync(string text) => ManualPage.RunExamplesAsync(cli, text, first.Setup.Bootstrap, executable: executable);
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
