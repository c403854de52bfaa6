using Moldau.Protocol;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Tests.Directories;

/// <summary>
/// Deletes a topic and creates it again in another directory. Whatever a crash undoes, the node finds one log that it can start with.
/// </summary>
public sealed class RecreationTests
{
    private const string Directories = "/one,/two";
    private static readonly TopicPartition Partition = new("t", 0);
    private static readonly Uuid Old = new(1, 1),
        New = new(1, 2);

    [Fact]
    public async Task A_deleted_log_does_not_reappear_beside_its_successor_after_a_power_cut()
    {
        for (ulong fate = 0; fate < 40; fate++)
        {
            var disk = new SimulatedDisk(fate);
            await using (TestStore store = await TestStore.Open(disk, Directories))
            {
                Append(store.Logs.Create(Partition, Old, LogConfig.Default), "old");
                store.Logs.Delete(Partition);
                store.Logs.Prefer(Partition, store.Logs.Directories[1]);
                PartitionLog made = store.Logs.Create(Partition, New, LogConfig.Default);
                Assert.Equal("/two", made.Directory.Path);
                Append(made, "new");
            }

            disk.PowerCut();
            await using TestStore again = await TestStore.Open(disk, Directories);
            PartitionLog log = again["t", 0];
            Assert.Equal((New, 1L), (log.TopicId, log.LogEndOffset.Value));
        }
    }

    [Fact]
    public async Task A_log_created_by_a_killed_node_survives_a_power_cut_after_an_acknowledged_append()
    {
        for (ulong fate = 0; fate < 40; fate++)
        {
            var disk = new SimulatedDisk(fate);
            TestStore killed = await TestStore.Open(disk, Directories);
            killed.Logs.Create(Partition, Old, LogConfig.Default);
            disk.Kill();
            await using (TestStore store = await TestStore.Open(disk, Directories))
                Append(store["t", 0], "kept");
            disk.PowerCut();
            await using TestStore again = await TestStore.Open(disk, Directories);
            Assert.Equal(1, again["t", 0].LogEndOffset.Value);
        }
    }

    [Fact]
    public async Task A_log_deleted_by_a_killed_node_does_not_reappear_beside_its_successor()
    {
        for (ulong fate = 0; fate < 40; fate++)
        {
            var disk = new SimulatedDisk(fate);
            TestStore killed = await TestStore.Open(disk, Directories);
            Append(killed.Logs.Create(Partition, Old, LogConfig.Default), "old");
            killed.Logs.Delete(Partition);
            disk.Kill();
            await using (TestStore store = await TestStore.Open(disk, Directories))
            {
                store.Logs.Prefer(Partition, store.Logs.Directories[1]);
                Append(store.Logs.Create(Partition, New, LogConfig.Default), "new");
            }

            disk.PowerCut();
            await using TestStore again = await TestStore.Open(disk, Directories);
            Assert.Equal((New, 1L), (again["t", 0].TopicId, again["t", 0].LogEndOffset.Value));
        }
    }

    [Fact]
    public async Task A_power_cut_during_a_deletion_leaves_the_whole_log_or_nothing()
    {
        for (ulong fate = 0; fate < 100; fate++)
        {
            var disk = new SimulatedDisk(fate);
            TestStore store = await TestStore.Open(disk, "/one");
            PartitionLog log = store.Logs.Create(Partition, Old, new LogConfig { SegmentBytes = 100, FileDeleteDelayMs = 0 });
            for (int i = 0; i < 3; i++)
                Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Of(5, "kept"), new AppendContext((LeaderEpoch)0)).Error);
            store.Logs.Delete(Partition);
            store.Logs.Directories[0].ReclaimSpace();
            disk.PowerCut();
            await using TestStore again = await TestStore.Open(disk, "/one");
            if (again.Logs.Find(Partition) is { } left)
                Assert.Equal((0, 3), (left.LogStartOffset.Value, left.LogEndOffset.Value));
        }
    }

    [Fact]
    public async Task A_checkpoint_that_waited_while_a_log_was_created_again_has_no_offset_of_the_old_one()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/one");
        Append(store.Logs.Create(Partition, Old, LogConfig.Default), "old");
        LogDirectory directory = store.Logs.Directories[0];
        var writer = new Thread(directory.Checkpoints.WriteRecoveryPointFile);
        lock (directory.CheckpointGate)
        {
            writer.Start();
            Assert.True(SpinWait.SpinUntil(() => writer.ThreadState.HasFlag(ThreadState.WaitSleepJoin), TimeSpan.FromMinutes(5)));
            store.Logs.Delete(Partition);
            store.Logs.Create(Partition, New, LogConfig.Default);
        }

        Assert.True(writer.Join(TimeSpan.FromMinutes(5)));
        Assert.Equal(0, OffsetCheckpointFile.Read(disk, "/one", OffsetCheckpointFile.RecoveryPoint)[Partition]);
    }

    private static void Append(PartitionLog log, string value)
    {
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Of(5, value), new AppendContext((LeaderEpoch)0)).Error);
        Assert.Equal(1, log.FlushedOffset.Value);
    }
}
