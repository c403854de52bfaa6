using Moldau.Broker.Tests.Coordination;
using Moldau.Broker.Tests.Insight;
using Moldau.Broker.Tests.Metrics;
using Moldau.Broker.Tests.Node;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using static Moldau.Broker.Tests.Budget.StateRequests;

namespace Moldau.Broker.Tests.Budget;

/// <summary>Tests a share of 8 MiB for state, which holds 32,768 producers. New clients are refused from 6 MiB on.</summary>
public sealed class StateBudgetTests
{
    private const int Refused = 9105,
        Exceeded = 9106;
    private const ErrorCode NoMemory = ErrorCode.CoordinatorLoadInProgress;

    private static readonly (string, string) Small = ("moldau.memory.bytes", $"{32 << 20}");

    [Fact]
    public void New_producers_are_refused_first_and_those_with_state_never() =>
        SmallNode.Run(
            static async (world, lines) =>
            {
                await world.CreateTopicAsync("t", 2);
                RawClient client = await CoordinatorAsync(world);
                Assert.Equal(ErrorCode.None, await InitAsync(client, "known"));
                await LoadProducersAsync(world, 0, 25_000);
                Assert.Equal((NoMemory, NoMemory), (await InitAsync(client), await InitAsync(client, "new")));
                Assert.Equal(ErrorCode.None, await InitAsync(client, "known"));
                Assert.Equal(ErrorCode.None, await ProduceAsync(world, client, producer: 1));

                await LoadProducersAsync(world, 1, 8000);
                Assert.Equal(ErrorCode.KafkaStorageError, await ProduceAsync(world, client, producer: 1, partition: 1));
                Assert.Equal(ErrorCode.None, await ProduceAsync(world, client, producer: 1, sequence: 1));
                await client.WriteAsync("t", 1, Batches.Of(world.Now(), "without a producer id"));
                Assert.Equal([ErrorCode.None], await CommitAsync(client, "a kind that holds little", partitions: 1));

                Assert.Contains("more state of producers", Assert.Single(lines.Of(Refused)), StringComparison.Ordinal);
                Assert.Equal(
                    3,
                    new ScrapedMetrics((await world.ReportAsync(InsightParts.Metrics)).Metrics!)[
                        "moldau_memory_state_refusals_total{kind=\"producers\"}"
                    ]
                );
                ResourceUse use = (await world.ReportAsync(InsightParts.Outlook)).Outlook!.Resources.Single(static each =>
                    each.Resource == ResourceUse.StateBytes
                );
                Assert.Equal(("producers", 33_001 * 256L, true), (use.Holder, use.Held, use.Used >= use.Limit));
            },
            ("transaction.state.log.replication.factor", "1"),
            ("transaction.state.log.min.isr", "1")
        );

    [Fact]
    public void Producers_are_accepted_again_when_others_have_expired_or_their_topic_is_deleted() =>
        SmallNode.Run(
            static async (world, _) =>
            {
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                await LoadProducersAsync(world, 0, 33_000);
                Assert.Equal(NoMemory, await InitAsync(client));
                await world.PassAsync(25);
                Assert.Equal((0, ErrorCode.None), (world.Node.Memory.State.Producers.Bytes, await InitAsync(client)));

                await LoadProducersAsync(world, 0, 100);
                await client.AskAsync(new DeleteTopicsRequest { TopicNames = ["t"], TimeoutMs = 5000 }, 4);
                Assert.Equal(0, world.Node.Memory.State.Producers.Bytes);
            },
            ("producer.id.expiration.ms", "10000"),
            ("producer.id.expiration.check.interval.ms", "10000")
        );

    [Fact]
    public void A_batch_does_not_overtake_the_refused_one_before_it() =>
        SmallNode.Run(
            static async (world, _) =>
            {
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                StateMemory state = world.Node.Memory.State;
                state.Producers.Add(state.Share.Limit);
                Assert.Equal(ErrorCode.KafkaStorageError, await ProduceAsync(world, client, producer: 1, sequence: 0));
                state.Producers.Add(-state.Share.Limit);
                Assert.Equal(ErrorCode.KafkaStorageError, await ProduceAsync(world, client, producer: 1, sequence: 1));
                Assert.Equal(ErrorCode.None, await ProduceAsync(world, client, producer: 1, sequence: 0));
                Assert.Equal(ErrorCode.None, await ProduceAsync(world, client, producer: 1, sequence: 1));
            }
        );

    [Fact]
    public void New_groups_of_every_kind_are_refused_and_existing_offsets_are_replaced() =>
        SmallNode.Run(
            static async (world, lines) =>
            {
                await world.CreateTopicAsync("t", 20);
                RawClient client = await CoordinatorAsync(world);
                string large = new('x', 4000);
                int groups = 0;
                while ((await CommitAsync(client, $"g{groups}", partitions: 10, metadata: large))[0] == ErrorCode.None)
                    groups++;
                Assert.InRange(groups, 70, 80);
                Assert.Equal(NoMemory, await JoinAsync(client, "classic"));
                Assert.Equal(ErrorCode.MemberIdRequired, await JoinAsync(client, "g0"));
                var consumer = new ConsumerGroupHeartbeatRequest
                {
                    GroupId = "consumer",
                    MemberId = "m",
                    RebalanceTimeoutMs = 1000,
                    SubscribedTopicNames = ["t"],
                    TopicPartitions = [],
                };
                Assert.Equal(NoMemory, (ErrorCode)(await client.AskAsync(consumer, 1)).ErrorCode);
                var share = new ShareGroupHeartbeatRequest
                {
                    GroupId = "share",
                    MemberId = "m",
                    SubscribedTopicNames = ["t"],
                };
                Assert.Equal(NoMemory, (ErrorCode)(await client.AskAsync(share, 1)).ErrorCode);
                consumer.GroupId = "g1";
                Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(consumer, 1)).ErrorCode);

