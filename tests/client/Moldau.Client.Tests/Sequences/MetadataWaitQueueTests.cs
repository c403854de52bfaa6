using Moldau.Client.Producing;
using Moldau.Client.Tests.Scripted;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Sequences;

/// <summary>Tests how calls that wait for metadata or memory affect other calls.</summary>
public sealed class WaitingCallsTests
{
    private static readonly ProducerOptions Options = new() { Idempotence = false, BlockTimeout = TimeSpan.FromSeconds(5) };

    [Fact]
    public void Records_linger_while_a_flush_waits_for_a_missing_topic() =>
        Run(
            async (world, cluster, client) =>
            {
                await using var producer = new Producer(client, Options with { Linger = TimeSpan.FromMilliseconds(100) });
                await producer.ProduceAsync(Record("t"));
                Task missing = producer.EnqueueAsync(Record("missing")).AsTask();
                Task flush = producer.FlushAsync();
                for (int i = 0; i < 10; i++)
                {
                    await producer.EnqueueAsync(Record("t"));
                    await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(5));
                }

                Assert.Single(cluster.Asked, static asked => asked.Request is ProduceRequest);
                Assert.False(flush.IsCompleted);
                await flush;
                await Assert.ThrowsAsync<KafkaException>(() => missing);
            }
        );

    [Fact]
    public void A_flush_ends_with_the_deliveries_although_a_second_metadata_request_hangs() =>
        Run(
            async (world, cluster, client) =>
            {
                cluster.Topics["t"].Partitions[0].Leader = 2;
                int asked = 0;
                cluster.Special = (broker, request) =>
                {
                    if (request is MetadataRequest && ++asked > 1)
                        cluster.Brokers[broker - 1].IsSilent = true;
                    return null;
                };
                await using var producer = new Producer(client, Options);
                Task[] calls = [producer.EnqueueAsync(Record("t")).AsTask(), producer.EnqueueAsync(Record("t")).AsTask()];
                long start = world.NowTicks;
                await producer.FlushAsync();
                await Task.WhenAll(calls);
                Assert.InRange(TimeSpan.FromTicks(world.NowTicks - start), TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
            }
        );

    [Fact]
    public void Calls_for_a_missing_topic_fail_after_their_own_timeouts() =>
        Run(
            async (world, cluster, client) =>
            {
                await using var producer = new Producer(client, Options);
                List<Task> calls = [];
                long start = world.NowTicks;
                for (int i = 0; i < 4; i++)
                {
                    for (int j = 0; j < 100; j++)
                        calls.Add(FailAsync(TimeSpan.FromSeconds(i)));
                    await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
                }

                await Task.WhenAll(calls);
                Assert.InRange(cluster.Asked.Count(static asked => asked.Request is MetadataRequest), 5, 50);

                async Task FailAsync(TimeSpan called)
                {
                    KafkaException failure = await Assert.ThrowsAsync<KafkaException>(() =>
                        producer.EnqueueAsync(Record("missing")).AsTask()
                    );
                    Assert.Equal(Protocol.ErrorCode.UnknownTopicOrPartition, failure.Code);
                    Assert.InRange(
                        TimeSpan.FromTicks(world.NowTicks - start) - called,
                        Options.BlockTimeout - TimeSpan.FromSeconds(1.5),
                        Options.BlockTimeout
                    );
                }
            }
        );

    [Fact]
    public void A_call_can_wait_for_its_topic_longer_than_unused_topics_are_remembered() =>
        Run(
            async (world, cluster, client) =>
            {
                await using var producer = new Producer(client, Options with { BlockTimeout = Timeout.InfiniteTimeSpan });
                Task call = producer.ProduceAsync(Record("late"));
                await world.Driver.Scheduler.Delay(Limits.UnusedTopicAge + TimeSpan.FromMinutes(2));
                cluster.Add("late");
                await world.Driver.Scheduler.Delay(TimeSpan.FromMinutes(1));
                Assert.True(call.IsCompletedSuccessfully);
            }
        );

    [Fact]
    public void A_cancelled_call_leaves_no_record_behind_an_older_call() =>
        Run(
            async (world, _, client) =>
            {
                await using var producer = new Producer(client, Options);
                Task older = producer.EnqueueAsync(Record("missing")).AsTask();
                using var cancelling = new CancellationTokenSource();
                (Task call, WeakReference value) = Call(producer, cancelling.Token);
                cancelling.Cancel();
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
                // Until then, the methods that have thrown the exception are on the stack.
                await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(1));
                GC.Collect();
                Assert.False(value.IsAlive);
                Assert.False(older.IsCompleted);
                await Assert.ThrowsAsync<KafkaException>(() => older);
            }
        );

    [Fact]
    public void A_call_that_waits_for_memory_does_not_hold_up_other_threads()
    {
        using var play = new ProducerPlay(1, partitions: 1);
        var scheduler = new HookedScheduler(play.World.Driver.Scheduler);
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client(scheduler);
            await using var producer = new Producer(client, new ProducerOptions { BufferBytes = 1000, Linger = TimeSpan.FromMinutes(1) });
            await producer.EnqueueAsync(Record("t"));
            bool hasEnded = false;
            var other = new Thread(() => _ = producer.EnqueueAsync(Record("t")).AsTask());
            // The timer of the call's timeout is created when the buffer was full, before the call queues for memory.
            scheduler.CreatingTimer = () =>
            {
                other.Start();
                hasEnded = other.Join(TimeSpan.FromMinutes(1));
            };
            Task large = producer.EnqueueAsync(Record("t", 950)).AsTask();
            other.Join();
            Assert.True(hasEnded);
            await large;
        });
    }

    private static (Task Call, WeakReference Value) Call(Producer producer, CancellationToken cancellation)
    {
        ProducerRecord record = Record("missing");
        byte[] value = new byte[1];
        return (producer.EnqueueAsync(record with { Value = value }, cancellation).AsTask(), new WeakReference(value));
    }

    private static ProducerRecord Record(string topic, int bytes = 1) => new(topic, new byte[bytes]) { Partition = 0 };

    private static void Run(Func<SimulatedWorld, ScriptedCluster, KafkaClient, Task> scenario)
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world, brokers: 2);
        cluster.Add("t");
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await scenario(world, cluster, client);
        });
    }
}
