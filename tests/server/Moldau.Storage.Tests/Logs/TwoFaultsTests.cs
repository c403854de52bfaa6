using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Repairs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Tests.Logs;

/// <summary>Tests faults of which one hides the evidence of another. The log has the segments 0 and 4, with four batches each.</summary>
public sealed class TwoFaultsTests
{
    private const string Folder = "/data/t-0/";
    private const int BaseOffset = RecordBatchLayout.Length - 1,
        Value = RecordBatchLayout.HeaderBytes + 6;

    private static readonly int BatchBytes = TestBatch.Of(0, "a").Length;

    private readonly SimulatedDisk disk = new(1);

    [Fact]
    public async Task A_raised_base_offset_does_not_explain_the_loss_of_the_next_segment()
    {
        await WriteAsync();
        Flip(0, 3, BaseOffset, bit: 2);
        disk.Damage.Lose(PathOf(4));

        await using TestStore store = await TestStore.Open(disk, "/data");
        store["t", 0].Inspect(Offset.Zero);

        Assert.Equal([(3, 4), (4, 8)], DamageOf(store));
    }

    /// <summary>The next segment is lost with the manifest, so that nothing bounds the last batch, whose offset 3 has become 5.</summary>
    [Theory]
    [InlineData("nothing", null)]
    [InlineData("a later end", 3L)]
    [InlineData("the damage", 3L)]
    public async Task A_raised_base_offset_of_the_last_batch_is_no_gap_if_more_is_known(string known, long? damagedFrom)
    {
        await WriteAsync();
        byte[] bytes = disk.Damage.Read(PathOf(0));
        bytes[(3 * BatchBytes) + BaseOffset] = 5;
        var bounds = new SegmentBounds(0, long.MaxValue, bytes.Length) { IsCompacted = false };
        if (known == "a later end")
            bounds = bounds with { GapsEnd = 8, IsGapsEndExact = true };
        else if (known == "the damage")
            bounds = bounds with { Damaged = [new KnownDamage(3, 8, HasBytes: true)] };

        Assert.Equal(damagedFrom, SegmentValidator.FindDamage(new MemoryFile(bytes), bounds)?.From);
    }

    [Fact]
    public async Task A_header_with_a_wrong_magic_and_base_offset_does_not_refute_the_last_batch()
    {
        await WriteAsync();
        byte[] bytes = disk.Damage.Read(PathOf(0));
        (bytes[(2 * BatchBytes) + BaseOffset], bytes[(2 * BatchBytes) + RecordBatchLayout.Magic]) = (6, 3);
        var bounds = new SegmentBounds(0, long.MaxValue, bytes.Length) { IsCompacted = false };

        DamagedRange damage = SegmentValidator.FindDamage(new MemoryFile(bytes), bounds)!;

        Assert.Equal((2, 3), (damage.From, damage.To));
    }

    [Theory]
    [InlineData(Value, 0)]
    [InlineData(RecordBatchLayout.Length + 3, 0)]
    [InlineData(RecordBatchLayout.Length + 3, 1)]
    [InlineData(RecordBatchLayout.Length + 1, 0)]
    [InlineData(RecordBatchLayout.Length, 7)]
    public async Task A_damaged_batch_refutes_the_offset_of_the_last_one_also_if_its_length_is_wrong(int at, int bit)
    {
        await WriteAsync();
        Flip(0, 2, at, bit);
        Flip(0, 3, BaseOffset - 1, bit: 7);
        var bounds = new SegmentBounds(0, long.MaxValue, 4 * BatchBytes) { IsCompacted = false };

        DamagedRange damage = SegmentValidator.FindDamage(new MemoryFile(disk.Damage.Read(PathOf(0))), bounds)!;

        Assert.Equal((2, 4 * BatchBytes), (damage.From, damage.EndPosition));
    }

    [Fact]
    public async Task The_last_batch_of_a_segment_is_not_believed_after_damage_if_it_ends_too_early()
    {
        await WriteAsync();
        Flip(0, 1, Value, bit: 0);
        Flip(0, 2, Value, bit: 0);
        Flip(0, 3, BaseOffset, bit: 0);

        await using TestStore store = await TestStore.Open(disk, "/data");
        store["t", 0].Inspect(Offset.Zero);

        Assert.Equal([(1, 4)], DamageOf(store));
    }

