using Moldau.Processes;

namespace Moldau.Compat.Logins;

/// <summary>Moldau and Apache Kafka log in to each other as brokers and as controllers, whoever leads.</summary>
[Collection(nameof(SharedCluster))]
[Trait("category", "long")]
public sealed class BrokerTests(SharedCluster shared)
{
    [Fact]
    public Task With_SCRAM_and_Moldau_as_the_active_controller() => NodeLogins.AssertAsync(shared.Nodes, controller: 1);

    [Fact]
    public async Task With_PLAIN_and_Apache_Kafka_as_the_active_controller()
    {
        Client.RequirePeer();
        await using MixedCluster nodes = await MixedCluster.StartAsync(
            "PLAIN",
            MixedCluster.KafkaNode,
            TestContext.Current.CancellationToken
        );
        await NodeLogins.AssertAsync(nodes, MixedCluster.KafkaNode);
    }

    [Fact]
    public async Task Kafkas_tools_manage_permissions_users_and_tokens_through_both_programs()
    {
        MixedCluster nodes = shared.Nodes;
        Login admin = nodes.Alice("PLAIN") with { User = "admin", Password = "admin-secret" },
            carol = nodes.Alice("SCRAM-SHA-256") with { User = "carol", Password = "carol-secret" };
        const int Kafka = MixedCluster.KafkaNode;
        (
            await nodes.RunToolAsync(
                admin,
                Kafka,
                null,
                "configs",
                "--alter",
                "--entity-type",
                "users",
                "--entity-name",
                "carol",
                "--add-config",
                "SCRAM-SHA-256=[iterations=8192,password=carol-secret]"
            )
        ).Succeeded();
        (
            await nodes.RunToolAsync(
                admin,
                1,
                null,
                "acls",
                "--add",
                "--allow-principal",
                "User:carol",
                "--operation",
                "Describe",
                "--topic",
                "alice-",
                "--resource-pattern-type",
                "prefixed"
            )
        ).Succeeded();

        string created = (await nodes.RunToolAsync(carol, Kafka, null, "delegation-tokens", "--create", "--max-life-time-period", "-1"))
            .Succeeded()
            .Output;
        string[] row = created
            .Split('\n')
            .First(static line => line.Contains("User:carol", StringComparison.Ordinal))
            .Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        Login token = carol with { User = row[0], Password = row[1], IsToken = true };
        foreach (int node in (int[])[1, Kafka])
            Assert.Contains(
                "alice-first",
                (
                    await Client.EventuallyAsync(
                        () => nodes.RunMoldauAsync(token, node, null, "topic", "list"),
                        static listed => listed.Output.Contains("alice-first", StringComparison.Ordinal),
                        TestContext.Current.CancellationToken
                    )
                )
                    .Succeeded()
                    .Output
            );
        (
            await nodes.RunToolAsync(carol, 1, null, "delegation-tokens", "--expire", "--expiry-time-period", "-1", "--hmac", row[1])
        ).Succeeded();
        foreach (int node in (int[])[1, Kafka])
            Assert.Contains(
                "SASL_AUTHENTICATION_FAILED",
                (
                    await Client.EventuallyAsync(
                        () => nodes.RunMoldauAsync(token, node, null, "topic", "list"),
                        static refused => refused.ExitCode != 0,
                        TestContext.Current.CancellationToken
                    )
                ).Errors
            );
    }
}
