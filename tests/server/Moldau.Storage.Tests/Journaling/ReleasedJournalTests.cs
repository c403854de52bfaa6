using Moldau.Simulation.Disk;
using Moldau.Storage.Journaling;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>Tests the files that release 2dbd0536 has left when it was killed, after the values 000 to 119 to four partitions.</summary>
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
}
