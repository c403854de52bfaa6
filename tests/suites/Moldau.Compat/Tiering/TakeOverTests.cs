using System.Net.NetworkInformation;
using Moldau.Processes;

namespace Moldau.Compat.Tiering;

/// <summary>The recorded clusters that Apache Kafka has tiered with Aiven's plugin.</summary>
[Trait("category", "long")]
public sealed class TakeOverTests
{
    private readonly string _moldau = MoldauProgram.BuiltExecutable();

    public TakeOverTests() => Client.RequirePeer();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_cluster_with_encrypted_segments_is_refused_before_anything_is_changed()
    {
        using var folder = new TemporaryFolder();
        string archive = Fixture("encrypted.tar.gz");
        (await ChildProcess.RunAsync("tar", ["-xzf", archive, "-C", folder.Path], token: Token)).Succeeded();
        string[] Files() =>
            [
                .. new DirectoryInfo(folder.Path)
                    .EnumerateFiles("*", SearchOption.AllDirectories)
                    .Select(static file => $"{file.FullName} {file.Length} {file.LastWriteTimeUtc:O}")
                    .Order(StringComparer.Ordinal),
            ];
        string[] before = Files();

        Finished start = await ChildProcess.RunAsync(
            "env",
            ["-C", folder.Path, _moldau, "start", "--config", "1/server.properties"],
            token: Token
        );

        Assert.NotEqual(0, start.ExitCode);
        Assert.Contains("rsm.config.encryption.enabled", start.Errors);
        Assert.Equal(before, Files());
    }

    [Fact]
    public async Task A_tiered_cluster_is_served_as_Kafka_served_it()
    {
        Client.Require(ForeignProgramFinder.Javac);
        Assert.SkipWhen(
            IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(static each => each.Port is 21600 or 21601),
            "the ports 21600 and 21601, which the cluster's unchanged server.properties has, are in use"
        );

        Finished check = await ChildProcess.RunAsync(
            Fixture("check.sh"),
            [Fixture("plain-and-compressed.tar.gz"), _moldau, "start", "--config"],
            environment: new Dictionary<string, string> { ["JAVA_TOOL_OPTIONS"] = "-XX:TieredStopAtLevel=1" },
            timeout: TimeSpan.FromMinutes(5),
            token: Token
        );

        Assert.StartsWith("served as Kafka did", check.Succeeded().Output);
    }

    private static string Fixture(string name) => PeerLocator.Recorded($"tier/{name}");
}
