using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Extracts;
using Moldau.Storage.Tiers;

namespace Moldau.Storage.Tests.Extracts;

/// <summary>Tests what the tier and the backup get from a damaged log. It has the segments 0, 4 and 8, and one record a batch.</summary>
public sealed class DamagedUploadTests
{
    private const string Second = "/data/t-0/00000000000000000004";

    private static readonly LogConfig Tiered = new() { IsTiered = true, RetentionMs = -1 };
    private static readonly long Now = TestStore.Epoch.ToUnixTimeMilliseconds();
    private static readonly int BatchBytes = TestBatch.Of(Now, "a").Length;

    private readonly SimulatedDisk disk = new(1);

    public static MatrixTheoryData<bool, bool, int> Losses => new([false, true], [false, true], [0, 2]);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_flipped_bit_is_uploaded_and_each_is_recorded(bool isBackup)
    {
        // Each bit of the fields that the checksum does not cover, and one of each other byte.
        foreach (
            int bit in Enumerable
                .Range(0, 4 * BatchBytes * 8)
                .Where(static bit => bit / 8 % BatchBytes < RecordBatchLayout.Crc || bit % 8 == 0)
        )
        {
            var own = new SimulatedDisk(1);
            await using TestStore store = await TestStore.Open(own, "/data", Tiered);
            PartitionLog log = Fill(store);
            using (IFile file = own.Open(Second + ".log", FileOpen.ReadWrite))
                file.Write(bit / 8, [(byte)(new FileRegion(file, bit / 8, 1).ReadAll()[0] ^ (1 << (bit % 8)))]);

            Assert.ThrowsAny<IOException>(() => Upload(log, isBackup));

            long offset = 4 + (bit / 8 / BatchBytes);
            Assert.True(log.Damage.Any(range => range.Overlaps(offset, offset + 1)), $"bit {bit}: {string.Join(", ", log.Damage)}");
            Assert.Empty(store.Failures);
        }
    }

    [Theory]
    [MemberData(nameof(Losses))]
    public async Task A_segment_that_is_empty_or_short_is_not_uploaded(bool isBackup, bool isRestarted, int batchesLeft)
    {
        await using TestStore first = await TestStore.Open(disk, "/data", Tiered);
        Fill(first);
        if (isRestarted)
            await first.Close();
        using (IFile file = disk.Open(Second + ".log", FileOpen.ReadWrite))
            file.SetLength(batchesLeft * BatchBytes);
        await using TestStore? second = isRestarted ? await TestStore.Open(disk, "/data", Tiered) : null;
        PartitionLog log = (second ?? first)["t", 0];

        Assert.ThrowsAny<IOException>(() => Upload(log, isBackup));

        Assert.Equal((4L + batchesLeft, 8L), (Assert.Single(log.Damage).From, log.Damage[0].To));
        Assert.False(log.Directory.IsOffline);
    }

    [Fact]
    public async Task The_backup_does_not_skip_a_first_batch_whose_offset_was_lowered()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        PartitionLog log = Fill(store);
        using (IFile file = disk.Open(Second + ".log", FileOpen.ReadWrite))
            file.Write((2 * BatchBytes) + 7, [2]);

        Assert.ThrowsAny<IOException>(() =>
        {
            using LogExtract extract = LogExtract.Open(log, 6, 9, [], null);
            extract.Next(int.MaxValue);
        });
        Assert.Equal(6, Assert.Single(log.Damage).From);
    }

    [Fact]
    public async Task Bytes_that_change_after_their_validation_are_not_uploaded()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);
        using LogExtract extract = LogExtract.Open(Fill(store), 4, 8, [], null);
        BatchRun run = extract.Next(int.MaxValue)!;
        using (IFile file = disk.Open(Second + ".log", FileOpen.ReadWrite))
            file.Write(7, [5]);
        Assert.Throws<IOException>(new FileRegion(run, 0, run.SizeBytes).ReadAll);
    }

    [Fact]
    public async Task The_indexes_of_a_copy_are_made_from_its_batches()
    {
        await using (TestStore first = await TestStore.Open(disk, "/data", Tiered))
        {
            PartitionLog written = first.Create("t", Tiered);
            written.AppendAsFollower(TestBatch.Idempotent(7, 0, 0, 1, transactional: true, Now));
            written.Roll();
            written.AppendAsFollower(ControlBatch.EndTxnMarker((ProducerId)7, 0, false, 0, Now, (Offset)1, (LeaderEpoch)0));
            written.Roll();
            await first.Close();
        }

        string path = $"/data/t-0/{1:D20}.txnindex";
        byte[] aborted;
        using (IFile file = disk.Open(path, FileOpen.Read))
            aborted = new FileRegion(file, 0, (int)file.Length).ReadAll();
        disk.DeleteFile(path);
        await using TestStore store = await TestStore.Open(disk, "/data", Tiered);

        using ClosedSegment segment = ClosedSegment.Open(store["t", 0], 1)!;
        new FileRegion(segment.Log, 0, segment.Extent.SizeBytes).ReadAll();

        Assert.Equal(aborted, segment.TransactionIndex);
        Assert.Equal(new SegmentSummary(Now, HasAborts: true), segment.Found);
    }

    private static void Upload(PartitionLog log, bool isBackup)
    {
        if (isBackup)
        {
            using LogExtract extract = LogExtract.Open(log, 2, 9, [], null);
            while (extract.Next(3 * BatchBytes) is { } run)
                new FileRegion(run, 0, run.SizeBytes).ReadAll();
            return;
        }

        using ClosedSegment segment = ClosedSegment.Open(log, 4)!;
        for (int position = 0; position < segment.Extent.SizeBytes; position += 100)
            new FileRegion(segment.Log, position, Math.Min(100, segment.Extent.SizeBytes - position)).ReadAll();
    }

    private static PartitionLog Fill(TestStore store)
    {
        PartitionLog log = store.Create("t", Tiered);
        for (int offset = 0; offset < 9; offset++)
        {
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Of(Now, "a"), new AppendContext((LeaderEpoch)1)).Error);
            if (offset % 4 == 3)
                log.Roll();
        }

        log.SetHighWatermark(log.LogEndOffset);
        return log;
    }
}
