using System.Net;
using System.Text.Json;
using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Processes;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Cli.Tests;

public sealed class AdminTests(MoldauCli cli)
{
    [Fact]
    public async Task A_rejected_request_exits_with_1_and_the_error_name()
    {
        string topic = MoldauCli.NewName("twice");
        (await cli.RunAsync("topic", "create", topic)).Succeeded();
        Finished again = await cli.RunAsync("topic", "create", topic);
        Assert.Equal(1, again.ExitCode);
        Assert.Contains("TOPIC_ALREADY_EXISTS", again.Errors, StringComparison.Ordinal);
        (await cli.RunAsync("topic", "create", topic, "--if-not-exists")).Succeeded();
        Finished config = await cli.RunAsync("config", "set", "topic", "--name", topic, "retention.ms=soon");
        Assert.Equal(1, config.ExitCode);
        Assert.Contains("INVALID_CONFIG", config.Errors, StringComparison.Ordinal);
        Assert.Equal(1, (await cli.RunAsync("topic", "delete", MoldauCli.NewName("none"))).ExitCode);
        Assert.Equal(1, (await cli.RunAsync("group", "describe", MoldauCli.NewName("none"))).ExitCode);
    }

    [Fact]
    public async Task A_topic_is_created_described_altered_and_deleted()
    {
        string topic = MoldauCli.NewName("life");
        (await cli.RunAsync("topic", "create", topic, "--partitions", "2", "--config", "retention.ms=1000000")).Succeeded();
        JsonElement described = (await cli.JsonAsync("topic", "describe", topic))[0];
        Assert.Equal(2, described.GetProperty("partitions").GetArrayLength());
        Assert.Equal("1000000", described.GetProperty("configs").GetProperty("retention.ms").GetString());
        Assert.Equal(
            [$"would change {topic}"],
            (await cli.RunAsync("topic", "alter", topic, "--partitions", "9", "--delete-config", "retention.ms", "--dry-run"))
                .Succeeded()
                .Lines
        );
        (
            await cli.RunAsync(
                "topic",
                "alter",
                topic,
                "--partitions",
                "4",
                "--delete-config",
                "retention.ms",
                "--config",
                "max.message.bytes=2000"
            )
        ).Succeeded();
        described = (await cli.JsonAsync("topic", "describe", topic))[0];
        Assert.Equal(4, described.GetProperty("partitions").GetArrayLength());
        Assert.Equal(["max.message.bytes"], described.GetProperty("configs").EnumerateObject().Select(static each => each.Name));
        Assert.Contains(
            topic,
            (await cli.JsonAsync("topic", "list")).EnumerateArray().Select(static each => each.GetProperty("name").GetString())
        );
        (await cli.RunAsync("topic", "delete", topic)).Succeeded();
        Assert.DoesNotContain(
            topic,
            (await cli.JsonAsync("topic", "list")).EnumerateArray().Select(static each => each.GetProperty("name").GetString())
        );
    }

    [Fact]
    public async Task A_topic_is_trimmed_to_an_offset_or_its_end_but_not_beyond()
    {
        string topic = MoldauCli.NewName("trim");
        (await cli.RunWithInputAsync("0\n1\n2\n3\n4\n", "produce", topic)).Succeeded();
        Finished beyond = await cli.RunAsync("topic", "trim", topic, "--before", "9");
        Assert.Equal(1, beyond.ExitCode);
        Assert.Contains("beyond the high watermark", beyond.Errors, StringComparison.Ordinal);
        Assert.Equal(3, (await cli.JsonAsync("topic", "trim", topic, "--before", "3"))[0].GetProperty("begins").GetInt64());
        Assert.Equal(["3", "4"], (await cli.RunAsync("consume", topic, "--from", "beginning", "--exit-at-end")).Succeeded().Lines);
        Assert.Equal(5, (await cli.JsonAsync("topic", "trim", $"{topic}:0", "--before", "end"))[0].GetProperty("begins").GetInt64());
    }

