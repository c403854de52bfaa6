using Moldau.Processes;

namespace Moldau.Cli.Tests.Platforms;

/// <summary>Runs the program for Linux on arm64 under qemu.</summary>
[Trait("category", "long")]
public sealed class Arm64Tests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-arm64-").FullName;

    [Fact]
    public async Task A_node_keeps_its_records_over_a_kill_and_stops_cleanly()
    {
        Assert.SkipUnless(ForeignProgramFinder.QemuArm64.IsHere, ForeignProgramFinder.QemuArm64.Absence);
        // Trimming would remove the precompiled code of the runtime, and keeps the same as for x64.
        string executable = Path.Combine(await CrossPublishing.FolderAsync("src/Moldau", "linux-arm64", isTrimmed: false), "moldau");
        var moldau = new EmulatedProgram(
            [ForeignProgramFinder.QemuArm64.Path!, "-L", ForeignProgramFinder.Arm64Root, executable],
            new Dictionary<string, string>(),
            static path => path
        );
        var setup = new NodeSetup(folder, FreePorts.NextPair());
        await using NodeProcess node = new(moldau, setup);
        await EmulatedProgram.StartAsync(node);
        // Large enough for sendfile, and for the vector instructions of the checksum.
        string[] lines = [.. Enumerable.Range(0, 5000).Select(static i => $"line {i}")];
        await moldau.AskAsync(setup, "produce lines", string.Join('\n', lines));

        await node.KillAsync();
        await EmulatedProgram.StartAsync(node);

        Assert.Equal(lines, await moldau.ConsumeAsync(setup, "lines"));
        Assert.Equal(0, await node.StopAsync());
        // The native program agrees with the checksums.
        (
            await ChildProcess.RunAsync(
                MoldauCli.Executable,
                ["log", "verify", "--deep", setup.DataFolder],
                token: TestContext.Current.CancellationToken
            )
        ).Succeeded();
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);
}
