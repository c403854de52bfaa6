using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Replication;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Requests.Pipeline;
using Moldau.Broker.Tests.Scheduling;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Disk;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Replication;

/// <summary>Tests when a fetcher on node 1 fetches partitions that wait for a flush. Node 2 leads them.</summary>
public sealed class ReplicaFetcherTests
{
    private static readonly Uuid Topic = new(1, 1);

    [Fact]
    public void A_partition_is_fetched_at_once_after_its_flush() =>
        Run(
            async (world, fetcher, partitions, _, begun) =>
            {
                fetcher.Add(partitions[0]);
                fetcher.Wake();
                await world.Scheduler.Delay(TimeSpan.FromMilliseconds(1));
                Assert.False(begun.IsCompleted);
                long flushed = world.Scheduler.Time.GetTimestamp();
                EndFlush(fetcher, partitions[0]);
                await begun;
                Assert.InRange(world.Scheduler.Time.GetElapsedTime(flushed).TotalMilliseconds, 0, 1);
            }
        );

    /// <summary>The flush of the first partition ends after the fetcher has left it out, and before it has looked at all others.</summary>
    [Fact]
    public void A_partition_whose_flush_ends_while_partitions_are_collected_does_not_wait_for_records_of_others() =>
        Run(
            async (_, fetcher, partitions, asked, _) =>
            {
                foreach (FollowedPartition partition in partitions)
                    fetcher.Add(partition);
                // The fetcher finds the unflushed record and requests a flush, which ends during the call.
                partitions[1].Partition.Follower.AppendAsFollower(Batches.Of(0, "a"), new LeaderEpoch(0));
                fetcher.Wake();
                (int[] fetched, int maxWaitMs) = await asked;
                Assert.Equal([1], fetched);
                Assert.Equal(0, maxWaitMs);
            }
        );

    /// <summary>
    /// Runs a scenario with two partitions, of which the first waits for a flush until the second is flushed or the test calls
    /// <see cref="EndFlush"/>.
    /// </summary>
    private static void Run(
        Func<ServerWorld, ReplicaFetcher, FollowedPartition[], Task<(int[] Partitions, int MaxWaitMs)>, Task, Task> scenario
    )
    {
        TaskCompletionSource<(int[] Partitions, int MaxWaitMs)> asked = new();
        TaskCompletionSource begun = new();
        ServerWorld.Run(
            async world =>
            {
                // Flushes end within the call that requests them.
                var inline = new ManualScheduler();
                LogStore store = await LogStore.OpenAsync(
                    new LogStoreOptions { Directories = ["/data"], FlushPolicy = FlushPolicy.PageCache },
                    new SimulatedDisk(1),
                    inline,
                    NullLogger.Instance
                );
                var node = NodeOptions.Parse([new("node.id", "1")]);
                var throttles = new ReplicationThrottleUpdater(1, node.Values, world.Scheduler.Time);
                var options = new ReplicaFetcherOptions(node);
                var services = new FollowerServices(
                    options,
                    throttles.Follower,
                    ReplicaHost.NewApplier(world.Scheduler, NullLogger.Instance),
                    world.Scheduler,
                    NullLogger.Instance
                );
                MetadataImage image = ImageOf(world.Address);
                var leader = new LeaderConnection(
                    new BrokerId(2),
                    0,
                    options,
                    () =>
                    {
                        begun.TrySetResult();
                        return image;
                    },
                    static () => 1,
                    world.Transport,
                    world.Scheduler
                );
                var fetcher = new ReplicaFetcher(leader, services);
                FollowedPartition[] partitions = [Follow(store, inline, fetcher, 0), Follow(store, inline, fetcher, 1)];
                partitions[0].IsSavingStart = true;
                var events = new LogEvents(new PartitionTable(), new TopicPartition("none", 0), static _ => { }, NullLogger.Instance);
                events.PartitionFlushed += _ =>
                {
                    fetcher.Flushed(partitions[1]);
                    EndFlush(fetcher, partitions[0]);
                };
                store.Listener = events;
                await scenario(world, fetcher, partitions, asked.Task, begun.Task);
                await fetcher.StopAsync();
                await store.CloseAsync(clean: false);
            },
            [new ScriptedHandler<ApiVersionsRequest, ApiVersionsResponse>(ApiKey.ApiVersions, static context =>
                {
                    context.Response.ApiKeys.Add(new() { ApiKey = (short)ApiKey.Fetch, MaxVersion = 17 });
                    return ValueTask.CompletedTask;
                }), new ScriptedHandler<FetchRequest, FetchResponse>(ApiKey.Fetch, context =>
                {
                    asked.TrySetResult(
                        (
                            [
                                .. context
                                    .Request.Topics.SelectMany(static topic => topic.Partitions)
                                    .Select(static partition => partition.Partition),
                            ],
                            context.Request.MaxWaitMs
                        )
                    );
                    return ValueTask.CompletedTask;
                })]
        );
    }

    // A partition that saves a new start of its log waits for that as for a flush.
    private static void EndFlush(ReplicaFetcher fetcher, FollowedPartition partition)
    {
        partition.IsSavingStart = false;
        fetcher.Flushed(partition);
    }

    private static FollowedPartition Follow(LogStore store, ManualScheduler scheduler, ReplicaFetcher fetcher, int number)
    {
        var name = new TopicPartition("t", number);
        var replication = new ReplicationServices(new PublishedBrokers(new MetadataCache()), static (_, _) => { }, scheduler.Time, 1000);
        var partition = new HostedPartition(
            name,
            Topic,
            store.Create(name, Topic, LogConfig.Default),
            new BrokerId(1),
            countsFlushedOnly: true,
            replication
        );
        partition.Apply(
            new PartitionRegistration
            {
                Replicas = [1, 2],
                Directories = [Uuid.Zero, Uuid.Zero],
                Isr = [1, 2],
                Leader = 2,
                LeaderEpoch = 0,
                PartitionEpoch = 0,
            }
        );
        return new FollowedPartition(partition, new BrokerId(2), new LeaderEpoch(0)) { Fetcher = fetcher };
    }

    private static MetadataImage ImageOf((string Host, int Port) leader)
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        delta.Replay(
            new RegisterBrokerRecord
            {
                BrokerId = 2,
                Fenced = false,
                EndPoints =
                [
                    new()
                    {
                        Name = "PLAINTEXT",
                        Host = leader.Host,
                        Port = (ushort)leader.Port,
                    },
                ],
            }
        );
        return delta.Apply(MetadataProvenance.Empty);
    }
}