                List<ErrorCode> errors = [];
                for (int group = 2; !errors.Contains(NoMemory); group++)
                    errors = await CommitAsync(client, $"g{group}", partitions: 20, offset: 2, large);
                Assert.Equal([.. Enumerable.Repeat(ErrorCode.None, 10), .. Enumerable.Repeat(NoMemory, 10)], errors);
                Assert.Contains("more state of groups", Assert.Single(lines.Of(Refused)), StringComparison.Ordinal);

                await client.AskAsync(
                    new DeleteGroupsRequest { GroupsNames = [.. Enumerable.Range(2, 40).Select(static i => $"g{i}")] },
                    2
                );
                Assert.Equal([ErrorCode.None], await CommitAsync(client, "new", partitions: 1));
            }
        );

    [Fact]
    public void Replicated_groups_count_twice_and_are_served_after_a_failover_at_the_limit() =>
        ClusterWorld.Run(
            seed: 1,
            brokers: 3,
            controllers: 0,
            static async cluster =>
            {
                (cluster.World.Weather.WindowBytes, cluster.World.Weather.PacketBytesMax) = (32 * 1024, 32 * 1024);
                cluster.Calm();
                await cluster.StartAllAsync(1, 2, 3);
                await cluster.CreateTopicAsync("t", [.. Enumerable.Repeat<int[]>([1, 2, 3], 10)]);
                int first = await FindCoordinatorAsync(cluster);
                RawClient client = await cluster.ConnectAsync(first);
                string large = new('x', 4000);
                int groups = 0;
                while ((await CommitAsync(client, $"g{groups}", partitions: 10, metadata: large))[0] == ErrorCode.None)
                    groups++;
                Assert.Equal([NoMemory], await CommitAsync(client, "new", partitions: 1));
                StateMemory state = cluster.Node(first).Memory.State;
                Assert.Equal(state.Groups.Bytes, state.Groups.Headroom);
                Assert.InRange((double)state.Groups.Bytes / state.NewClientsLimit, 0.45, 0.55);

                cluster.Kill(first);
                client = await cluster.ConnectAsync(await FindCoordinatorAsync(cluster));
                for (int group = 0; group < groups; group++)
                    Assert.Equal(Enumerable.Repeat(1L, 10), await OffsetsAsync(client, $"g{group}"));
                Assert.Equal(Enumerable.Repeat(ErrorCode.None, 10), await CommitAsync(client, "g0", partitions: 10, offset: 2, large));
                Assert.Equal(Enumerable.Repeat(2L, 10), await OffsetsAsync(client, "g0"));
            },
            Small,
            ("offsets.topic.num.partitions", "1"),
            ("offsets.topic.replication.factor", "3")
        );

    [Fact]
    public void A_start_loads_more_state_than_its_share_and_warns() =>
        SmallNode.Run(
            static async (world, lines) =>
            {
                await world.StopNodeAsync();
                await world.StartNodeAsync();
                await world.CreateTopicAsync("t", 100);
                RawClient client = await CoordinatorAsync(world);
                await LoadProducersAsync(world, 0, 20_000);
                for (int group = 0; group < 12; group++)
                    await CommitAsync(client, $"g{group}", partitions: 100, offset: 7, new string('x', 4000));
                long bytes = world.Node.Memory.State.Share.Used;
                await world.StopNodeAsync();
                Assert.Equal(0, world.Node.Memory.State.Share.Used);

                await world.StartNodeAsync(Small);
                client = await CoordinatorAsync(world);
                Assert.Equal(bytes, world.Node.Memory.State.Share.Used);
                Assert.Matches(@"groups: \d+ MiB, producers: 5 MiB", Assert.Single(lines.Of(Exceeded)));
                Assert.Equal(Enumerable.Repeat(7L, 100), await OffsetsAsync(client, "g11"));
                Assert.All(await CommitAsync(client, "g11", partitions: 100), static error => Assert.Equal(ErrorCode.None, error));
                Assert.Equal(ErrorCode.None, await ProduceAsync(world, client, producer: 1000, sequence: 1));
            }
        );

    // Returns when the coordinator has loaded its groups.
    private static async Task<int> FindCoordinatorAsync(ClusterWorld cluster)
    {
        var finder = new CoordinatorClient(cluster, "g0");
        await finder.AskAsync(new OffsetFetchRequest { GroupId = "g0" }, 7, static answer => answer.ErrorCode);
        return finder.Node;
    }

    private static async Task<ErrorCode> JoinAsync(RawClient client, string group)
    {
        var request = new JoinGroupRequest
        {
            GroupId = group,
            ProtocolType = "consumer",
            SessionTimeoutMs = 10_000,
            RebalanceTimeoutMs = 10_000,
        };
        request.Protocols.Add().Name = "range";
        return (ErrorCode)(await client.AskAsync(request, 7)).ErrorCode;
    }
}
