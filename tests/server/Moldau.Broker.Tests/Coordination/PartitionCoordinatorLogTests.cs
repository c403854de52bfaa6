using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Coordination;

public sealed class PartitionCoordinatorLogTests
{
    private static readonly TopicPartition Name = new("__consumer_offsets", 0);

    private readonly ThreadPoolScheduler scheduler = new(TimeProvider.System, (_, failure) => throw failure);

    [Fact]
    public async Task A_lack_of_memory_at_any_read_of_the_disk_is_a_storage_error()
    {
        var disk = new SimulatedDisk(1);
        LogStore store = await LogStore.OpenAsync(new LogStoreOptions { Directories = ["/data"] }, disk, scheduler, NullLogger.Instance);
        HostedPartition partition = Host(store);
        using var purgatory = new Purgatory(scheduler.Time);
        var log = new PartitionCoordinatorLog(partition, 0, purgatory);
        Assert.Equal(ErrorCode.None, log.Append(Batches.Of(1, "v")).Error);

        int reads = 0,
            failing = 0;
        disk.Faults.Rule = operation => operation.Kind == DiskOperationKind.Read && ++reads == failing ? DiskFailure.Exhausted : null;
        Assert.Equal(ErrorCode.None, log.Read(0, 1_000).Error);
        int last = reads;
        Assert.True(last > 0);
        for (failing = 1; failing <= last; failing++)
        {
            reads = 0;
            Assert.Equal(ErrorCode.KafkaStorageError, log.Read(0, 1_000).Error);
        }

        disk.Faults.Clear();
        Assert.False(log.Read(0, 1_000).Batches.IsEmpty);
        await store.CloseAsync(clean: false);
    }

    [Fact]
    public async Task A_leader_that_stays_appends_in_its_current_epoch()
    {
        LogStore store = await LogStore.OpenAsync(
            new LogStoreOptions { Directories = ["/data"] },
            new SimulatedDisk(1),
            scheduler,
            NullLogger.Instance
        );
        HostedPartition partition = Host(store);
        using var purgatory = new Purgatory(scheduler.Time);
        var log = new PartitionCoordinatorLog(partition, 0, purgatory);
        Assert.Equal(0, log.Append(Batches.Of(1, "v")).BaseOffset);
        Elect(partition, leader: 1, epoch: 1);
        Assert.True(log.IsLed);
        Assert.Equal(1, log.Append(Batches.Of(1, "v")).BaseOffset);
        Assert.Equal(1, new RecordBatchHeader(log.Read(1, 1_000).Batches.Span).LeaderEpoch.Value);
        await store.CloseAsync(clean: false);
    }

    [Fact]
    public async Task Nothing_is_appended_read_or_committed_after_another_leader()
    {
        LogStore store = await LogStore.OpenAsync(
            new LogStoreOptions { Directories = ["/data"] },
            new SimulatedDisk(1),
            scheduler,
            NullLogger.Instance
        );
        HostedPartition partition = Host(store);
        using var purgatory = new Purgatory(scheduler.Time);
        var former = new PartitionCoordinatorLog(partition, 0, purgatory);
        Assert.Equal(ErrorCode.None, former.Append(Batches.Of(1, "v")).Error);
        Elect(partition, leader: 2, epoch: 1);
        Elect(partition, leader: 1, epoch: 2);
        Assert.False(former.IsLed);
        Assert.Equal(-1, former.HighWatermark);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, former.Append(Batches.Of(1, "v")).Error);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, former.Read(0, 1_000).Error);
        Assert.Equal(
            ErrorCode.NotLeaderOrFollower,
            await former.WaitForCommitAsync(0, TimeSpan.FromMinutes(1), needsReplicas: true, default)
        );

        var current = new PartitionCoordinatorLog(partition, 2, purgatory);
        Assert.Equal(1, current.Append(Batches.Of(1, "v")).BaseOffset);
        Assert.Equal(0, current.HighWatermark);
        await store.CloseAsync(clean: false);
    }

    private static HostedPartition Host(LogStore store)
    {
        var partition = new HostedPartition(
            Name,
            new Uuid(1, 1),
            store.Create(Name, new Uuid(1, 1), LogConfig.Default),
            new BrokerId(1),
            countsFlushedOnly: true
        );
        Elect(partition, leader: 1, epoch: 0);
        return partition;
    }

    private static void Elect(HostedPartition partition, int leader, int epoch) =>
        partition.Apply(
            new PartitionRegistration
            {
                Replicas = [1, 2],
                Directories = [Uuid.Zero, Uuid.Zero],
                Isr = [leader],
                Leader = leader,
                LeaderEpoch = epoch,
                PartitionEpoch = epoch,
            }
        );
}
