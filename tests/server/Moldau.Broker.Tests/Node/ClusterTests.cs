using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests three whole nodes: each is a broker and a voter.</summary>
public sealed class ClusterTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Every_node_creates_topics_whichever_is_the_controller(ulong seed) => ClusterWorld.Run(seed, async cluster =>
        {
            for (int id = 1; id <= 3; id++)
            {
                long askedAt = cluster.World.NowTicks;
                Assert.Equal(ErrorCode.None, await CreateAsync(cluster, id, $"topic{id}"));
                // A client that has created a topic finds it on the node that answered, unless a slow disk has used up the wait for that.
                if (cluster.World.NowTicks - askedAt < 500 * TimeSpan.TicksPerMillisecond)
                    Assert.NotNull(cluster.Node(id).Context.Metadata.Image.Topics.Find($"topic{id}"));
            }
            for (int id = 1; id <= 3; id++)
            {
                await cluster.Node(id).Context.Metadata.WaitUntilAsync(image => image.Topics.All.Count() == 3);
                Assert.Equal([1, 2, 3], cluster.Node(id).Context.Metadata.Image.Topics.Find("topic1")!.Partition(0)!.Replicas.Order());
            }
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_client_of_another_node_does_not_notice_that_the_controller_was_killed(ulong seed) =>
        ClusterWorld.Run(seed, async cluster =>
        {
            int killed = cluster.Controller,
                asked = killed % 3 + 1;
            cluster.Kill(killed);
            Assert.Equal(ErrorCode.None, await CreateAsync(cluster, asked, "after", replicas: 2));
            Assert.NotEqual(killed, cluster.Controller);
            await cluster.StartAsync(killed);
            await cluster.Node(killed).Context.Metadata.WaitUntilAsync(static image => image.Topics.Find("after") is not null);
        });

    [Fact]
    public void All_nodes_start_again_after_a_clean_stop_of_all() => ClusterWorld.Run(4, async cluster =>
        {
            Assert.Equal(ErrorCode.None, await CreateAsync(cluster, 1, "kept"));
            Task[] stops = [.. Enumerable.Range(1, 3).Select(cluster.StopAsync)];
            foreach (Task stop in stops)
                await stop;
            Task[] starts = [.. Enumerable.Range(1, 3).Select(cluster.StartAsync)];
            foreach (Task start in starts)
                await start;
            Assert.All(Enumerable.Range(1, 3), id => Assert.NotNull(cluster.Node(id).Context.Metadata.Image.Topics.Find("kept")));
        });

    [Fact]
    public void Every_node_describes_the_quorum_as_its_leader_does() => ClusterWorld.Run(5, async cluster =>
        {
            for (int id = 1; id <= 3; id++)
            {
                RawClient client = await cluster.ConnectAsync(id);
                var request = new DescribeQuorumRequest
                {
                    Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new() { PartitionIndex = 0 }] }],
                };
                DescribeQuorumResponse response = await client.AskAsync(request, 2);
                DescribeQuorumResponse.PartitionData partition = response.Topics[0].Partitions[0];
                Assert.Equal((ErrorCode.None, cluster.Controller), ((ErrorCode)partition.ErrorCode, partition.LeaderId));
                Assert.Equal([1, 2, 3], partition.CurrentVoters.Select(static voter => voter.ReplicaId));
            }
        });

    [Theory]
    [InlineData(6)]
    [InlineData(7)]
    public void A_write_to_three_replicas_does_not_wait_for_the_next_poll_of_a_follower(ulong seed) =>
        ClusterWorld.Run(seed, async cluster =>
        {
            Assert.Equal(ErrorCode.None, await CreateAsync(cluster, 1, "quick"));
            await cluster.Node(1).Context.Metadata.WaitUntilAsync(static image => image.Topics.Find("quick") is not null);
            int leader = cluster.Node(1).Context.Metadata.Image.Topics.Find("quick")!.Partition(0)!.Leader;
            await cluster.Node(leader).Context.Metadata.WaitUntilAsync(static image => image.Topics.Find("quick") is not null);
            RawClient client = await cluster.ConnectAsync(leader);
            TimeProvider time = cluster.World.Driver.Scheduler.Time;
            List<double> took = [];
            for (int i = 0; i < 20; i++)
            {
                long start = time.GetTimestamp();
                ProduceResponse response = await client.AskAsync(
                    Batches.Produce("quick", 0, Batches.Of(time.GetUtcNow().ToUnixTimeMilliseconds(), $"v{i}")),
                    9
                );
                Assert.Equal(ErrorCode.None, (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode);
                took.Add(time.GetElapsedTime(start).TotalMilliseconds);
            }

            // A follower polls for 500 ms.
            Assert.InRange(took.Order().ElementAt(10), 0, 250);
        });

    [Fact]
    public void Followers_tell_only_the_debugging_replica_their_log_end_offset() => ClusterWorld.Run(6, async cluster =>
        {
            Assert.Equal(ErrorCode.None, await CreateAsync(cluster, 1, "t"));
            for (int id = 1; id <= 3; id++)
                await cluster.Node(id).Context.Metadata.WaitUntilAsync(static image => image.Topics.Find("t") is not null);
            int leader = cluster.Node(1).Context.Metadata.Image.Topics.Find("t")!.Partition(0)!.Leader,
                follower = leader % 3 + 1;
            Assert.Equal(
                ErrorCode.None,
                (ErrorCode)
                    (
                        await (await cluster.ConnectAsync(leader)).AskAsync(
                            Batches.Produce(
                                "t",
                                0,
                                Batches.Of(cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), "a", "b")
                            ),
                            9
                        )
                    )
                        .Responses[0]
                        .PartitionResponses[0]
                        .ErrorCode
            );
            Assert.Equal((ErrorCode.None, 2), await EndAsync(cluster, follower, replica: -2));
            Assert.Equal((ErrorCode.NotLeaderOrFollower, -1), await EndAsync(cluster, follower, replica: -1));
        });

    private static async Task<(ErrorCode Error, long Offset)> EndAsync(ClusterWorld cluster, int node, int replica)
    {
        var request = new ListOffsetsRequest
        {
            ReplicaId = replica,
            Topics = [new() { Name = "t", Partitions = [new() { Timestamp = -1 }] }],
        };
        ListOffsetsResponse.ListOffsetsPartitionResponse found = (await (await cluster.ConnectAsync(node)).AskAsync(request, 7))
            .Topics[0]
            .Partitions[0];
        return ((ErrorCode)found.ErrorCode, found.Offset);
    }

    [Fact]
    public void A_leader_that_is_cut_off_sends_no_consumer_back_to_the_start() => ClusterWorld.Run(7, async cluster =>
        {
            Assert.Equal(ErrorCode.None, await CreateAsync(cluster, 1, "t"));
            for (int id = 1; id <= 3; id++)
                await cluster.Node(id).Context.Metadata.WaitUntilAsync(static image => image.Topics.Find("t") is not null);
            int leader = cluster.Node(1).Context.Metadata.Image.Topics.Find("t")!.Partition(0)!.Leader;
            RawClient client = await cluster.ConnectAsync(leader);
            Assert.Equal(ErrorCode.OffsetOutOfRange, await FetchAsync());
            foreach (SimulatedHost other in cluster.Machines.Where(machine => machine != cluster.Machines[leader - 1]))
            {
                cluster.World.Network.Block(cluster.Machines[leader - 1], other);
                cluster.World.Network.Block(other, cluster.Machines[leader - 1]);
            }

            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(9));
            Assert.Equal(ErrorCode.NotLeaderOrFollower, await FetchAsync());

            async Task<ErrorCode> FetchAsync() =>
                (ErrorCode)(await client.AskAsync(Batches.Fetch("t", 0, 5), 11)).Responses[0].Partitions[0].ErrorCode;
        });

    /// <summary>It does not know of its successor, and the consumer would wait there until the network is repaired.</summary>
    [Fact]
    public void A_leader_that_is_cut_off_lets_no_consumer_wait_for_records() => ClusterWorld.Run(7, async cluster =>
        {
            Assert.Equal(ErrorCode.None, await CreateAsync(cluster, 1, "t"));
            for (int id = 1; id <= 3; id++)
                await cluster.Node(id).Context.Metadata.WaitUntilAsync(static image => image.Topics.Find("t") is not null);
            int leader = cluster.Node(1).Context.Metadata.Image.Topics.Find("t")!.Partition(0)!.Leader;
            RawClient client = await cluster.ConnectAsync(leader);
            long now = cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
            ProduceResponse written = await client.AskAsync(Batches.Produce("t", 0, Batches.Of(now, "a")), 9);
            Assert.Equal(ErrorCode.None, (ErrorCode)written.Responses[0].PartitionResponses[0].ErrorCode);
            Assert.Equal((ErrorCode.None, 0), await FetchAsync(1));
            foreach (SimulatedHost other in cluster.Machines.Where(machine => machine != cluster.Machines[leader - 1]))
            {
                cluster.World.Network.Block(cluster.Machines[leader - 1], other);
                cluster.World.Network.Block(other, cluster.Machines[leader - 1]);
            }

            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(12));
            Assert.Equal((ErrorCode.NotLeaderOrFollower, 0), await FetchAsync(1));
            // What it has can still be read.
            Assert.Equal((ErrorCode.None, 1), await FetchAsync(0));

            async Task<(ErrorCode Error, int Records)> FetchAsync(long offset)
            {
                FetchResponse fetched = await client.AskAsync(Batches.Fetch("t", 0, offset, maxWaitMs: 500), 11);
                FetchResponse.PartitionData partition = fetched.Responses[0].Partitions[0];
                return ((ErrorCode)partition.ErrorCode, Batches.Values(partition.Records).Count);
            }
        });

    [Theory]
    [InlineData(8)]
    [InlineData(9)]
    public void An_abandoned_request_does_not_reach_the_next_controller(ulong seed) => ClusterWorld.Run(seed, async cluster =>
        {
            int cut = cluster.Controller % 3 + 1;
            foreach (SimulatedHost other in cluster.Machines.Where(machine => machine != cluster.Machines[cut - 1]))
            {
                cluster.World.Network.Block(cluster.Machines[cut - 1], other);
                cluster.World.Network.Block(other, cluster.Machines[cut - 1]);
            }

            IConnection connection = await cluster.World.Driver.Transport.ConnectAsync($"node{cut}", 9092, default);
            await new RawClient(connection, cluster.World.Driver.Scheduler).SendAsync(NewTopic("late", 3), 7);
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(8));
            await connection.DisposeAsync();
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(2));
            cluster.World.Network.Heal();
            Assert.Equal(ErrorCode.None, await CreateAsync(cluster, cut, "after"));
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(30));
            Assert.Null(cluster.Node(cut).Context.Metadata.Image.Topics.Find("late"));
        });

    private static CreateTopicsRequest NewTopic(string name, short replicas) =>
        new()
        {
            TimeoutMs = 30_000,
            Topics =
            [
                new()
                {
                    Name = name,
                    NumPartitions = 1,
                    ReplicationFactor = replicas,
                },
            ],
        };

    private static async Task<ErrorCode> CreateAsync(ClusterWorld cluster, int node, string name, short replicas = 3)
    {
        RawClient client = await cluster.ConnectAsync(node);
        CreateTopicsResponse response = await client.AskAsync(NewTopic(name, replicas), 7);
        return (ErrorCode)response.Topics[0].ErrorCode;
    }
}
