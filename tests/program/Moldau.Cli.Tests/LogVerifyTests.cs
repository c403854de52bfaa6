using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class LogVerifyTests(MoldauCli cli)
{
    [Fact]
    public async Task Verifying_a_running_node_exits_with_3()
    {
        Finished run = await cli.RunAsync("log", "verify", cli.DataFolder);
        Assert.Equal(3, run.ExitCode);
        Assert.Contains("another node may be running", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_folder_exits_with_2() =>
        Assert.Equal(2, (await cli.RunAsync("log", "verify", cli.PathOf("nowhere"))).ExitCode);

    [Fact]
    public async Task A_metadata_log_that_is_an_older_copy_or_missing_is_damage()
    {
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("promised")), FreePorts.NextPair());
        string folder = Path.Combine(setup.DataFolder, "__cluster_metadata-0"),
            older = Directory.CreateDirectory(Path.Combine(setup.Folder, "older")).FullName;
        await RunNodeAsync(setup);
        Array.ForEach(Directory.GetFiles(folder), file => File.Copy(file, Path.Combine(older, Path.GetFileName(file))));
        await RunNodeAsync(setup);
        (await cli.RunAsync("log", "verify", setup.DataFolder)).Succeeded();

        Directory.Delete(folder, recursive: true);
        Finished missing = await cli.RunAsync("log", "verify", setup.DataFolder, "--json");
        Directory.Move(older, folder);
        Finished putBack = await cli.RunAsync("log", "verify", setup.DataFolder, "--json");

        Assert.All([missing, putBack], static run => Assert.Equal(1, run.ExitCode));
        Assert.All([missing, putBack], static run => Assert.Contains("missing or an older copy", run.Output, StringComparison.Ordinal));

        // As on a voter that is not the only one.
        await File.WriteAllTextAsync(Path.Combine(setup.DataFolder, "moldau.promised"), "", TestContext.Current.CancellationToken);
        File.Delete(Path.Combine(setup.DataFolder, "moldau.promises"));
        Finished unknown = await cli.RunAsync("log", "verify", setup.DataFolder, "--json");
        Assert.Equal(1, unknown.ExitCode);
        Assert.Contains("the end of the acknowledged metadata is lost", unknown.Output, StringComparison.Ordinal);

        static async Task RunNodeAsync(NodeSetup setup)
        {
            var program = new MoldauProgram(MoldauCli.Executable);
            await using NodeProcess node = await NodeProcess.StartedAsync(program, setup, TestContext.Current.CancellationToken);
            Assert.Equal(0, await node.StopAsync());
        }
    }

    [Fact]
    public async Task A_torn_log_is_reported_with_its_recovery_and_not_changed()
    {
        string topic = MoldauCli.NewName("verified");
        (await cli.RunWithInputAsync("a\nb\n", "produce", topic)).Succeeded();
        string directory = cli.PathOf(MoldauCli.NewName("stopped")),
            folder = Directory.CreateDirectory(Path.Combine(directory, topic + "-0")).FullName;
        foreach (string name in new[] { "00000000000000000000.log", "leader-epoch-checkpoint", "partition.metadata" })
            File.Copy(Path.Combine(cli.DataFolder, topic + "-0", name), Path.Combine(folder, name));
        File.Copy(Path.Combine(cli.DataFolder, "meta.properties"), Path.Combine(directory, "meta.properties"));
        Assert.Equal(0, (await cli.RunAsync("log", "verify", directory)).ExitCode);

        string log = Path.Combine(folder, "00000000000000000000.log");
        long length = new FileInfo(log).Length;
        await File.AppendAllTextAsync(log, "torn", TestContext.Current.CancellationToken);
        Finished run = await cli.RunAsync("log", "verify", directory, "--json");
        Assert.Equal(1, run.ExitCode);
        JsonElement damage = JsonElement.Parse(run.Output).GetProperty("damages")[0];
        Assert.Equal(
            (log, length, "cut", length),
            (
                damage.GetProperty("file").GetString(),
                damage.GetProperty("position").GetInt64(),
                damage.GetProperty("outcome").GetString(),
                damage.GetProperty("lengthAfterStart").GetInt64()
            )
        );
        Assert.Contains($"cut at byte {length}", (await cli.RunAsync("log", "verify", directory)).Output, StringComparison.Ordinal);
        Assert.Equal(length + 4, new FileInfo(log).Length);
    }
}
