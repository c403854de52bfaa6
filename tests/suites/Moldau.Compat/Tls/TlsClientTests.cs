using Moldau.Processes;

namespace Moldau.Compat.Tls;

/// <summary>Foreign clients on a listener that encrypts and demands certificates.</summary>
public sealed class TlsClientTests
{
    private readonly KafkaPeer _peer = Client.RequirePeer();

    [Theory]
    [InlineData("JKS", Traits = ["category", "long"])]
    [InlineData("PKCS12")]
    public async Task Java_clients_produce_and_consume_and_are_refused_without_certificate(string type)
    {
        using CancellationTokenSource deadline = Client.Deadline();
        using KeytoolStores stores = await KeytoolStores.CreateAsync(deadline.Token);
        using var folder = new TemporaryFolder();
        (int port, int tlsPort) = (FreePorts.NextPair(), FreePorts.NextPair());
        Dictionary<string, string> settings = stores.Keys("server", type);
        settings["listeners"] = $"PLAINTEXT://127.0.0.1:{port},SSL://127.0.0.1:{tlsPort}";
        settings["ssl.client.auth"] = "required";
        await using NodeProcess node = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauProgram.BuiltExecutable()),
            new NodeSetup(folder.Path, port) { Settings = settings },
            deadline.Token
        );
        string[] server = ["--bootstrap-server", $"localhost:{tlsPort}", "--topic", "moldau-tls", "--command-config"];
        string known = await stores.ClientFileAsync(stores.Keys("client", "PKCS12"), deadline.Token);
        string unknown = await stores.ClientFileAsync(
            stores.Keys("client", "PKCS12").Where(static pair => pair.Key.Contains("trust")).ToDictionary(),
            deadline.Token
        );

        string input = string.Concat(RealLog.Lines.Select(static line => line + "\n"));
        (await _peer.RunToolAsync(["console-producer", .. server, known], input, token: deadline.Token)).Succeeded();
        Finished read = (
            await _peer.RunToolAsync(
                [
                    "console-consumer",
                    .. server,
                    known,
                    "--from-beginning",
                    "--max-messages",
                    $"{RealLog.Lines.Length}",
                    "--timeout-ms",
                    "60000",
                ],
                token: deadline.Token
            )
        ).Succeeded();
        Assert.Equal(input, read.Output);

        Finished refused = await _peer.RunToolAsync(
            ["topics", "--list", "--bootstrap-server", $"localhost:{tlsPort}", "--command-config", unknown],
            token: deadline.Token
        );
        Assert.Contains("SslAuthenticationException", refused.Errors + refused.Output);
        await node.StopAsync();
        Assert.Contains("the client has sent no certificate", node.Log);
    }

    [Fact]
    public async Task Kcat_verifies_the_certificate_of_the_node()
    {
        string kcat = Client.Require(ForeignProgramFinder.Kcat);
        using CancellationTokenSource deadline = Client.Deadline();
        using KeytoolStores stores = await KeytoolStores.CreateAsync(deadline.Token);
        using var folder = new TemporaryFolder();
        (int port, int tlsPort) = (FreePorts.NextPair(), FreePorts.NextPair());
        Dictionary<string, string> settings = stores.Keys("server", "JKS");
        settings["listeners"] = $"PLAINTEXT://127.0.0.1:{port},SSL://127.0.0.1:{tlsPort}";
        await using NodeProcess node = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauProgram.BuiltExecutable()),
            new NodeSetup(folder.Path, port) { Settings = settings },
            deadline.Token
        );
        string[] server = ["-b", $"localhost:{tlsPort}", "-t", "moldau-kcat", "-X", "security.protocol=ssl"];
        string trust = $"ssl.ca.location={stores.File("ca.crt")}";

        (await ChildProcess.RunAsync(kcat, ["-P", .. server, "-X", trust], "hello\n", token: deadline.Token)).Succeeded();
        Assert.Equal(
            "hello\n",
            (await ChildProcess.RunAsync(kcat, ["-C", "-e", "-q", .. server, "-X", trust], token: deadline.Token)).Succeeded().Output
        );
        Assert.Contains(
            "certificate verify failed",
            (await ChildProcess.RunAsync(kcat, ["-L", .. server, "-m", "5"], token: deadline.Token)).Errors
        );
    }
}
