using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Simulation.Disk;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Partitions;

public sealed class HostedPartitionTests
{
    private static readonly TopicPartition Name = new("t", 0);
    private static readonly Uuid Topic = new(1, 1);

    /// <summary>
    /// A client that sees the new high watermark may delete records up to it at once. If the log did not have it yet, the response would be
    /// OFFSET_OUT_OF_RANGE.
    /// </summary>
    [Fact]
    public async Task The_log_gets_a_new_high_watermark_before_clients_see_it()
    {
        var clock = new HookedClock();
        var scheduler = new ThreadPoolScheduler(clock, (_, failure) => throw failure);
        LogStore store = await LogStore.OpenAsync(
            new LogStoreOptions { Directories = ["/data"], FlushPolicy = FlushPolicy.PageCache },
            new SimulatedDisk(1),
            scheduler,
            NullLogger.Instance
        );
        PartitionLog log = store.Create(Name, Topic, LogConfig.Default);
        var partition = new HostedPartition(Name, Topic, log, new BrokerId(1), countsFlushedOnly: false);
        partition.Apply(
            new PartitionRegistration
            {
                Replicas = [1],
                Directories = [Uuid.Zero],
                Isr = [1],
                Leader = 1,
                LeaderEpoch = 0,
                PartitionEpoch = 0,
            }
        );
        log.AppendAsLeader(Batches.Of(clock.GetUtcNow().ToUnixTimeMilliseconds(), "v"), new AppendContext(new LeaderEpoch(0)));

        long visible = -1;
        var publisher = new Thread(partition.Appended);
        clock.OnNextRead(() =>
        {
            publisher.Start();
            // The thread blocks on the lock of the log, which this thread holds.
            SpinWait.SpinUntil(() => (publisher.ThreadState & (ThreadState.WaitSleepJoin | ThreadState.Stopped)) != 0);
            visible = partition.HighWatermark;
        });
        // Roll reads the clock while it holds the lock of the log.
        log.Roll();
        publisher.Join();

        Assert.Equal((0L, 1L), (visible, partition.HighWatermark));
        await store.CloseAsync(clean: false);
    }

    /// <summary>The system clock with an action that runs at the next read.</summary>
    private sealed class HookedClock : TimeProvider
    {
        private Action? next;

        public void OnNextRead(Action action) => next = action;

        public override DateTimeOffset GetUtcNow()
        {
            Interlocked.Exchange(ref next, null)?.Invoke();
            return base.GetUtcNow();
        }
    }
}
