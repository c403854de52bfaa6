using Moldau.Processes;

namespace Moldau.Compat.Logins;

/// <summary>Checks that the nodes of a cluster have logged in to each other.</summary>
internal static class NodeLogins
{
    /// <summary>
    /// Asserts that brokers forward requests to the active controller with the name of the client, and replicate from each other.
    /// </summary>
    public static async Task AssertAsync(MixedCluster nodes, int controller)
    {
        Assert.Contains($"Quorum: leader {controller},", (await nodes.AdministerAsync("cluster", "status")).Output);
        Login alice = nodes.Alice("PLAIN"),
            bob = nodes.Refused("no permission");
        foreach (int node in (int[])[1, MixedCluster.KafkaNode])
        {
            // The broker forwards the request, with the name of its client, to the controller.
            string created = NodeFixture.Name("alice-forwarded");
            (
                await nodes.RunMoldauAsync(alice, node, null, "topic", "create", created, "--partitions", "1", "--replication-factor", "3")
            ).Succeeded();
            Assert.Contains(
                "TOPIC_AUTHORIZATION_FAILED",
                (await nodes.RunMoldauAsync(bob, node, null, "topic", "create", created + "-bob")).Errors
            );
        }

        string topic = await nodes.CreateTopicAsync("replicated");
        (await nodes.RunMoldauAsync(alice, 1, "a\nb\nc\n", "produce", topic, "--acks", "all")).Succeeded();
        Assert.Equal(
            ["a", "b", "c"],
            (await nodes.RunMoldauAsync(alice, 1, null, "consume", topic, "--group", topic, "--from-beginning", "--max", "3"))
                .Succeeded()
                .Lines.Order(StringComparer.Ordinal)
        );
        // Each node leads one partition, and is in sync with the other two.
        Finished status = await Client.EventuallyAsync(
            () => nodes.AdministerAsync("cluster", "status"),
            static status => status.Output.Contains(", 0 not healthy", StringComparison.Ordinal),
            TestContext.Current.CancellationToken
        );
        Assert.Contains(", 0 not healthy", status.Output);
    }
}
