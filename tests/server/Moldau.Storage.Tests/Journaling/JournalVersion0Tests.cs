using Moldau.Simulation.Disk;
using Moldau.Storage.Journaling;
using static Moldau.Storage.Tests.Journaling.JournalDisk;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>
/// Opens a directory that commit 8fcaf312 left after <c>kill -9</c>. Its topic got 16 records for each of 12 keys, was deleted and created
/// again, and got 10 records for each key. The journal has entries of both.
/// </summary>
public sealed class JournalVersion0Tests
{
    private const int BrokerEpoch = 13;

    // The partitions with records, and the sizes of their segments that were flushed in place.
    private static readonly (int Partition, int Flushed)[] Written = [(0, 561), (2, 399), (3, 79)];

    private readonly SimulatedDisk disk = new(1);

    public JournalVersion0Tests() => disk.Unpack("journal-version-0.zip");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_journal_is_replayed_and_the_node_has_lost_nothing(bool isPowerCut)
    {
        if (isPowerCut)
            LoseUnflushed();
        Assert.Equal(BrokerEpoch, await AssertWholeAsync(disk));
    }

    [Fact]
    public async Task No_flipped_bit_brings_back_the_deleted_topic()
    {
        IReadOnlyList<StoredFrame> frames = disk.Frames();
        foreach (StoredFrame frame in frames)
        {
            // The checksum, the length, the generation and the last entry.
            foreach (int position in (int[])[frame.Position, frame.Position + 7, frame.Position + 26, frame.End - 1])
            {
                SimulatedDisk damaged = disk.Clone(1);
                damaged.FlipBit(First, position);
                long epoch = await AssertWholeAsync(damaged);
                // A higher generation in the first frame is what the torn start of a later one leaves.
                if (position != 26)
                    Assert.Equal((position, frame.End < frames[^1].End ? -1 : BrokerEpoch), (position, epoch));
            }
        }
    }

    [Fact]
    public async Task After_a_power_cut_the_entries_before_a_damaged_frame_are_dropped_only_if_it_may_have_made_them_void()
    {
        LoseUnflushed();
        foreach (StoredFrame forgetting in disk.Frames().Where(static frame => frame.Entries([]) is [{ Kind: EntryKind.Forget }]))
        {
            SimulatedDisk damaged = disk.Clone(1);
            damaged.FlipBit(First, forgetting.End - 1);
            Assert.Equal(-1, await AssertWholeAsync(damaged));
        }

        StoredFrame ofThirdOnly = disk.Frames().Last(static frame => frame.Entries([]) is [{ Partition.Partition: 3 }]);
        disk.FlipBit(First, ofThirdOnly.Position + 7);
        await using TestStore store = await TestStore.Open(disk, "/one");
        Assert.Equal((70, 40), (store["t", 0].Values().Count, store["t", 2].Values().Count));
    }

    [Fact]
    public async Task Entries_of_the_deleted_topic_at_the_end_of_a_short_journal_overwrite_nothing()
    {
        int end = disk.Frames().First(static frame => frame.Entries([]) is [{ Kind: EntryKind.Forget }]).Position;
        disk.Change(First, file => file.SetLength(end));
        Assert.Equal(-1, await AssertWholeAsync(disk));
    }

    private static async Task<long> AssertWholeAsync(SimulatedDisk files)
    {
        await using TestStore store = await TestStore.Open(files, "/one");
        string[] values = [.. Written.SelectMany(each => store["t", each.Partition].Values()).Order(StringComparer.Ordinal)];
        Assert.Equal(Enumerable.Range(0, 120).Select(static i => $"new-{i / 12:D2}-{i % 12:D2}"), values);
        return store.Logs.Runs.PreviousBrokerEpoch;
    }

    private void LoseUnflushed()
    {
        foreach ((int partition, int flushed) in Written)
            disk.Change(SegmentOf("t", partition), file => file.SetLength(flushed));
    }
}
