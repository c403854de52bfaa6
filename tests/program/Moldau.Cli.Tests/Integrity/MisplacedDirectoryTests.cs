using Moldau.Processes;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Cli.Tests.Integrity;

/// <summary>Runs what a node advises when a directory has taken the place of one of its files.</summary>
[Trait("category", "full")]
public sealed class MisplacedDirectoryTests(MoldauCli cli) : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-misplaced-").FullName;

    [Theory]
    [InlineData("00000000000000000000.log", true)]
    [InlineData("00000000000000000000.index", false)]
    public async Task The_directory_is_moved_out_and_the_file_put_back_or_rebuilt(string name, bool isPutBack)
    {
        await using var node = new NodeProcess(new MoldauProgram(MoldauCli.Executable), new NodeSetup(folder, FreePorts.NextPair()));
        await StartAndProduceAsync(node, "before");
        await node.StopAsync();
        string path = Path.Combine(node.Setup.DataFolder, "lines-0", name),
            kept = Path.Combine(folder, name);
        File.Move(path, kept);
        Directory.CreateDirectory(path);
        node.Start();
        // A start needs the segment, but the index is written only later.
        if (!isPutBack)
            await node.ServingAsync(Cancellation);
        await (isPutBack ? node.EndedAsync(Cancellation) : node.StopAsync());
        await UntilAsync(() => Task.FromResult(node.Log.Contains("Move that directory out", StringComparison.Ordinal)));

        Directory.Move(path, Path.Combine(folder, "misplaced"));
        if (isPutBack)
            File.Move(kept, path);
        await StartAndProduceAsync(node, "after");

        Finished read = await cli.RunAsync("consume", "lines", "--from", "beginning", "--exit-at-end", "-b", node.Setup.Bootstrap);
        Assert.Equal(["before", "after"], read.Succeeded().Lines);
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private async Task StartAndProduceAsync(NodeProcess node, string value)
    {
        node.Start();
        await node.ServingAsync(Cancellation);
        (await cli.RunWithInputAsync($"{value}\n", "produce", "lines", "-b", node.Setup.Bootstrap)).Succeeded();
    }
}