    /// <summary>The gaps would explain that the offset 7 of the last batch has become 6.</summary>
    [Theory]
    [InlineData(false, 7)]
    [InlineData(true, 8)]
    public async Task The_manifest_judges_the_last_batch_after_damage_in_a_segment_with_gaps(bool isMisplaced, long damagedTo)
    {
        TestStore first = await TestStore.Open(disk, "/data");
        PartitionLog log = first.Create("t");
        foreach (long offset in (long[])[0, 2, 4, 7, 8])
        {
            if (offset == 8)
                log.Roll();
            byte[] batch = TestBatch.At(offset, 0, TestStore.Epoch.ToUnixTimeMilliseconds(), "a");
            Assert.Equal(ErrorCode.None, log.AppendAsFollower(batch).Error);
        }

        await first.Close();
        Flip(0, 2, Value, bit: 0);
        if (isMisplaced)
            Flip(0, 3, BaseOffset, bit: 0);

        await using TestStore store = await TestStore.Open(disk, "/data");
        store["t", 0].Inspect(Offset.Zero);

        Assert.Equal([(3, damagedTo)], DamageOf(store));
    }

    [Fact]
    public async Task Damage_at_the_end_stays_damage_when_the_checkpoints_that_proved_it_are_lost()
    {
        await WriteAsync();
        disk.Damage.Shorten(PathOf(4), BatchBytes);
        await (await TestStore.Open(disk, "/data")).Close(clean: false);
        disk.Damage.Lose("/data/" + OffsetCheckpointFile.RecoveryPoint);
        disk.Damage.Lose("/data/" + OffsetCheckpointFile.HighWatermark);

        await using TestStore store = await TestStore.Open(disk, "/data");

        Assert.Equal([(5, 8)], DamageOf(store));
    }

    [Fact]
    public async Task Epochs_that_are_lost_with_their_records_stay_in_doubt_over_a_restart()
    {
        await WriteAsync();
        disk.Damage.Shorten(PathOf(4), 0);
        disk.Damage.Lose(Folder + LeaderEpochCheckpointFile.Name);
        await (await TestStore.Open(disk, "/data")).Close();

        await using TestStore store = await TestStore.Open(disk, "/data");

        Assert.Equal((false, true), (store["t", 0].MayLackEpochAt(3), store["t", 0].MayLackEpochAt(4)));
    }

    [Fact]
    public async Task A_raised_epoch_is_corrected_from_the_first_batches_if_the_last_ones_and_the_manifest_are_lost()
    {
        await WriteAsync();
        disk.Damage.Shorten(PathOf(4), 0);
        disk.Damage.Lose(disk.Damage.ListFiles().Single(static path => path.Contains("moldau.manifest", StringComparison.Ordinal)));
        LeaderEpochCheckpointFile.Write(disk, Folder, [new((LeaderEpoch)4, Offset.Zero)]);

        await using TestStore store = await TestStore.Open(disk, "/data");

        Assert.Equal(0, store["t", 0].EpochForOffset(Offset.Zero).Value);
    }

    [Fact]
    public async Task Epochs_may_have_begun_among_the_records_that_a_log_lacks_at_its_end()
    {
        await WriteAsync();
        disk.Damage.Shorten(PathOf(4), BatchBytes);

        await using TestStore store = await TestStore.Open(disk, "/data");

        Assert.Equal((false, true), (store["t", 0].MayLackEpochAt(4), store["t", 0].MayLackEpochAt(7)));
    }

    [Fact]
    public async Task A_search_that_reads_damaged_bytes_into_the_cache_does_not_let_a_fetch_send_them()
    {
        await WriteAsync();
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store["t", 0];
        log.Inspect(Offset.Zero);
        Flip(0, 0, Value, bit: 0);

        log.State.Segments[0].Find(2, out _);

        Assert.Equal(ErrorCode.CorruptMessage, log.Read(Offset.Zero, 1000, log.LogEndOffset, true).Error);
    }

    private static string PathOf(long segment) => Folder + SegmentNames.File(segment, SegmentNames.Log);

    private static (long, long)[] DamageOf(TestStore store) => [.. store["t", 0].Damage.Select(static range => (range.From, range.To))];

    private void Flip(long segment, int batch, int at, int bit)
    {
        disk.Damage.FlipBit(PathOf(segment), (batch * BatchBytes) + at, bit);
        disk.Damage.Evict(PathOf(segment));
    }

    private async Task WriteAsync()
    {
        TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        for (int offset = 0; offset < 8; offset++)
        {
            if (offset == 4)
                log.Roll();
            byte[] batch = TestBatch.Of(TestStore.Epoch.ToUnixTimeMilliseconds(), "a");
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(batch, new AppendContext((LeaderEpoch)(offset / 4))).Error);
        }

        log.SetHighWatermark(log.LogEndOffset);
        await store.Close();
    }
}
