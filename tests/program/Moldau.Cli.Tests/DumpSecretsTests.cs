using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class DumpSecretsTests(MoldauCli cli)
{
    [Fact]
    public async Task A_dump_of_the_metadata_shows_users_without_their_key_material()
    {
        string folder = Directory.CreateDirectory(cli.PathOf(MoldauCli.NewName("secrets"))).FullName,
            config = Path.Combine(folder, "server.properties"),
            data = Path.Combine(folder, "data");
        await File.WriteAllTextAsync(
            config,
            $"node.id=1\nprocess.roles=broker,controller\nlisteners=PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2\ncontroller.listener.names=CONTROLLER\nlog.dirs={data}\n",
            TestContext.Current.CancellationToken
        );
        (
            await cli.RunAsync(
                "storage",
                "format",
                "--standalone",
                "--cluster-id",
                "4L6g3nShT-eMCtK--X86sw",
                "--config",
                config,
                "--add-scram",
                "SCRAM-SHA-256=[name=alice,password=secret,salt=c2FsdHNhbHQ=]"
            )
        ).Succeeded();
        Finished dump = (await cli.RunAsync("log", "dump", data)).Succeeded();
        Assert.Contains("\"name\":\"alice\"", dump.Output, StringComparison.Ordinal);
        Assert.Contains("\"storedKey\":\"(redacted)\"", dump.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("c2FsdHNhbHQ", dump.Output, StringComparison.Ordinal);
    }
}
