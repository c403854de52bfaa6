using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Tests.Scripted;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests;

/// <summary>Tests the requests of a consumer whose subscription changes or ends.</summary>
public sealed class SubscriptionTests
{
    private static readonly ConsumerOptions Options = new() { GroupId = "g", OffsetReset = OffsetReset.Earliest };
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    [Fact]
    public void A_cooperative_member_revokes_an_unsubscribed_topic_before_it_joins_again() =>
        Run(
            async (_, cluster, client) =>
            {
                var told = new RebalanceCounter();
                await using var consumer = new Consumer(client, Options with { Assignors = [new CooperativeStickyAssignor()] });
                consumer.Subscribe(["a", "b"], told);
                await consumer.PollAsync(Patience);
                Assert.Equal(2, consumer.Assignment.Count);
                int before = Joins(cluster).Count();
                consumer.Subscribe(["a"], told);
                await consumer.PollAsync(Patience);
                // Whoever is subscribed to the other one may get it with this generation.
                ConsumerProtocolSubscription joined = ConsumerProtocol.ReadSubscription(
                    Joins(cluster).ElementAt(before).Protocols[0].Metadata
                );
                Assert.Equal(["a"], joined.OwnedPartitions.Select(static owned => owned.Topic));
                Assert.Equal(1, told.Revocations);
            }
        );

    [Fact]
    public void A_consumer_that_is_closed_while_it_joins_sends_no_heartbeats() =>
        Run(
            async (world, cluster, client) =>
            {
                cluster.Special = (_, request) =>
                {
                    if (request is JoinGroupRequest)
                        cluster.Brokers[0].IsSilent = true;
                    return null;
                };
                var consumer = new Consumer(client, Options);
                consumer.Subscribe(["a"]);
                await consumer.PollAsync(TimeSpan.FromSeconds(1));
                Assert.Single(Joins(cluster));
                Task closing = consumer.CloseAsync();
                cluster.Brokers[0].IsSilent = false;
                await closing;
                await world.Driver.Scheduler.Delay(TimeSpan.FromMinutes(1));
                Assert.DoesNotContain(cluster.Asked, static asked => asked.Request is HeartbeatRequest);
            }
        );

    [Fact]
    public void A_consumer_whose_listener_unsubscribes_does_not_join_again() =>
        Run(
            async (_, cluster, client) =>
            {
                await using var consumer = new Consumer(client, Options);
                var told = new RebalanceCounter
                {
                    Revoking = (number, cancellation) => number == 1 ? consumer.UnsubscribeAsync(cancellation) : Task.CompletedTask,
                };
                consumer.Subscribe(["a"], told);
                await consumer.PollAsync(Patience);
                consumer.Subscribe(["a"], told);
                await consumer.PollAsync(Patience);
                Assert.Empty(consumer.Assignment);
                Assert.Single(Joins(cluster));
            }
        );

    [Theory, InlineData(false), InlineData(true)]
    public void A_cooperative_member_that_is_removed_while_its_listener_runs_joins_again_without_partitions(bool isRevocation) =>
        Run(
            async (world, cluster, client) =>
            {
                bool isRunning = false;
                cluster.Special = (_, request) =>
                    isRunning && request is HeartbeatRequest
                        ? new HeartbeatResponse { ErrorCode = (short)ErrorCode.UnknownMemberId }
                        : null;
                RebalanceCounter told = isRevocation ? new() { Revoking = ListenAsync } : new() { Assigning = ListenAsync };
                await using var consumer = new Consumer(
                    client,
                    Options with
                    {
                        Assignors = [new CooperativeStickyAssignor()],
                        AutoCommit = false,
                    }
                );
                consumer.Subscribe(["a", "b"], told);
                await consumer.PollAsync(Patience);
                if (isRevocation)
                    consumer.Subscribe(["a"], told);
                await consumer.PollAsync(Patience);
                await consumer.PollAsync(Patience);
                Assert.Equal((1, 2), (told.Losses, told.Assignments));
                Assert.Equal(2, Joins(cluster).Count());
                Assert.All(Joins(cluster), static join =>
                    Assert.Empty(ConsumerProtocol.ReadSubscription(join.Protocols[0].Metadata).OwnedPartitions)
                );

                async Task ListenAsync(int number, CancellationToken cancellation)
                {
                    isRunning = number == 1;
                    if (isRunning)
                        await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(10), cancellation);
                    isRunning = false;
                }
            }
        );

    [Fact]
    public void A_topic_that_is_created_after_the_rebalance_is_assigned_although_the_leader_is_not_subscribed_to_it() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client(),
                other = cluster.Client();
            await cluster.FillAsync(client, "a", partitions: 1, records: 1);
            ConsumerOptions options = Options with { AllowTopicCreation = false };
            await using Consumer leader = new(client, options),
                member = new(other, options);
            leader.Subscribe(["a"]);
            Assert.Single(await leader.PollAsync(Patience));
            member.Subscribe(["later"]);
            await Task.WhenAll(leader.PollAsync(Patience), member.PollAsync(Patience));
            await cluster.FillAsync(other, "later", partitions: 1, records: 1);
            Task idle = leader.PollAsync(Patience);
            Assert.Single(await member.PollAsync(Patience));
            await idle;
        });

    [Fact]
    public void Invalid_poll_and_heartbeat_options_are_refused() =>
        Run(
            async (_, _, client) =>
            {
                Assert.Throws<ArgumentOutOfRangeException>(() => new Consumer(client, Options with { PollRecordsMax = 0 }));
                await using var consumer = new Consumer(
                    client,
                    Options with
                    {
                        HeartbeatInterval = TimeSpan.FromSeconds(10),
                        SessionTimeout = TimeSpan.FromSeconds(10),
                    }
                );
                Assert.Throws<InvalidOperationException>(() => consumer.Subscribe(["a"]));
            }
        );

    private static IEnumerable<JoinGroupRequest> Joins(ScriptedCluster cluster) =>
        cluster.Asked.Select(static asked => asked.Request).OfType<JoinGroupRequest>();

    private static void Run(Func<SimulatedWorld, ScriptedCluster, KafkaClient, Task> scenario)
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        cluster.Add("a");
        cluster.Add("b");
        world.Run(
            async () =>
            {
                await using KafkaClient client = cluster.Client(world);
                await scenario(world, cluster, client);
            },
            TimeSpan.FromHours(1)
        );
    }
}
