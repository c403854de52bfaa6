using Moldau.Broker.Controllers;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests clusters of nodes that are only a broker (1 to 3) or only a controller (from 4).</summary>
public sealed class SeparateRolesTests
{
    private static readonly (string Key, string Value)[] DynamicVoters =
    [
        ("controller.quorum.voters", ""),
        ("controller.quorum.bootstrap.servers", "node4:9093,node5:9093"),
    ];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Brokers_host_partitions_while_controllers_fail(ulong seed) => ClusterWorld.RunSeparate(seed, async cluster =>
        {
            await WriteAsync(cluster, "before");
            int killed = cluster.Controller;
            Assert.InRange(killed, 4, 6);
            cluster.Kill(killed);
            await WriteAsync(cluster, "after");
            await cluster.StartAsync(killed);
            await cluster.Node(killed).Context.Metadata.WaitUntilAsync(static image => image.Topics.Find("after") is not null);
            Assert.DoesNotContain(cluster.Node(1).Context.Metadata.Image.Cluster.Brokers.Keys, static id => id > 3);
        });

    [Fact]
    public void Every_replica_describes_the_producers_of_its_partition() => ClusterWorld.RunSeparate(8, async cluster =>
        {
            await WriteAsync(cluster, "t");
            for (int id = 1; id <= 3; id++)
            {
                var request = new DescribeProducersRequest { Topics = [new() { Name = "t", PartitionIndexes = [0] }] };
                DescribeProducersResponse response = await (await cluster.ConnectAsync(id)).AskAsync(request, 0);
                Assert.Equal(ErrorCode.None, (ErrorCode)response.Topics[0].Partitions[0].ErrorCode);
            }
        });

    [Fact]
    public void A_broker_forwards_its_cordoned_directories() => ClusterWorld.RunSeparate(12, async cluster =>
        {
            var request = new IncrementalAlterConfigsRequest
            {
                Resources =
                [
                    new()
                    {
                        ResourceType = 4,
                        ResourceName = "1",
                        Configs = [new() { Name = "cordoned.log.dirs", Value = "/data" }],
                    },
                ],
            };
            Assert.Equal(ErrorCode.None, (ErrorCode)(await (await cluster.ConnectAsync(1)).AskAsync(request, 1)).Responses[0].ErrorCode);
        });

    [Fact]
    public void All_nodes_stop_cleanly_and_start_again() => ClusterWorld.RunSeparate(3, async cluster =>
        {
            await WriteAsync(cluster, "kept");
            for (int id = 1; id <= 6; id++)
                await cluster.StopAsync(id);
            await cluster.StartAllAsync(1, 2, 3, 4, 5, 6);
            Assert.Equal(1, await EndOffsetAsync(cluster, "kept"));
        });

    [Fact]
    public void The_voters_of_a_quorum_can_be_in_the_metadata_log() =>
        ClusterWorld.Run(
            4,
            3,
            4,
            async cluster =>
            {
                foreach (int id in (int[])[4, 5, 6])
                    await cluster.FormatAsync(id, InitialQuorum.InitialControllers, 4, 5, 6);
                foreach (int id in (int[])[1, 2, 3])
                    await cluster.FormatAsync(id, InitialQuorum.Unspecified);
                await cluster.FormatAsync(7, InitialQuorum.NoInitialControllers);
                await cluster.StartAllAsync(1, 2, 3, 4, 5, 6, 7);
                await WriteAsync(cluster, "t");
                await cluster.Node(7).Context.Metadata.WaitUntilAsync(static image => image.Topics.Find("t") is not null);
                // Node 7 observes until it is added to the voters.
                Assert.Equal([4, 5, 6], VotersOf(cluster, 7));
                Assert.Equal([4, 5, 6], VotersOf(cluster, 1));
            },
            DynamicVoters
        );

    [Fact]
    public void The_controller_knows_voters_that_joined_later() =>
        ClusterWorld.Run(
            9,
            1,
            2,
            async cluster =>
            {
                await cluster.FormatAsync(2, InitialQuorum.Standalone);
                await cluster.FormatAsync(1, InitialQuorum.Unspecified);
                await cluster.FormatAsync(3, InitialQuorum.NoInitialControllers);
                await cluster.StartAllAsync(1, 2);
                Assert.Equal(ErrorCode.BrokerIdNotRegistered, await ConfigureAsync(cluster, node: 3));
                await cluster.StartAsync(3);
                while (VotersOf(cluster, 1).Count() < 2)
                    await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
                Assert.Equal(ErrorCode.None, await ConfigureAsync(cluster, node: 3));
            },
            [
                ("controller.quorum.voters", ""),
                ("controller.quorum.bootstrap.servers", "node2:9093"),
                ("controller.quorum.auto.join.enable", "true"),
            ]
        );

    [Fact]
    public void A_quorum_of_one_controller_serves_several_brokers() =>
        ClusterWorld.Run(
            5,
            3,
            1,
            async cluster =>
            {
                await cluster.FormatAsync(4, InitialQuorum.Standalone);
                foreach (int id in (int[])[1, 2, 3])
                    await cluster.FormatAsync(id, InitialQuorum.Unspecified);
                await cluster.StartAllAsync(1, 2, 3, 4);
                await WriteAsync(cluster, "t");
                cluster.Kill(4);
                await cluster.StartAsync(4);
                await WriteAsync(cluster, "u");
            },
            [("controller.quorum.voters", ""), ("controller.quorum.bootstrap.servers", "node4:9093")]
        );

