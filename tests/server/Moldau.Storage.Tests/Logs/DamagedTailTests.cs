using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Integrity;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Tests.Logs;

public sealed class DamagedTailTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)0);

    // The last byte of a record without headers is 0, as is the first one of the next batch.
    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    public async Task A_batch_that_is_appended_after_one_that_is_cut_off_stays_intact(int missingBytes)
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore first = await TestStore.Open(disk, "/data"))
        {
            PartitionLog written = first.Create("t");
            written.AppendAsLeader(TestBatch.Sized(100), Client);
            written.AppendAsLeader(TestBatch.Sized(100), Client);
            await first.Close();
        }

        using (IFile file = disk.Open($"/data/t-0/{SegmentNames.File(0, SegmentNames.Log)}", FileOpen.ReadWrite))
            file.SetLength(file.Length - missingBytes);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store["t", 0];

        Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Sized(100), Client).Error);

        Assert.All(log.State.Segments, segment => SegmentInspection.Run(log.State, segment));
        Assert.Equal([(1L, 2L)], log.State.Damage.Ranges.Select(static range => (range.From, range.To)));
    }
}
