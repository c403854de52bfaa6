using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment;

/// <summary>Tests the published program, which <c>./test.sh --full</c> names in <c>MOLDAU_EXE</c>.</summary>
[Trait("category", "full")]
public sealed class SingleFileTests(MoldauCli cli)
{
    [Fact]
    public async Task A_copy_of_the_one_file_runs_without_dotnet_and_extracts_nothing()
    {
        Assert.SkipUnless(
            OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable("MOLDAU_EXE") is { Length: > 0 },
            "a published program for Linux is not on this machine: set MOLDAU_EXE"
        );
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
}
