using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Storage.Tests.Crash;

/// <summary>
/// Records that were removed from the end of a log, and others of the same size in their place: after a power cut, a sector of the disk has
/// the one or the other. Batches of both kinds in one log would stay there, because the follower asks its leader only for what comes after
/// them.
/// </summary>
public sealed class RemovedRecordsTests
{
    private const int Batches = 40,
        Kept = 3;
    private const char Removed = 'r',
        Later = 'l';
    private static readonly LogConfig Small = new() { SegmentBytes = 4000, RetentionMs = -1 };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_power_cut_removed_records_are_not_among_later_ones(bool isFlushed)
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data", Small, FlushPolicy.PageCache);
        PartitionLog log = store.Create("t");
        for (int i = 0; i < Batches; i++)
            log.AppendAsFollower(Batch(i, Removed));
        if (isFlushed)
            log.RequestFlush();
        log.TruncateTo((Offset)Kept);
        await AssertNoneReturns(disk, Kept);
        for (int i = Kept; i < Batches; i++)
        {
            log.AppendAsFollower(Batch(i, Later));
            await AssertNoneReturns(disk, Kept);
        }
    }

    [Fact]
    public async Task After_two_power_cuts_records_that_the_first_one_has_damaged_are_not_among_later_ones()
    {
        for (ulong seed = 1; seed <= 50; seed++)
        {
            var disk = new SimulatedDisk(seed);
            await using TestStore before = await TestStore.Open(disk, "/data", Small, FlushPolicy.PageCache);
            PartitionLog log = before.Create("t");
            for (int i = 0; i < Batches; i++)
                log.AppendAsFollower(Batch(i, Removed));
            disk.PowerCut();
            await using TestStore after = await TestStore.Open(disk, "/data", Small, FlushPolicy.PageCache);
            if (after.Logs.Find(new TopicPartition("t", 0)) is not { } left)
                continue;
            int kept = (int)left.LogEndOffset.Value;
            for (int i = kept; i < Batches; i++)
                left.AppendAsFollower(Batch(i, Later));
            await AssertNoneReturns(disk, kept);
        }
    }

    [Fact]
    public async Task Records_that_a_killed_process_has_removed_are_not_among_later_ones()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore before = await TestStore.Open(disk, "/data", LogConfig.Default, FlushPolicy.PageCache);
        PartitionLog log = before.Create("t");
        for (int i = 0; i < Batches; i++)
            log.AppendAsFollower(Batch(i, Removed));
        log.RequestFlush();
        disk.Kill();
        using (IFile file = disk.Open("/data/t-0/00000000000000000000.log", FileOpen.ReadWrite))
            file.SetLength(Kept * Batch(0, Removed).Length);
        await using TestStore after = await TestStore.Open(disk, "/data", LogConfig.Default, FlushPolicy.PageCache);
        Assert.Equal(Kept, after["t", 0].LogEndOffset.Value);
        for (int i = Kept; i < Batches; i++)
        {
            after["t", 0].AppendAsFollower(Batch(i, Later));
            await AssertNoneReturns(disk, Kept);
        }
    }

    private static byte[] Batch(int offset, char value) => TestBatch.At(offset, value == Later ? 5 : 4, 5, new string(value, 200));

    private static async Task AssertNoneReturns(SimulatedDisk disk, int kept)
    {
        for (ulong fate = 1; fate <= 20; fate++)
        {
            SimulatedDisk image = disk.Clone(fate);
            image.PowerCut();
            await using TestStore store = await TestStore.Open(image, "/data", Small);
            if (store.Logs.Find(new TopicPartition("t", 0)) is not { } log)
                continue;
            string values = string.Concat(LogReading.Consume(log, log.LogEndOffset).Select(static record => (char)record.Value![0]));
            Assert.True(values.LastIndexOf(Removed) < kept || !values.Contains(Later, StringComparison.Ordinal), $"fate {fate}: {values}");
        }
    }
}
