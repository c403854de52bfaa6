using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation;
using Moldau.Simulation.Disk;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Tests.Logs;

/// <summary>Tests segments with offsets that an index entry cannot represent, as Kafka's cleaner once created them (KAFKA-6264).</summary>
public sealed class SplitSegmentTests
{
    private const long Far = 3_000_000_000,
        Farther = 6_000_000_000;
    private static readonly AppendContext Client = new((LeaderEpoch)0);

    [Fact]
    public async Task After_a_crash_the_segment_is_split_without_loss()
    {
        SimulatedDisk disk = Adopted();
        for (int start = 0; start < 3; start++)
        {
            await using TestStore store = await TestStore.Open(disk, "/data");
            AssertWhole(store["t", 0]);
            Assert.Equal([0, Far, Farther + 7], store["t", 0].State.Segments.Select(static segment => segment.BaseOffset));
            Assert.Equal(Far + 5, store["t", 0].OffsetForTimestamp(1003)!.Value.Offset.Value);
            await store.Close(clean: start == 1);
        }
    }

    [Fact]
    public async Task A_power_cut_at_any_moment_of_the_split_loses_nothing()
    {
        bool finished = false;
        for (long cut = 1; !finished; cut++)
        {
            SimulatedDisk disk = Adopted().Clone((ulong)cut);
            disk.CutAt(disk.OperationCount + cut);
            finished = await OpensBeforeTheCut(disk);
            disk.PowerCut();
            await using TestStore store = await TestStore.Open(disk, "/data");
            AssertWhole(store["t", 0]);
            Assert.Equal(Farther + 8, store["t", 0].AppendAsLeader(TestBatch.Of(1005, "next"), Client).BaseOffset.Value);
        }
    }

    private static async Task<bool> OpensBeforeTheCut(SimulatedDisk disk)
    {
        try
        {
            TestStore store = await TestStore.Open(disk, "/data");
            await store.Close();
            return true;
        }
        catch (PowerCutException)
        {
            return false;
        }
    }

    private static void AssertWhole(PartitionLog log)
    {
        Assert.Equal(Farther + 8, log.LogEndOffset.Value);
        Assert.Equal(
            [0, 5, Far, Far + 5, Farther + 7],
            LogReading.Consume(log, log.LogEndOffset).Select(static record => record.Offset.Value)
        );
    }

    private static SimulatedDisk Adopted()
    {
        var disk = new SimulatedDisk(1);
        disk.CreateDirectory("/data/t-0");
        using (IFile file = disk.Open($"/data/t-0/{SegmentNames.File(0, SegmentNames.Log)}", FileOpen.CreateEmpty))
        {
            file.Write(
                0,
                (byte[])
                    [
                        .. TestBatch.At(0, 0, 1000, "a"),
                        .. TestBatch.At(5, 0, 1001, "b"),
                        .. TestBatch.At(Far, 0, 1002, "c"),
                        .. TestBatch.At(Far + 5, 0, 1003, "d"),
                        .. TestBatch.At(Farther + 7, 0, 1004, "e"),
                    ]
            );
            file.Flush();
        }

        foreach (string folder in new[] { "/data/t-0", "/data", "/" })
            disk.FlushDirectory(folder);
        return disk;
    }
}
