using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment;

/// <summary>Makes the package for Debian from the tested program, unpacks it, and starts its service as systemd would.</summary>
public sealed class DebianPackageTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-deb-").FullName;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Unpacked => Path.Combine(folder, "unpacked");

    [Fact]
    public async Task The_service_of_the_package_starts_with_its_configuration_file()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/dpkg-deb"), "not on this machine: dpkg-deb");
        string package = await PackAsync("1.2.0-rc.1");
        Assert.Equal("1.2.0~rc.1", (await RunAsync("dpkg-deb", "--field", package, "Version")).Output.Trim());
        await RunAsync("dpkg-deb", "--raw-extract", package, Unpacked);
        string configuration = Assert.Single(await File.ReadAllLinesAsync(InPackage("/DEBIAN/conffiles"), Cancellation));

        string[] unit = await File.ReadAllLinesAsync(InPackage("/usr/lib/systemd/system/moldau.service"), Cancellation),
            command = unit.Single(static line => line.StartsWith("ExecStart=", StringComparison.Ordinal))["ExecStart=".Length..].Split(' ');
        Assert.Contains(configuration, command);
        var program = new PropertiesFileProgram(
            InPackage(command[0]),
            [.. command.Skip(1).Select(argument => argument == configuration ? InPackage(argument) : argument)]
        );
        var setup = new NodeSetup(Path.Combine(folder, "node"), FreePorts.NextPair()) { ByPropertiesFile = true };
        await using NodeProcess node = await NodeProcess.StartedAsync(program, setup, Cancellation);
        Assert.Equal(0, await node.StopAsync());
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private string InPackage(string path) => Unpacked + path;

    private async Task<string> PackAsync(string version)
    {
        await RunAsync(
            "env",
            "COMPRESSION=none",
            Path.Combine(RepositoryFolder.Root, "deploy", "packages", "linux.sh"),
            "deb",
            Path.GetDirectoryName(MoldauCli.Executable)!,
            version,
            "x64",
            folder
        );
        return Assert.Single(Directory.GetFiles(folder, "*.deb"));
    }

    private static async Task<Finished> RunAsync(string file, params string[] arguments) =>
        (await ChildProcess.RunAsync(file, arguments, timeout: TimeSpan.FromMinutes(1), token: Cancellation)).Succeeded();
}
