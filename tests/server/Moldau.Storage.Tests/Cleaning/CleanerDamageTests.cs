using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Indexes;

namespace Moldau.Storage.Tests.Cleaning;

/// <summary>Tests that a damaged index, or a batch that only Kafka accepts, concerns the cleaning of one log at most.</summary>
public sealed class CleanerDamageTests
{
    private readonly SimulatedDisk disk = new(1);

    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(2, 1, 0)]
    [InlineData(-1, 0, 1)]
    public async Task A_log_with_record_offsets_out_of_order_is_excluded_when_such_a_batch_has_to_be_rewritten(
        int first,
        int second,
        int third
    )
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Log.AppendAsFollower(WithOffsetDeltas([first, second, third], "a", "b", "c", "d"));
        log.Write(("d", "2"));
        log.Roll();
        var other = new CompactedLog(log.Store, log.Store.Create("other", CompactedLog.Config));
        other.Write(("a", "1"), ("a", "2"));
        other.Roll();
        await log.Store.Clean();
        Assert.Equal(-1, log.Log.State.CleanedTo);
        Assert.Equal(["1:a=2"], other.Contents());
        Assert.Equal(0, await log.Store.Clean());
        Assert.Empty(log.Store.Failures);
    }

    [Fact]
    public async Task Repeated_record_offsets_do_not_matter_where_one_record_is_left()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Log.AppendAsFollower(WithOffsetDeltas([0, 0, 0], "a", "b", "c"));
        log.Write(("a", "2"), ("c", "2"));
        log.Roll();
        await log.Store.Clean();
        Assert.Equal(["0:b=b", "3:a=2", "4:c=2"], log.Contents());
    }

    [Fact]
    public async Task A_damaged_offset_index_does_not_matter()
    {
        CompactedLog log = await CompactedLog.New(disk);
        for (int i = 0; i < 20; i++)
            log.Write(("often", $"{i}"), ($"k{i}", "1"));
        log.Roll();
        OffsetPosition[] entries = log.Log.State.Segments[0].Offsets.All();
        int middle = entries.Length / 2;
        await log.Store.Close();
        Write("/data/t-0/00000000000000000000.index", (middle * OffsetIndex.EntryBytes) + sizeof(int), [0x7F, 0xFF, 0xFF, 0xFF]);
        TestStore store = await TestStore.Open(disk, "/data", CompactedLog.Config);
        log = new CompactedLog(store, store["t", 0]);
        log.Log.State.CleanedTo = entries[middle].Offset;
        Assert.Equal(1, await log.Store.Clean());
        Assert.Equal(40, log.Log.State.CleanedTo);
        Assert.Equal(21, log.Contents().Length);
    }

    [Fact]
    public async Task A_log_with_a_damaged_transaction_index_is_excluded()
    {
        CompactedLog log = await CompactedLog.New(disk);
        for (int producer = 5; producer < 7; producer++)
        {
            log.Append(CleanerTests.Transactional(producer, 0, ("a", "aborted")));
            log.Append(TestBatch.Marker(producer, 0, commit: false, timestampMs: log.NowMs), AppendOrigin.Coordinator);
            log.Append(CleanerTests.Transactional(producer, 1, ("a", $"{producer}")));
            log.Append(TestBatch.Marker(producer, 0, commit: true, timestampMs: log.NowMs), AppendOrigin.Coordinator);
            log.Roll();
        }

        string[] contents = log.Contents();
        // In a directory of Apache Kafka the index has no checksum, so that the start does not notice.
        TransactionIndex index = log.Log.State.Segments[0].Transactions;
        index.Replace([index.Entries[0] with { LastOffset = 3 }]);
        await log.Store.Clean();
        Assert.Equal(contents, log.Contents());
        Assert.Equal(0, await log.Store.Clean());
        Assert.Empty(log.Store.Failures);
    }

    // Each record has one byte of key and value, so that it takes nine bytes, the fourth of which is the offset delta as a zigzag varint.
    private static byte[] WithOffsetDeltas(int[] deltas, params string[] values)
    {
        byte[] batch = TestBatch.At(0, 0, TestStore.Epoch.ToUnixTimeMilliseconds(), values);
        for (int i = 0; i < deltas.Length; i++)
            batch[RecordBatchLayout.HeaderBytes + (9 * i) + 3] = (byte)((deltas[i] << 1) ^ (deltas[i] >> 31));
        RecordBatch.WriteCrc(batch);
        return batch;
    }

    private void Write(string path, int position, byte[] bytes)
    {
        using IFile file = disk.Open(path, FileOpen.ReadWrite);
        file.Write(position, bytes);
    }
}
