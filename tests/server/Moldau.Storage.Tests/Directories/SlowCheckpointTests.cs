using Moldau.Protocol;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;

namespace Moldau.Storage.Tests.Directories;

public sealed class SlowCheckpointTests
{
    [Theory]
    [InlineData(OffsetCheckpointFile.RecoveryPoint)]
    [InlineData(OffsetCheckpointFile.HighWatermark)]
    public async Task The_offsets_are_stored_while_a_checkpoint_still_writes_snapshots(string file)
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog[] logs =
        [
            .. Enumerable.Range(0, Limits.SnapshotGroupLogs).Select(i => store.Create($"first{i}")),
            store.Create("last"),
        ];
        foreach (PartitionLog log in logs)
        {
            log.AppendAsLeader(TestBatch.Of(5, "value"), new AppendContext((LeaderEpoch)0));
            log.SetHighWatermark(log.LogEndOffset);
            lock (log.State.Gate)
                log.State.Recovery.BytesSinceSnapshot = Limits.RecoveryScanBytesMax + (log == logs[^1] ? 0 : 1);
        }

        // A checkpoint may save more logs the longer ago the previous one was.
        store.Time.Advance(TimeSpan.FromSeconds(20));
        SimulatedDisk? killed = null;
        disk.BeforeOperation += operation =>
        {
            if (operation.Path.StartsWith("/data/first0-0/", StringComparison.Ordinal))
                store.Time.Advance(TimeSpan.FromMilliseconds(500));
            else if (operation.Path.StartsWith("/data/last-0/", StringComparison.Ordinal))
                killed ??= disk.Clone(1);
        };
        logs[0].Directory.Checkpoints.WriteRecoveryPoints();

        Assert.Equal(Enumerable.Repeat(1L, logs.Length), OffsetCheckpointFile.Read(killed!, "/data", file).Values);
    }
}
