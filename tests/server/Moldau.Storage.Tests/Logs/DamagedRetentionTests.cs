using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Storage.Tests.Logs;

/// <summary>Tests that damage makes no segment look older. The first one has old records, and then a new one.</summary>
public sealed class DamagedRetentionTests
{
    private const string First = "/data/t-0/00000000000000000000";
    private const long RetentionMs = 3_600_000;

    private static readonly LogConfig Config = new() { RetentionMs = RetentionMs, IndexIntervalBytes = 1 };
    private static readonly long Now = TestStore.Epoch.ToUnixTimeMilliseconds(),
        Old = Now - (2 * RetentionMs);

    private readonly SimulatedDisk disk = new(1);

    [Theory]
    [InlineData(12)]
    [InlineData(5)]
    [InlineData(24)]
    public async Task A_segment_whose_time_index_has_lost_its_end_is_kept(int lostBytes)
    {
        await WriteAsync();
        Shorten(".timeindex", lostBytes);
        await AssertKeptUntilDueAsync();
    }

    [Fact]
    public async Task A_segment_that_has_lost_its_newest_record_waits_for_the_next_segment()
    {
        await WriteAsync();
        Shorten(".log", TestBatch.Of(Now, "a").Length);
        await AssertKeptUntilDueAsync();
    }

    [Fact]
    public async Task A_segment_with_a_damaged_batch_and_without_indexes_waits_for_the_next_segment()
    {
        await WriteAsync();
        using (IFile file = disk.Open(First + ".log", FileOpen.ReadWrite))
            file.Write(file.Length - 2, [99]);
        disk.DeleteFile(First + ".timeindex");
        await AssertKeptUntilDueAsync();
    }

    private async Task WriteAsync()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        PartitionLog log = store.Create("t", Config);
        foreach (long timestampMs in (long[])[Old, Old + 1, Old + 2, Now])
            log.AppendAsLeader(TestBatch.Of(timestampMs, "a"), new AppendContext((LeaderEpoch)0));
        log.Roll();
        log.AppendAsLeader(TestBatch.Of(Now, "a"), new AppendContext((LeaderEpoch)0));
        log.SetHighWatermark(log.LogEndOffset);
        await store.Close();
    }

    private void Shorten(string suffix, int bytes)
    {
        using IFile file = disk.Open(First + suffix, FileOpen.ReadWrite);
        file.SetLength(file.Length - bytes);
    }

    private async Task AssertKeptUntilDueAsync()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Config);
        PartitionLog log = store["t", 0];
        Assert.Equal((0, 0), (log.DeleteOldSegments(), log.LogStartOffset.Value));

        store.Time.Advance(TimeSpan.FromMilliseconds(RetentionMs + 1));
        log.DeleteOldSegments();
        Assert.Equal(5, log.LogStartOffset.Value);
    }
}