    [Fact]
    public async Task A_group_is_listed_described_reset_and_deleted()
    {
        string topic = MoldauCli.NewName("topic"),
            group = MoldauCli.NewName("group");
        (await cli.RunWithInputAsync("0\n1\n2\n3\n4\n", "produce", topic)).Succeeded();
        Assert.Equal(
            5,
            (await cli.RunAsync("consume", topic, "--group", group, "--from", "beginning", "--exit-at-end")).Succeeded().Lines.Length
        );
        Assert.Contains(
            group,
            (await cli.JsonAsync("group", "list")).EnumerateArray().Select(static each => each.GetProperty("group").GetString())
        );
        Assert.Equal((5, 0), await CommittedAsync(group));
        (await cli.RunAsync("group", "reset", group, "--to", "2", "--dry-run")).Succeeded();
        Assert.Equal((5, 0), await CommittedAsync(group));
        (await cli.RunAsync("group", "reset", group, "--to", "2")).Succeeded();
        Assert.Equal((2, 3), await CommittedAsync(group));
        (await cli.RunAsync("group", "reset", group, "--topic", topic, "--to", "beginning")).Succeeded();
        Assert.Equal((0, 5), await CommittedAsync(group));
        Assert.Equal(0, (await cli.JsonAsync("group", "members", group)).GetArrayLength());
        (await cli.RunAsync("group", "forget", group, "--topic", topic)).Succeeded();
        (await cli.RunAsync("group", "delete", group)).Succeeded();
        Assert.Equal(1, (await cli.RunAsync("group", "delete", group)).ExitCode);
    }

    [Fact]
    public async Task Groups_are_listed_by_type_and_state()
    {
        string topic = MoldauCli.NewName("topic"),
            classic = MoldauCli.NewName("group"),
            consumer = MoldauCli.NewName("group");
        (await cli.RunWithInputAsync("0\n1\n", "produce", topic)).Succeeded();
        string[] read = ["consume", topic, "--from", "beginning", "--exit-at-end", "--group"];
        Assert.Equal(["0", "1"], (await cli.RunAsync([.. read, classic])).Succeeded().Lines);
        Assert.Equal(["0", "1"], (await cli.RunAsync([.. read, consumer, "--group-protocol", "consumer"])).Succeeded().Lines);
        Assert.Equal((2, 0), await CommittedAsync(consumer));
        Assert.Equal("consumer", (await cli.JsonAsync("group", "describe", consumer)).GetProperty("type").GetString());
        Assert.Equal("classic", (await cli.JsonAsync("group", "describe", classic)).GetProperty("type").GetString());
        Assert.Equal([consumer], await ListedAsync("--type", "consumer"));
        Assert.Equal([classic], await ListedAsync("--type", "classic", "--state", "Empty"));
        Assert.Empty(await ListedAsync("--state", "Stable"));
        (await cli.RunAsync("group", "reset", consumer, "--to", "1")).Succeeded();
        Assert.Equal((1, 1), await CommittedAsync(consumer));
        (await cli.RunAsync("group", "delete", consumer)).Succeeded();

        async Task<IEnumerable<string?>> ListedAsync(params string[] filter) =>
            (await cli.JsonAsync(["group", "list", .. filter]))
                .EnumerateArray()
                .Select(static each => each.GetProperty("group").GetString())
                .Where(name => name == classic || name == consumer);
    }

    [Fact]
    public async Task A_share_group_is_read_reset_and_deleted()
    {
        string topic = MoldauCli.NewName("topic"),
            group = MoldauCli.NewName("group");
        (await cli.RunAsync("config", "set", "group", "--name", group, "share.auto.offset.reset=earliest")).Succeeded();
        (await cli.RunWithInputAsync("0\n1\n2\n", "produce", topic)).Succeeded();
        Assert.Equal(["0"], (await cli.RunAsync("consume", topic, "--share-group", group, "--max", "1")).Succeeded().Lines);
        Assert.Equal(["1", "2"], (await cli.RunAsync("consume", topic, "--share-group", group, "--max", "2")).Succeeded().Lines);
        Assert.Equal("share", (await cli.JsonAsync("group", "describe", group)).GetProperty("type").GetString());
        (await cli.RunAsync("group", "reset", group, "--to", "2")).Succeeded();
        Assert.Equal(["2"], (await cli.RunAsync("consume", topic, "--share-group", group, "--max", "1")).Succeeded().Lines);
        Assert.Equal(2, (await cli.RunAsync("group", "forget", group, "--topic", $"{topic}:0")).ExitCode);
        (await cli.RunAsync("group", "forget", group, "--topic", topic)).Succeeded();
        (await cli.RunAsync("group", "delete", group)).Succeeded();
    }

