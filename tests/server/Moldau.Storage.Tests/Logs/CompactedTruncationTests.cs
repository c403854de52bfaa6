using Moldau.Protocol;
using Moldau.Simulation.Disk;

namespace Moldau.Storage.Tests.Logs;

public sealed class CompactedTruncationTests
{
    // After an unclean election the cut can follow offsets that the cleaner has emptied. Recovery would miss them below its point.
    [Theory]
    [InlineData(3, 1)]
    [InlineData(2, 1)]
    [InlineData(4, 4)]
    public async Task A_truncated_log_ends_with_its_last_batch(long offset, long end)
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t", new LogConfig { Compact = true });
        foreach (long kept in (long[])[0, 3, 4])
            log.AppendAsFollower(TestBatch.At(kept, 0, TestStore.Epoch.ToUnixTimeMilliseconds(), "a"));
        Assert.Equal(ErrorCode.None, log.TruncateTo((Offset)offset));
        Assert.Equal(end, log.LogEndOffset.Value);
    }
}
