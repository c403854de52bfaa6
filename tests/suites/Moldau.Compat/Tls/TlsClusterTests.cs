using Moldau.Processes;

namespace Moldau.Compat.Tls;

/// <summary>
/// Two nodes of Moldau and one of Apache Kafka, which encrypt the quorum and replication and demand each other's certificates.
/// </summary>
[Trait("category", "long")]
public sealed class TlsClusterTests
{
    private readonly KafkaPeer _peer = Client.RequirePeer();

    [Fact]
    public async Task A_mixed_cluster_replicates_over_TLS()
    {
        using CancellationTokenSource deadline = Client.Deadline();
        using KeytoolStores stores = await KeytoolStores.CreateAsync(deadline.Token);
        using var folder = new TemporaryFolder();
        var moldau = new MoldauProgram(MoldauProgram.BuiltExecutable());
        NodeSetup[] setups =
        [
            .. NodeSetup
                .OfCluster(folder.Path, 3)
                .Select(setup => setup with { ByPropertiesFile = true, Settings = SettingsOf(setup, stores) }),
        ];
        NodeProgram[] programs = [moldau, moldau, _peer];
        NodeProcess[] nodes = [.. setups.Zip(programs, static (setup, program) => new NodeProcess(program, setup))];
        try
        {
            foreach (NodeProcess node in nodes)
                await node.Program.PrepareAsync(node.Setup, deadline.Token);
            foreach (NodeProcess node in nodes)
                node.Start();
            string[] tool = ["topics", "--bootstrap-server", setups[0].Bootstrap, "--topic", "orders"];
            // Succeeds when all three are registered.
            Finished creation = await Client.EventuallyAsync(
                () => _peer.RunToolAsync([.. tool, "--create", "--replica-assignment", "1:2:3,2:3:1,3:1:2"], token: deadline.Token),
                static created => created.ExitCode == 0,
                deadline.Token
            );
            creation.Succeeded();
            (
                await _peer.RunToolAsync(
                    ["console-producer", "--bootstrap-server", setups[0].Bootstrap, "--topic", "orders", "--command-property", "acks=all"],
                    "a\nb\nc\n",
                    token: deadline.Token
                )
            ).Succeeded();
            // A broker that was still fenced joins the replicas in sync later.
            Finished described = await Client.EventuallyAsync(
                () => _peer.RunToolAsync([.. tool, "--describe"], token: deadline.Token),
                IsInSync,
                deadline.Token
            );
            Assert.True(IsInSync(described), described.Output + described.Errors);
        }
        finally
        {
            foreach (NodeProcess node in nodes)
                await node.DisposeAsync();
        }
    }

    private static bool IsInSync(Finished described) =>
        described.Lines.Count(static line => line.Split("Isr: ") is [_, var isr] && isr.Split('\t')[0].Split(',').Length == 3) == 3;

    private static Dictionary<string, string> SettingsOf(NodeSetup setup, KeytoolStores stores) =>
        new(stores.Keys("server", "PKCS12"))
        {
            ["listeners"] =
                $"PLAINTEXT://127.0.0.1:{setup.Port},CONTROLLER://127.0.0.1:{setup.Port + 1},INTERNAL://127.0.0.1:{setup.Port + 10_000}",
            ["advertised.listeners"] = $"PLAINTEXT://127.0.0.1:{setup.Port},INTERNAL://127.0.0.1:{setup.Port + 10_000}",
            ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL,INTERNAL:SSL",
            ["inter.broker.listener.name"] = "INTERNAL",
            ["ssl.client.auth"] = "required",
            ["offsets.topic.num.partitions"] = "3",
            ["log.cleaner.dedupe.buffer.size"] = "16777216",
        };
}