    [Fact]
    public async Task A_streams_group_is_listed_described_reset_and_deleted()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        string topic = MoldauCli.NewName("topic"),
            group = MoldauCli.NewName("group");
        (await cli.RunWithInputAsync("0\n1\n", "produce", topic)).Succeeded();
        await using KafkaClient client = KafkaClient.Create(cli.Bootstrap);
        // Waits until the coordinator serves.
        await client.Admin.Groups.DescribeAsync(group, token);
        await using KafkaConnection member = await KafkaConnection.OpenAsync(
            new SocketTransport(),
            client.Scheduler,
            "127.0.0.1",
            IPEndPoint.Parse(cli.Bootstrap).Port,
            ClientOptions.For(cli.Bootstrap),
            token
        );
        await JoinStreamsGroupAsync(member, group, topic, token);
        Assert.Contains(group, (await cli.RunAsync("group", "list", "--type", "streams")).Succeeded().Output, StringComparison.Ordinal);
        Assert.Equal("streams", (await cli.JsonAsync("group", "describe", group)).GetProperty("type").GetString());
        Assert.Contains("0_0", (await cli.RunAsync("group", "members", group)).Succeeded().Output, StringComparison.Ordinal);
        Assert.Equal(1, (await cli.RunAsync("group", "delete", group)).ExitCode);
        Assert.Contains("cannot be removed", (await cli.RunAsync("group", "remove-member", group, "m")).Errors, StringComparison.Ordinal);

