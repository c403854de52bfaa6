using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Integrity;
using Moldau.Storage.Segments;
using Moldau.Storage.Tests.Cleaning;

namespace Moldau.Storage.Tests.Logs;

/// <summary>Tests that a segment that is lost with its indexes is told from one that retention or the cleaner has removed.</summary>
public sealed class LostSegmentTests
{
    // Each segment is a group of its own for the cleaner.
    private static readonly LogConfig Compacted = CompactedLog.Config with { SegmentBytes = 200 };

    private readonly SimulatedDisk disk = new(1);

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(false, 2)]
    [InlineData(true, 2)]
    public async Task A_compacted_segment_that_is_lost_with_all_its_files_is_damage(bool clean, long first)
    {
        CompactedLog log = await WriteCleanedAsync();
        await log.Store.Close(clean);
        Lose(first, "");

        Assert.Equal([(first, first + 2, DamageKind.Missing)], await DamageAsync(Compacted));
    }

    // The rest cannot be told from an earlier version of the file.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_compacted_segment_that_has_lost_its_last_batch_and_its_indexes_is_damaged_whole(bool clean)
    {
        CompactedLog log = await WriteCleanedAsync();
        int half = log.Log.State.Segments[1].Size / 2;
        await log.Store.Close(clean);
        Lose(2, "index");
        disk.Damage.Shorten($"/data/t-0/{SegmentNames.File(2, SegmentNames.Log)}", half);

        Assert.Equal([(2, 4, DamageKind.Foreign)], await DamageAsync(Compacted));
    }

    [Fact]
    public async Task An_emptied_checkpoint_is_not_taken_for_that_of_another_program()
    {
        CompactedLog log = await WriteCleanedAsync();
        await log.Store.Close(clean: false);
        Lose(2, "");
        disk.Damage.Shorten("/data/" + OffsetCheckpointFile.RecoveryPoint, 0);

        Assert.Equal([(2, 4, DamageKind.Missing)], await DamageAsync(Compacted));
    }

    [Fact]
    public async Task A_first_segment_that_is_lost_twice_stays_damage()
    {
        CompactedLog log = await WriteCleanedAsync();
        await log.Store.Close(clean: false);
        Lose(0, "");
        await DamageAsync(Compacted);
        Lose(0, "");
        disk.DeleteFile("/data/" + CleanShutdownFile.Name);

        Assert.Equal([(0, 2)], (await DamageAsync(Compacted)).Select(static range => (range.Item1, range.Item2)));
    }

    [Fact]
    public async Task The_log_start_stays_if_a_first_segment_that_the_cleaner_has_emptied_is_lost()
    {
        CompactedLog log = await WriteAsync(Compacted);
        log.Write(("k0", "2"), ("k1", "2"));
        log.Roll();
        await log.Store.Clean();
        log.Log.Directory.Deletions.Run(long.MaxValue);
        Assert.Equal(0, log.Log.State.Segments[0].Size);
        await log.Store.Close(clean: false);
        Lose(0, "");

        await using TestStore store = await TestStore.Open(disk, "/data", Compacted);
        Assert.Equal((0, 0), (store["t", 0].LogStartOffset.Value, store["t", 0].Damage.Count));
    }

    [Fact]
    public async Task What_the_cleaner_has_replaced_does_not_explain_a_lost_first_segment()
    {
        CompactedLog log = await WriteAsync(Compacted);
        log.Write(("k0", "2"));
        log.Roll();
        await log.Store.Clean();
        await log.Store.Close(clean: false);
        Lose(0, ".log");
        Lose(0, "index");

        Assert.Equal([(0, 2, DamageKind.Missing)], await DamageAsync(Compacted));
    }

    [Fact]
    public async Task The_first_local_segment_of_a_tiered_log_is_missed_after_a_crash()
    {
        LogConfig tiered = Compacted with { Compact = false, IsTiered = true };
        CompactedLog log = await WriteAsync(tiered);
        await log.Store.Close(clean: false);
        Lose(0, "");

        Assert.Equal([(0, 2, DamageKind.Missing)], await DamageAsync(tiered));
    }

    [Fact]
    public async Task What_another_program_has_cleaned_is_no_damage()
    {
        CompactedLog log = await WriteCleanedAsync();
        await log.Store.Close();
        Lose(2, "");
        AtomicFile.Write(disk, "/data", OffsetCheckpointFile.HighWatermark, "0\n1\nt 0 8\n");

        Assert.Empty(await DamageAsync(Compacted));
        Assert.Empty(await DamageAsync(Compacted));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_retention_has_removed_is_no_damage_after_a_power_cut(bool isDeleted)
    {
        LogConfig config = Compacted with { Compact = false, Delete = true, RetentionBytes = 200 };
        CompactedLog log = await WriteAsync(config);
        Assert.True(log.Log.DeleteOldSegments() > 0);
        if (isDeleted)
            log.Log.Directory.Deletions.Run(long.MaxValue);
        disk.FlushDirectory("/data/t-0");
        await log.Store.Close(clean: false);
        disk.PowerCut();

        Assert.Empty(await DamageAsync(config));
    }

    private async Task<CompactedLog> WriteCleanedAsync()
    {
        CompactedLog log = await WriteAsync(Compacted);
        Assert.Equal(1, await log.Store.Clean());
        log.Log.Directory.Deletions.Run(long.MaxValue);
        return log;
    }

    // Four closed segments with two batches each.
    private async Task<CompactedLog> WriteAsync(LogConfig config)
    {
        CompactedLog log = await CompactedLog.New(disk, config);
        for (int i = 0; i < 8; i += 2)
        {
            log.Write(($"k{i}", "1"));
            log.Write(($"k{i + 1}", "1"));
            log.Roll();
        }

        return log;
    }

    private void Lose(long first, string ending)
    {
        foreach (string name in disk.ListFiles("/data/t-0"))
        {
            if (name.StartsWith(SegmentNames.File(first, "."), StringComparison.Ordinal) && name.EndsWith(ending, StringComparison.Ordinal))
                disk.Damage.Lose($"/data/t-0/{name}");
        }
    }

    private async Task<(long, long, DamageKind)[]> DamageAsync(LogConfig config)
    {
        await using TestStore store = await TestStore.Open(disk, "/data", config);
        return [.. store["t", 0].Damage.Select(static range => (range.From, range.To, range.Kind))];
    }
}
