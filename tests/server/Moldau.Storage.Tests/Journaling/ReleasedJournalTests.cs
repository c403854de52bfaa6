using Moldau.Simulation.Disk;
using Moldau.Storage.Journaling;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>Tests the files that releases have left in a crash, after the values 000 to 119 to four partitions.</summary>
public sealed class ReleasedJournalTests
{
    [Fact]
    public async Task The_journal_of_2dbd0536_restores_what_the_segments_have_lost()
    {
        var disk = new SimulatedDisk(1);
        disk.Unpack("journal-2dbd0536.zip");
        JournalEntry[] entries = [.. disk.Frames().SelectMany(static frame => frame.Entries([]))];
        Assert.NotEmpty(entries);
        foreach (JournalEntry entry in entries)
            disk.Change(JournalDisk.SegmentOf("t", entry.Partition.Partition), file =>
                file.Write(entry.Position, new byte[entry.Bytes.Length])
            );

        await using TestStore store = await TestStore.Open(disk, "/one");

        Assert.Equal(
            Enumerable.Range(0, 120).Select(static i => $"{i:D3}"),
            store.Logs.Logs.SelectMany(static log => log.Values()).Order(StringComparer.Ordinal)
        );
        Assert.False(store.Logs.Runs.FirstLoss.HasValue);
    }

    /// <summary>Its ring has grown and was released. Only the ring has the last values, a roll of t-2, and the leader epoch 2.</summary>
    [Fact]
    public async Task The_journal_of_869ae27a_restores_records_a_roll_and_epochs()
    {
        SimulatedDisk disk = CutPowerOf869ae27a();
        Assert.All(disk.FramesOf("/one"), static each => Assert.Equal(2, each.Frame.Version));

        await using TestStore store = await TestStore.Open(disk, "/one");

        Assert.Equal(
            Enumerable.Range(0, 120).Select(static i => $"{i:D3}"),
            store.Logs.Logs.SelectMany(static log => log.Values()).Order(StringComparer.Ordinal)
        );
        Assert.Equal([0, 27], store["t", 2].State.Segments.Select(static segment => segment.BaseOffset));
        Assert.All(store.Logs.Logs, static log => Assert.Equal(28, log.Epochs.Single(static each => each.Epoch.Value == 2).StartOffset));
        Assert.False(store.Logs.Runs.FirstLoss.HasValue);
    }

    [Fact]
    public async Task A_missing_file_of_the_journal_of_869ae27a_is_noticed()
    {
        SimulatedDisk disk = CutPowerOf869ae27a();
        disk.DeleteFile("/one/moldau.journal-5");

        await using TestStore store = await TestStore.Open(disk, "/one");

        Assert.True(store["t", 0].Directory.HasLostJournal);
    }

    private static SimulatedDisk CutPowerOf869ae27a()
    {
        var disk = new SimulatedDisk(1);
        disk.Unpack("journal-869ae27a.zip");
        foreach ((int partition, int flushed) in ((int[])[1924, 1850, 1850, 1850]).Index())
            disk.Change(JournalDisk.SegmentOf("t", partition), file => file.SetLength(flushed));
        disk.DeleteFile("/one/t-2/00000000000000000027.log");
        return disk;
    }
}
