using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Tests.Cleaning;

/// <summary>
/// Tests that gaps between cleaned segments are not taken for lost records, whatever has happened to the checkpoint files.
/// </summary>
public sealed class CleanedGapTests
{
    private readonly SimulatedDisk disk = new(1);

    [Theory]
    [InlineData("damaged", OffsetCheckpointFile.RecoveryPoint)]
    [InlineData("missing", OffsetCheckpointFile.RecoveryPoint)]
    [InlineData("missing", OffsetCheckpointFile.RecoveryPoint, OffsetCheckpointFile.Cleaner, OffsetCheckpointFile.HighWatermark)]
    public async Task A_cleaned_log_is_complete_after_a_crash_without_recovery_point(string damage, params string[] names)
    {
        (string[] expected, long end) = await CleanedAsync();
        foreach (string name in names)
        {
            disk.DeleteFile($"/data/{name}");
            if (damage == "missing")
                continue;
            using IFile file = disk.Open($"/data/{name}", FileOpen.CreateEmpty);
            file.Write(0, "0\n1\nt 0"u8);
        }

        await AssertWholeAsync(expected, end);
    }

    [Fact]
    public async Task A_recovery_point_below_the_clean_part_does_not_truncate_the_log()
    {
        (string[] expected, long end) = await CleanedAsync();
        OffsetCheckpointFile.Write(disk, "/data", OffsetCheckpointFile.RecoveryPoint, [new(new TopicPartition("t", 0), 1)]);
        await AssertWholeAsync(expected, end);
    }

    private async Task<(string[] Contents, long End)> CleanedAsync()
    {
        CompactedLog log = await CompactedLog.New(disk, CompactedLog.Config with { SegmentBytes = 700 });
        string value = new('v', 100);
        for (int i = 0; i < 20; i++)
        {
            log.Write(($"k{i}", value));
            log.Write(("often", value));
        }

        log.Roll();
        Assert.Equal(1, await log.Store.Clean());
        Assert.True(log.Log.SegmentCount > 5);
        (string[], long) left = (log.Contents(), log.Log.LogEndOffset);
        await log.Store.Close(clean: false);
        return left;
    }

    private async Task AssertWholeAsync(string[] expected, long end)
    {
        await using TestStore store = await TestStore.Open(disk, "/data");
        var log = new CompactedLog(store, store["t", 0]);
        Assert.Equal(21, expected.Length);
        Assert.Equal(expected, log.Contents());
        Assert.Equal(end, log.Log.LogEndOffset.Value);
    }
}
