using Moldau.Compat.Security;
using Moldau.Processes;

namespace Moldau.Compat.Logins;

/// <summary>GSSAPI in a cluster of both programs: nodes and clients log in with their keytabs, over TLS.</summary>
[Collection(nameof(KerberosRealm))]
[Trait("category", "long")]
public sealed class KerberosTests(KerberosRealm realm)
{
    [Fact]
    public async Task Clients_and_nodes_log_in_with_Moldau_as_the_active_controller()
    {
        await using MixedCluster nodes = await StartAsync(controller: 1);
        await NodeLogins.AssertAsync(nodes, controller: 1);

        Login alice = nodes.Alice("GSSAPI"),
            bob = nodes.Refused("ticket without permission");
        string topic = await nodes.CreateTopicAsync("kerberos");
        (await nodes.RunToolAsync(alice, 1, "java\n", "console-producer", "--topic", topic)).Succeeded();
        (await nodes.RunKcatAsync(alice, 1, "kcat\n", "-P", "-t", topic)).Succeeded();
        (await nodes.RunMoldauAsync(alice, MixedCluster.KafkaNode, "moldau\n", "produce", topic)).Succeeded();
        foreach (int node in (int[])[1, MixedCluster.KafkaNode])
        {
            Finished[] read =
            [
                await nodes.RunToolAsync(
                    alice,
                    node,
                    null,
                    "console-consumer",
                    "--topic",
                    topic,
                    "--group",
                    $"{topic}-{node}",
                    "--from-beginning",
                    "--max-messages",
                    "3",
                    "--timeout-ms",
                    "60000"
                ),
                await nodes.RunKcatAsync(alice, node, null, "-C", "-t", topic, "-e", "-q", "-o", "beginning"),
                await nodes.RunMoldauAsync(alice, node, null, "consume", topic, "--from-beginning", "--max", "3"),
            ];
            Assert.All(read, static client =>
                Assert.Equal(["java", "kcat", "moldau"], client.Succeeded().Lines.Order(StringComparer.Ordinal))
            );
            Assert.Contains("TOPIC_AUTHORIZATION_FAILED", (await nodes.RunMoldauAsync(bob, node, "x\n", "produce", topic)).Errors);
        }
    }

    [Fact]
    public async Task Nodes_log_in_with_Apache_Kafka_as_the_active_controller()
    {
        await using MixedCluster nodes = await StartAsync(MixedCluster.KafkaNode);
        await NodeLogins.AssertAsync(nodes, MixedCluster.KafkaNode);
    }

    private Task<MixedCluster> StartAsync(int controller)
    {
        if (!KerberosRealm.IsHere)
            Assert.Skip(KerberosRealm.Absence);
        Client.RequirePeer();
        return MixedCluster.StartAsync("GSSAPI", controller, TestContext.Current.CancellationToken, realm);
    }
}