        var leaving = new StreamsGroupHeartbeatRequest
        {
            GroupId = group,
            MemberId = "m",
            MemberEpoch = -1,
        };
        Assert.Equal(0, (await member.SendAsync(leaving, cancellation: token)).ErrorCode);
        (await cli.RunAsync("group", "reset", group, "--topic", topic, "--to", "1")).Succeeded();
        Assert.Equal((1, 1), await CommittedAsync(group));
        (await cli.RunAsync("group", "forget", group, "--topic", topic)).Succeeded();
        (await cli.RunAsync("group", "delete", group)).Succeeded();
    }

    [Fact]
    public async Task Config_docs_needs_no_broker()
    {
        Finished run = await cli.RunAsync("config", "docs", "log.retention.ms", "--bootstrap", $"127.0.0.1:{FreePorts.NextPair()}");
        Assert.Contains("type long", run.Succeeded().Output, StringComparison.Ordinal);
        Finished unknown = await cli.RunAsync("config", "docs", "log.retention.mss");
        Assert.Equal(1, unknown.ExitCode);
        Assert.Contains("log.retention.ms", unknown.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_cluster_is_described_with_brokers_features_and_apis()
    {
        JsonElement cluster = await cli.JsonAsync("cluster", "describe");
        Assert.Equal(1, cluster.GetProperty("brokers").GetArrayLength());
        Assert.Equal(22, cluster.GetProperty("clusterId").GetString()!.Length);
        Assert.Contains(
            "metadata.version",
            (await cli.JsonAsync("cluster", "features")).EnumerateArray().Select(static each => each.GetProperty("name").GetString())
        );
        Assert.Contains(
            "Fetch",
            (await cli.JsonAsync("cluster", "apis")).EnumerateArray().Select(static each => each.GetProperty("name").GetString())
        );
    }

    [Fact]
    public async Task The_producers_of_a_partition_are_shown()
    {
        string topic = MoldauCli.NewName("producers");
        (await cli.RunWithInputAsync("0\n1\n", "produce", topic)).Succeeded();
        JsonElement producer = (await cli.JsonAsync("cluster", "producers", topic))[0];
        Assert.Equal(1, producer.GetProperty("lastSequence").GetInt32());
    }

    [Fact]
    public async Task The_quorum_is_shown()
    {
        JsonElement quorum = await cli.JsonAsync("cluster", "quorum");
        Assert.Equal(1, quorum.GetProperty("leader").GetInt32());
        JsonElement node = quorum.GetProperty("nodes")[0];
        Assert.Equal(
            ("leader", $"PLAINTEXT://{cli.Bootstrap}"),
            (node.GetProperty("role").GetString(), node.GetProperty("endpoints").GetString())
        );
    }

    [Fact]
    public async Task Unregistering_an_unknown_node_fails()
    {
        Assert.Contains("BROKER_ID_NOT_REGISTERED", (await cli.RunAsync("cluster", "unregister", "9")).Errors, StringComparison.Ordinal);
        Finished controller = await cli.RunAsync("cluster", "unregister", "9", "--controller");
        Assert.Equal(1, controller.ExitCode);
        Assert.Contains("CONTROLLER_ID_NOT_REGISTERED", controller.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leaders_are_elected_and_partitions_moved()
    {
        string topic = MoldauCli.NewName("moved");
        (await cli.RunAsync("topic", "create", topic, "--partitions", "2")).Succeeded();
        Assert.Equal(
            [$"{topic}-0: has that leader", $"{topic}-1: has that leader"],
            (await cli.RunAsync("topic", "elect", topic)).Succeeded().Lines
        );
        Assert.Equal(1, (await cli.RunAsync("topic", "elect", topic, "--partition", "9")).ExitCode);
        Assert.Equal(2, (await cli.RunAsync("topic", "elect", "--partition", "0")).ExitCode);
        (await cli.RunAsync("topic", "elect")).Succeeded();
        Finished nowhere = await cli.RunAsync("topic", "move", topic, "--replicas", "9");
        Assert.Equal(1, nowhere.ExitCode);
        Assert.Contains("INVALID_REPLICA_ASSIGNMENT", nowhere.Errors, StringComparison.Ordinal);
        Assert.Equal(2, (await cli.RunAsync("topic", "move", topic)).ExitCode);
        Assert.Equal(2, (await cli.RunAsync("topic", "move", topic, "--replicas", "one")).ExitCode);
        Assert.Equal(
            [$"moving {topic}-1"],
            (await cli.RunAsync("topic", "move", topic, "--partition", "1", "--replicas", "1", "--keep-factor")).Succeeded().Lines
        );
        Assert.Equal(
            [$"{topic}-1: is not being moved"],
            (await cli.RunAsync("topic", "move", topic, "--partition", "1", "--cancel")).Succeeded().Lines
        );
        Assert.Equal(0, (await cli.JsonAsync("topic", "moves")).GetArrayLength());
    }

    [Theory]
    [InlineData("group", "consumer.session.timeout.ms=50000")]
    [InlineData("client-metrics", "interval.ms=1000")]
    public async Task Resources_with_a_configuration_are_listed(string kind, string setting)
    {
        string name = MoldauCli.NewName(kind);
        (await cli.RunAsync("config", "set", kind, setting, "--name", name)).Succeeded();
        JsonElement entry = (await cli.JsonAsync("config", "describe", kind, "--name", name))[0];
        Assert.Equal(
            (setting, kind),
            ($"{entry.GetProperty("name")}={entry.GetProperty("value")}", entry.GetProperty("source").GetString())
        );
        Assert.Contains(
            name,
            (await cli.JsonAsync("config", "list", kind)).EnumerateArray().Select(static each => each.GetProperty("name").GetString())
        );
        (await cli.RunAsync("config", "delete", kind, setting.Split('=')[0], "--name", name)).Succeeded();
        Assert.DoesNotContain(
            name,
            (await cli.JsonAsync("config", "list")).EnumerateArray().Select(static each => each.GetProperty("name").GetString())
        );
    }

    // Sends the heartbeats of member m until it has a task.
    private static async Task JoinStreamsGroupAsync(KafkaConnection member, string group, string topic, CancellationToken token)
    {
        var request = new StreamsGroupHeartbeatRequest
        {
            GroupId = group,
            MemberId = "m",
            RebalanceTimeoutMs = 60_000,
            ProcessId = "p",
            Topology = new() { Subtopologies = [new() { SubtopologyId = "0", SourceTopics = [topic] }] },
            ActiveTasks = [],
            StandbyTasks = [],
            WarmupTasks = [],
        };
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (int attempt = 0; attempt < 600; attempt++)
        {
            StreamsGroupHeartbeatResponse response = await member.SendAsync(request, cancellation: token);
            Assert.Equal(0, response.ErrorCode);
            if (response.ActiveTasks is { Count: > 0 })
                return;
            request.MemberEpoch = response.MemberEpoch;
            request.Topology = response.MemberEpoch == 0 ? request.Topology : null;
            await pace.WaitForNextTickAsync(token);
        }

        Assert.Fail("the member got no task");
    }

    private async Task<(long Committed, long Lag)> CommittedAsync(string group)
    {
        JsonElement partition = (await cli.JsonAsync("group", "describe", group)).GetProperty("partitions")[0];
        return (partition.GetProperty("committed").GetInt64(), partition.GetProperty("lag").GetInt64());
    }
}
