using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Tests.Replication;

/// <summary>Tests that an error concerns one partition, and for how long.</summary>
public sealed class FollowerErrorTests
{
    [Fact]
    public void A_damaged_batch_stops_only_its_partition_until_it_is_repaired()
    {
        using var cluster = new ReplicaCluster(1);
        cluster.CreateTopic(2, 1, 2, 3);
        cluster.Isolate(1);
        cluster.Append(1, 0, "damaged");
        cluster.Append(1, 1, "a");
        FlipLastByte(cluster);
        cluster.Heal();
        cluster.WaitFor(() => cluster.PartitionOf(1, 1).HighWatermark == 1);
        cluster.Pass(TimeSpan.FromSeconds(5));
        Assert.Empty(cluster.ValuesOf(2));
        Assert.Single(cluster.PartitionOf(1).Log.Damage);
        FlipLastByte(cluster);
        using (SegmentRepair repair = SegmentRepair.Begin(cluster.PartitionOf(1).Log, 0)!)
            Assert.True(repair.Salvage() && repair.Commit());
        cluster.WaitFor(() => cluster.PartitionOf(1).HighWatermark == 1);
        Assert.Equal(["damaged"], cluster.ValuesOf(2));
    }

    [Fact]
    public void A_failed_log_directory_stops_only_its_partitions()
    {
        using var cluster = new ReplicaCluster(2, ("log.dirs", "/data,/spare"));
        cluster.CreateTopic(2, 1, 3);
        string failing = cluster.PartitionOf(3).Log.Directory.Path;
        Assert.NotEqual(failing, cluster.PartitionOf(3, 1).Log.Directory.Path);
        cluster.MachineOf(3).Disk.Faults.FailFlush(pathContains: failing);
        cluster.Append(1, 0, "a");
        cluster.WaitFor(() => cluster.PartitionOf(3).Log.Directory.IsOffline);
        for (int i = 1; i <= 5; i++)
        {
            cluster.Append(1, 1, $"{i}");
            cluster.WaitFor(() => cluster.PartitionOf(1, 1).HighWatermark == i);
        }

        Assert.Equal(0, cluster.PartitionOf(1).HighWatermark);
    }

    /// <summary>Both partitions get records in one response, and then no partition can be fetched until a flush has ended.</summary>
    [Fact]
    public void A_log_directory_whose_flushes_do_not_end_stops_only_its_partitions()
    {
        using var cluster = new ReplicaCluster(5, ("log.dirs", "/data,/spare"));
        cluster.CreateTopic(2, 1, 3);
        string hanging = cluster.PartitionOf(3).Log.Directory.Path;
        Assert.NotEqual(hanging, cluster.PartitionOf(3, 1).Log.Directory.Path);
        cluster.MachineOf(3).Disk.Faults.Rule = operation =>
            operation.Kind is DiskOperationKind.Flush or DiskOperationKind.FlushDirectory
            && operation.Path.StartsWith(hanging, StringComparison.Ordinal)
                ? DiskFailure.Exhausted
                : null;
        cluster.Isolate(1);
        cluster.Append(1, 0, "a");
        cluster.Append(1, 1, "1");
        cluster.Heal();
        cluster.WaitFor(() => cluster.PartitionOf(1, 1).HighWatermark == 1);
        Assert.Equal(0, cluster.PartitionOf(1).HighWatermark);
    }

    /// <summary>One fetcher serves both directories, and waits for the flush that precedes the first append to a new or idle log.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_fetcher_that_waits_for_a_hanging_first_flush_is_replaced(bool isAfterKill)
    {
        using var cluster = new ReplicaCluster(6, ("log.dirs", "/data,/spare"));
        cluster.CreateTopic(2, 1, 3);
        if (isAfterKill)
        {
            cluster.Kill(3);
            cluster.Start(3);
        }

        PartitionLog hanging = cluster.PartitionOf(3).Log;
        Assert.True(hanging.IsFirstAppendSlow);
        Assert.NotSame(hanging.Directory, cluster.PartitionOf(3, 1).Log.Directory);
        TimeSpan? begun = null;
        (TimeSpan Time, bool CanStoreRecords) whenOtherWasCopied = default;
        cluster.MachineOf(3).Disk.BeforeOperation += operation =>
        {
            if (begun is not null || operation.Kind != DiskOperationKind.Flush)
                return;
            // The cluster runs on within the flush, which therefore does not return.
            begun = cluster.Now;
            cluster.Append(1, 1, "1");
            cluster.WaitFor(() => cluster.PartitionOf(1, 1).HighWatermark == 1);
            whenOtherWasCopied = (cluster.Now - begun.Value, hanging.CanStoreRecords);
        };
        cluster.Append(1, 0, "a");
        cluster.WaitFor(() => cluster.PartitionOf(1).HighWatermark == 1);
        Assert.InRange(whenOtherWasCopied.Time, TimeSpan.FromSeconds(8), TimeSpan.FromSeconds(12));
        Assert.False(whenOtherWasCopied.CanStoreRecords);
        Assert.Equal(["a"], cluster.ValuesOf(3));
    }

    /// <summary>Followers often learn of a new leader before it does.</summary>
    [Fact]
    public void Followers_of_a_leader_that_does_not_know_its_epoch_yet_ask_again_soon()
    {
        using var cluster = new ReplicaCluster(3);
        cluster.CreateTopic(1, 1, 2, 3);
        cluster.PublishExcept(
            2,
            new PartitionChangeRecord
            {
                TopicId = ReplicaCluster.Topic,
                PartitionId = 0,
                Leader = 2,
            }
        );
        cluster.Pass(TimeSpan.FromMilliseconds(100));
        cluster.Publish();
        cluster.Append(2, 0, "a");
        TimeSpan begun = cluster.Now;
        cluster.WaitFor(() => cluster.PartitionOf(2).HighWatermark == 1);
        Assert.InRange(cluster.Now - begun, TimeSpan.Zero, TimeSpan.FromMilliseconds(300));
    }

    [Fact]
    public void The_first_write_to_a_new_partition_does_not_wait_for_the_fetch_of_idle_ones()
    {
        using var cluster = new ReplicaCluster(4, ("replica.fetch.wait.max.ms", "20000"));
        cluster.CreateTopic(1, 1, 2, 3);
        cluster.Pass(TimeSpan.FromSeconds(3));
        cluster.Publish(
            new PartitionRecord
            {
                TopicId = ReplicaCluster.Topic,
                PartitionId = 1,
                Replicas = [1, 2, 3],
                Isr = [1, 2, 3],
                Leader = 1,
                LeaderEpoch = 0,
                PartitionEpoch = 0,
                Directories = [default, default, default],
            }
        );
        cluster.Append(1, 1, "a");
        TimeSpan begun = cluster.Now;
        cluster.WaitFor(() => cluster.PartitionOf(1, 1).HighWatermark == 1);
        Assert.InRange(cluster.Now - begun, TimeSpan.Zero, TimeSpan.FromMilliseconds(500));
    }

    // The checksum of the batch covers it.
    private static void FlipLastByte(ReplicaCluster cluster)
    {
        using IFile file = cluster.MachineOf(1).Disk.Open("/data/t-0/00000000000000000000.log", FileOpen.ReadWrite);
        byte[] last = new byte[1];
        file.Read(file.Length - 1, last);
        last[0] ^= 1;
        file.Write(file.Length - 1, last);
    }
}
