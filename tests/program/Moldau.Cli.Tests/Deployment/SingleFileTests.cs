using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment;

/// <summary>Tests the published program, which <c>./test.sh --full</c> names in <c>MOLDAU_EXE</c>.</summary>
[Trait("category", "full")]
public sealed class SingleFileTests(MoldauCli cli)
{
    /// <summary>The runtime silently ignores precompiled code that does not suit it, and then compiles over 2,000 methods for this.</summary>
    [Fact]
    public async Task A_command_runs_on_precompiled_code()
    {
        SkipUnlessPublished();
        string list = cli.PathOf(MoldauCli.NewName("compiled"));
        var environment = new Dictionary<string, string> { ["DOTNET_JitDisasmSummary"] = "1", ["DOTNET_JitStdOutFile"] = list };
        await File.WriteAllTextAsync(list, "", TestContext.Current.CancellationToken);

        (await ChildProcess.RunAsync(ChildProcess.Describe(MoldauCli.Executable, ["--version"], environment))).Succeeded();

        Assert.InRange(File.ReadLines(list).Count(), 0, 200);
    }

    [Fact]
    public async Task A_copy_of_the_one_file_runs_without_dotnet_and_extracts_nothing()
    {
        SkipUnlessPublished();
        string folder = Directory.CreateDirectory(cli.PathOf(MoldauCli.NewName("alone"))).FullName,
            program = Path.Join(folder, "renamed"),
            data = cli.PathOf(MoldauCli.NewName("data")),
            bootstrap = $"127.0.0.1:{FreePorts.NextPair()}";
        File.Copy(MoldauCli.Executable, program);
        var environment = new Dictionary<string, string> { ["DOTNET_BUNDLE_EXTRACT_BASE_DIR"] = folder, ["DOTNET_ROOT"] = folder };
        string[] start = ["start", "--data", data, "--listen", bootstrap, "--tables", cli.PathOf(MoldauCli.NewName("lake"))];
        using Process node = Process.Start(ChildProcess.Describe(program, start, environment))!;
        try
        {
            await DevCluster.ReadUntilAsync(node, static line => line.StartsWith("Stop it", StringComparison.Ordinal));
            (await cli.RunWithInputAsync("a\n", "produce", "t", "--bootstrap", bootstrap)).Succeeded();

            Assert.Equal([program], Directory.GetFileSystemEntries(folder));
            Assert.DoesNotContain(File.ReadLines($"/proc/{node.Id}/maps"), static line => line.EndsWith(".dll", StringComparison.Ordinal));
            // One of the assemblies that are not precompiled.
            Assert.Contains("Moldau.Tables.dll", LoadedAssemblies.Of(node.Id));
        }
        finally
        {
            node.Kill();
            await node.WaitForExitAsync(CancellationToken.None);
        }
    }

    private static void SkipUnlessPublished() =>
        Assert.SkipUnless(
            OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable("MOLDAU_EXE") is { Length: > 0 },
            "a published program for Linux is not on this machine: set MOLDAU_EXE"
        );
}