    [Theory]
    [InlineData("/data", "/metadata")]
    [InlineData("/data", "/data/")]
    public void The_metadata_log_can_be_apart_from_the_partitions(string data, string metadata) =>
        ClusterWorld.RunSeparate(
            6,
            async cluster =>
            {
                await WriteAsync(cluster, "t");
                foreach (int id in (int[])[1, 2, 3])
                {
                    var store = cluster.Node(id).Part<StoragePart>().Store;
                    Assert.Equal(Path.TrimEndingDirectorySeparator(metadata), store.Find(RaftNode.Partition)!.Directory.Path);
                    Assert.Equal([store.Directories[0].Id], cluster.Node(1).Context.Metadata.Image.Cluster.Broker(id)!.Directories);
                    RawClient client = await cluster.ConnectAsync(id);
                    DescribeLogDirsResponse described = await client.AskAsync(new DescribeLogDirsRequest { Topics = null }, 4);
                    Assert.Equal([data], described.Results.Select(static result => result.LogDir));
                }
            },
            ("log.dirs", data),
            ("metadata.log.dir", metadata)
        );

    [Fact]
    public void A_controller_needs_only_the_directory_of_the_metadata_log() =>
        ClusterWorld.Run(
            7,
            0,
            3,
            async cluster =>
            {
                await cluster.StartAllAsync(1, 2, 3);
                Assert.Empty(cluster.Node(1).Part<StoragePart>().Store.Directories);
                Assert.Equal(["/metadata"], cluster.Machines[0].Disk.ListDirectories("/").Select(static name => $"/{name}"));
            },
            ("log.dirs", ""),
            ("metadata.log.dir", "/metadata")
        );

    [Fact]
    public void Controllers_that_listen_on_all_addresses_are_found() => ClusterWorld.Run(10, 3, 3, async cluster =>
        {
            Task[] controllers = [.. ((int[])[4, 5, 6]).Select(id => cluster.StartWithAsync(id, ("listeners", "CONTROLLER://:9093")))];
            await cluster.StartAllAsync(1, 2, 3);
            await Task.WhenAll(controllers);
            await WriteAsync(cluster, "t");
        });

    /// <summary>Moving controllers to another listener goes through such a configuration.</summary>
    [Fact]
    public void Controllers_reach_each_other_at_the_first_listener_by_name() =>
        ClusterWorld.Run(
            11,
            0,
            3,
            async cluster =>
            {
                await cluster.StartAllAsync(1, 2, 3);
                QuorumStatus settled = cluster.Node(1).Part<QuorumPart>().Raft.Status;
                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(20));
                Assert.Equal(
                    (settled.LeaderId, settled.Epoch),
                    (cluster.Node(2).Part<QuorumPart>().Raft.Status.LeaderId, cluster.Node(3).Part<QuorumPart>().Raft.Status.Epoch)
                );
            },
            ("listeners", "OLD://node{id}:9094,NEW://node{id}:9093"),
            ("controller.listener.names", "NEW,OLD"),
            ("listener.security.protocol.map", "OLD:PLAINTEXT,NEW:PLAINTEXT")
        );

    private static IEnumerable<int> VotersOf(ClusterWorld cluster, int node) =>
        cluster.Node(node).Part<QuorumPart>().Raft.Status.Voters.Nodes.Select(static voter => voter.Id).Order();

    private static async Task<ErrorCode> ConfigureAsync(ClusterWorld cluster, int node)
    {
        var request = new IncrementalAlterConfigsRequest
        {
            Resources =
            [
                new()
                {
                    ResourceType = 4,
                    ResourceName = $"{node}",
                    Configs = [new() { Name = "log.cleaner.threads", Value = "2" }],
                },
            ],
        };
        return (ErrorCode)(await cluster.Node(1).Context.Controller.SendOwnAsync(request))!.Responses[0].ErrorCode;
    }

    // Creates a topic with three replicas and writes a record to all of them.
    private static async Task WriteAsync(ClusterWorld cluster, string topic)
    {
        RawClient client = await cluster.ConnectAsync(1);
        var request = new CreateTopicsRequest
        {
            TimeoutMs = 30_000,
            Topics =
            [
                new()
                {
                    Name = topic,
                    NumPartitions = 1,
                    ReplicationFactor = 3,
                },
            ],
        };
        Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(request, 7)).Topics[0].ErrorCode);
        client = await cluster.ConnectAsync(await LeaderAsync(cluster, topic));
        byte[] batch = Batches.Of(cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), "v");
        Assert.Equal(
            ErrorCode.None,
            (ErrorCode)(await client.AskAsync(Batches.Produce(topic, 0, batch), 9)).Responses[0].PartitionResponses[0].ErrorCode
        );
        Assert.Equal(1, await EndOffsetAsync(cluster, topic));
    }

    private static async Task<long> EndOffsetAsync(ClusterWorld cluster, string topic)
    {
        RawClient client = await cluster.ConnectAsync(await LeaderAsync(cluster, topic));
        var request = new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = topic, Partitions = [new() { Timestamp = -1 }] }] };
        return (await client.AskAsync(request, 7)).Topics[0].Partitions[0].Offset;
    }

    private static async Task<int> LeaderAsync(ClusterWorld cluster, string topic)
    {
        for (int id = 1; id <= 3; id++)
            await cluster.Node(id).Context.Metadata.WaitUntilAsync(image => image.Topics.Find(topic)?.Partition(0)?.Leader > 0);
        return cluster.Node(1).Context.Metadata.Image.Topics.Find(topic)!.Partition(0)!.Leader;
    }
}
