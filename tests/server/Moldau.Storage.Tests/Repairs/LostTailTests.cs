using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Simulation.Disk;
using Moldau.Storage.Directories;
using Moldau.Storage.Tiers;

namespace Moldau.Storage.Tests.Repairs;

/// <summary>Takes the end from a log, or is about to.</summary>
public sealed class LostTailTests
{
    private readonly SimulatedDisk disk = new(1);

    [Fact]
    public async Task What_replaces_the_end_does_not_count_as_compacted()
    {
        LogConfig config = new() { Compact = true, Delete = false };
        await WriteAsync(config, valueBytes: 10);
        string[] kept = ["/data/meta.properties", "/data/cleaner-offset-checkpoint", "/data/t-0/partition.metadata"];
        Assert.Contains(kept[1], disk.Damage.ListFiles());
        foreach (string path in disk.Damage.ListFiles().Except(kept))
            disk.Damage.Lose(path);

        await using TestStore store = await TestStore.Open(disk, "/data", config);

        Assert.Equal((0, 0), (store["t", 0].LogEndOffset.Value, new LocalPart(store["t", 0]).CleanedTo));
    }

    [Fact]
    public async Task A_copy_of_the_end_is_not_begun_without_the_space_for_it()
    {
        await WriteAsync(LogConfig.Default, valueBytes: 500_000);
        disk.CapacityBytes = disk.Damage.ListFiles().Sum(path => (long)disk.Damage.Read(path).Length) + 1_000_000;
        await using TestStore store = await TestStore.Open(disk, "/data", LogConfig.Default);
        disk.Faults.Rule = static each =>
        {
            Assert.DoesNotContain("-stray", each.Path, StringComparison.Ordinal);
            return null;
        };

        Assert.Throws<LogUnavailableException>(() => StrayTail.Keep(store["t", 0], 0));

        Assert.Empty(store.Failures);
    }

    private async Task WriteAsync(LogConfig config, int valueBytes)
    {
        TestStore store = await TestStore.Open(disk, "/data", config);
        PartitionLog log = store.Create("t", config);
        for (int offset = 0; offset < 4; offset++)
        {
            using var batch = new RecordBatchBuilder(new RecordBatchOptions());
            batch.Append(TestStore.Epoch.ToUnixTimeMilliseconds(), "key"u8.ToArray(), new byte[valueBytes]);
            Assert.Equal(
                ErrorCode.None,
                log.AppendAsLeader(batch.BuildArray(), new AppendContext((LeaderEpoch)0, AppendOrigin.Client, 13)).Error
            );
        }

        log.Roll();
        log.SetHighWatermark(log.LogEndOffset);
        Assert.Equal(config.Compact ? 1 : 0, await store.Clean());
        await store.Close();
    }
}
