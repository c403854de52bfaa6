using System.Buffers.Binary;
using CsCheck;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Simulation.Disk;
using Moldau.Storage.Journaling;
using static Moldau.Storage.Tests.Journaling.JournalDisk;

namespace Moldau.Storage.Tests.Journaling;

public sealed class FrameCompressionTests
{
    private static readonly JournalGeneration Generation = new(JournalMark.IdMin, 1);

    private readonly JournalFrame frame = new();

    [Fact]
    public void Any_mix_of_batches_is_read_as_it_was_written_and_never_takes_more_blocks() =>
        Gen.Select(Gen.Int[0, 2], Gen.OneOf(Gen.Int[0, 400], Gen.Int[0, 20_000]))
            .Array[1, 3]
            .Array[1, 12]
            .Sample(
                entries =>
                {
                    byte[][] written =
                    [
                        .. entries.Select(static each => each.SelectMany(static one => Batch(one.Item1, one.Item2)).ToArray()),
                    ];
                    StoredFrame stored = Store(written);
                    Assert.Equal(written, stored.Entries([]).Select(static entry => entry.Bytes.ToArray()));
                    int saved = JournalFrame.Padded(frame.Length) - JournalFrame.Padded(stored.Bytes.Length);
                    Assert.Equal(stored.DecompressedBytes > 0 ? 1 : 0, Math.Sign(saved));
                },
                seed: "0000journal3",
                iter: 100,
                threads: 1
            );

    [Fact]
    public void A_frame_of_one_block_is_not_compressed() => Assert.Equal(0, Store(TestBatch.Sized(3900)).DecompressedBytes);

    [Fact]
    public void Compressed_batches_are_left_as_they_are_beside_others()
    {
        // LZ4 would find the second one in the first.
        byte[] compressed = Compressed(9000);

        Assert.Equal(0, Store(compressed, compressed).DecompressedBytes);
        StoredFrame mixed = Store(compressed, [.. TestBatch.Sized(20_000), .. compressed]);

        Assert.InRange(mixed.Bytes.Length, 2 * compressed.Length, 2 * compressed.Length + 1000);
    }

    [Fact]
    public void Records_that_do_not_shrink_pause_the_attempts_for_a_while()
    {
        Assert.Equal(0, Store(Noise(10_000)).DecompressedBytes);

        int plain = Enumerable.Range(0, 100).TakeWhile(_ => Store(TestBatch.Sized(10_000)).DecompressedBytes == 0).Count();

        Assert.InRange(plain, 30, 34);
    }

    [Theory]
    [InlineData(JournalFrame.DecompressedAt, -1)]
    [InlineData(JournalFrame.DecompressedAt, int.MaxValue)]
    [InlineData(JournalFrame.DecompressedAt, 30_000)]
    [InlineData(JournalFrame.EntriesAt, 100)]
    [InlineData(JournalFrame.EntriesAt + 4, int.MaxValue)]
    [InlineData(JournalFrame.EntriesAt + 8, -1)]
    public async Task A_frame_with_a_valid_checksum_that_cannot_be_decompressed_keeps_the_journal(int field, int value)
    {
        SimulatedDisk disk = await CrashAsync();
        StoredFrame stored = disk.Frames()[^1];
        byte[] forged = stored.Bytes.ToArray();
        BinaryPrimitives.WriteInt32BigEndian(forged.AsSpan(field), value);
        BinaryPrimitives.WriteUInt32BigEndian(forged, Crc32C.Compute(forged.AsSpan(JournalFrame.LengthAt)));
        disk.Change(First, file => file.Write(stored.Position, forged));

        IOException refusal = await Assert.ThrowsAsync<IOException>(() => TestStore.Open(disk, "/one"));

        Assert.Contains("cannot be decompressed", refusal.Message, StringComparison.Ordinal);
        Assert.True(disk.FileExists(First));
    }

    [Fact]
    public async Task A_flipped_bit_in_a_compressed_frame_is_corruption()
    {
        SimulatedDisk disk = await CrashAsync();
        disk.FlipBit(First, disk.Frames()[^2].End - 20);

        await using TestStore store = await TestStore.Open(disk, "/one");

        Assert.True(store["a", 0].Directory.HasLostJournal);
    }

    [Fact]
    public async Task Compression_saves_writes_and_does_not_let_more_records_wait_for_a_release()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/one", journalBytes: 4 << 20);
        PartitionLog log = store.Create("a");
        long written = 0;
        disk.BeforeOperation += operation =>
            written +=
                operation is { Kind: DiskOperationKind.Write, Position: > 0 }
                && operation.Path.Contains("journal-", StringComparison.Ordinal)
                    ? operation.Length
                    : 0;

        for (int i = 0; i < 300; i++)
        {
            log.AppendAsLeader(TestBatch.Sized(100_000), new AppendContext((LeaderEpoch)1));
            Assert.InRange(log.State.End.Position - log.State.Flush.InPlace.Position, 0, 2 << 20);
        }

        Assert.InRange(written, 1, log.SizeInBytes / 10);
    }

    private static async Task<SimulatedDisk> CrashAsync()
    {
        var disk = new SimulatedDisk(1);
        TestStore store = await TestStore.Open(disk, "/one", journalBytes: 64 << 20);
        store.Create("a").Write(new string('x', 10_000), 5);
        disk.PowerCut();
        Assert.All(disk.Frames().Skip(1), static each => Assert.NotEqual(0, each.DecompressedBytes));
        return disk;
    }

    private static byte[] Batch(int kind, int bytes) =>
        kind switch
        {
            0 => TestBatch.Sized(bytes),
            1 => Noise(bytes, seed: bytes),
            _ => Compressed(bytes),
        };

    private static byte[] Compressed(int bytes)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions { Compression = CompressionType.Zstd });
        builder.Append(0, NullableBytes.Null, Noise(bytes));
        return builder.BuildArray();
    }

    private StoredFrame Store(params byte[][] entries)
    {
        frame.Truncate();
        foreach (byte[] batches in entries)
            batches.CopyTo(frame.Add(EntryKind.Records, new TopicPartition("t", 0), default, 0, 0, batches.Length));
        byte[] file = [.. new byte[Limits.BlockBytes], .. frame.Pack().Seal(Generation, Limits.BlockBytes, 0)];
        return StoredFrame.At(file, Limits.BlockBytes)!.Value;
    }
}
