using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Simulation.Disk;
using Moldau.Storage.Indexes;
using Moldau.Storage.Segments;
using Moldau.Storage.Tests.Crash;

namespace Moldau.Storage.Tests.Cleaning;

/// <summary>Tests which records cleaning keeps, removes and changes.</summary>
public sealed class CleanerTests
{
    private readonly SimulatedDisk disk = new(1);

    [Fact]
    public async Task A_record_without_a_key_is_refused()
    {
        CompactedLog log = await CompactedLog.New(disk);
        AppendResult result = log.Log.AppendAsLeader(TestBatch.Keyed(log.NowMs, (null, "1")), new AppendContext((LeaderEpoch)1));
        Assert.Equal(ErrorCode.InvalidRecord, result.Error);
    }

    [Fact]
    public async Task The_newest_record_of_each_key_stays_at_its_offset()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Write(("a", "1"), ("b", "1"), ("a", "2"));
        log.Write(("c", "1"), ("b", "2"));
        log.Roll();
        log.Write(("a", "3"));
        Assert.Equal(1, await log.Store.Clean());
        Assert.Equal(["2:a=2", "3:c=1", "4:b=2", "5:a=3"], log.Contents());
        LogAudit.AssertConsistent(log.Log, wholeFromStart: true);
        log = await log.Reopen(disk);
        Assert.Equal(["2:a=2", "3:c=1", "4:b=2", "5:a=3"], log.Contents());
        Assert.Equal(0, await log.Store.Clean());
    }

    [Fact]
    public async Task A_later_cleaning_covers_the_clean_part_again()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Write(("a", "1"), ("b", "1"));
        log.Roll();
        Assert.Equal(1, await log.Store.Clean());
        log.Write(("a", "2"));
        log.Roll();
        Assert.Equal(1, await log.Store.Clean());
        Assert.Equal(["1:b=1", "2:a=2"], log.Contents());
    }

    [Fact]
    public async Task Segments_are_cleaned_together_up_to_the_segment_size()
    {
        CompactedLog log = await CompactedLog.New(disk);
        for (int i = 0; i < 6; i++)
        {
            log.Write(($"k{i}", new string('v', 1000)), ("last", $"{i}"));
            log.Roll();
        }

        log.Log.Config = CompactedLog.Config with { SegmentBytes = 3500 };
        await log.Store.Clean();
        Assert.Equal([0L, 6, 12], log.Log.State.Segments.Select(static segment => segment.BaseOffset));
        Assert.Equal(7, log.Contents().Length);
        LogAudit.AssertConsistent(log.Log, wholeFromStart: true);
    }

    [Theory]
    [InlineData(CompressionType.None)]
    [InlineData(CompressionType.Gzip)]
    [InlineData(CompressionType.Snappy)]
    [InlineData(CompressionType.Lz4)]
    [InlineData(CompressionType.Zstd)]
    public async Task A_batch_keeps_its_codec_offsets_and_epoch(CompressionType codec)
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Append(
            TestBatch.Keyed(
                new RecordBatchOptions { Compression = codec },
                1000,
                ("a", "1"),
                ("b", "1"),
                ("a", "2"),
                ("b", "2"),
                ("c", "1")
            )
        );
        log.Write(("c", "2"));
        log.Roll();
        await log.Store.Clean();
        Assert.Equal(["2:a=2", "3:b=2", "5:c=2"], log.Contents());
        CompactedLog.Batch first = log.Batches()[0];
        Assert.Equal(
            (0, 4, 2, codec.ToString(), 1, 1000),
            (first.First, first.Last, first.Count, first.Codec, first.Epoch, first.MaxTimestampMs)
        );
    }

    [Fact]
    public async Task The_largest_timestamp_is_that_of_the_remaining_records()
    {
        CompactedLog log = await CompactedLog.New(disk);
        using (var builder = new RecordBatchBuilder(new RecordBatchOptions()))
        {
            builder.Append(5000, "a"u8.ToArray(), "1"u8.ToArray());
            builder.Append(3000, "b"u8.ToArray(), "1"u8.ToArray());
            log.Append(builder.BuildArray());
        }

        log.Append(TestBatch.Keyed(2000, ("a", "2")));
        log.Roll();
        await log.Store.Clean();
        Assert.Equal([3000L, 2000], log.Batches().Select(static batch => batch.MaxTimestampMs));
        Assert.Equal((3000L, 1L), (log.Log.OffsetOfMaxTimestamp()!.Value.TimestampMs, log.Log.OffsetOfMaxTimestamp()!.Value.Offset.Value));
        Assert.Null(log.Log.OffsetForTimestamp(3001));
        Assert.Equal(1L, log.Log.OffsetForTimestamp(2500)!.Value.Offset.Value);
    }

    [Fact]
    public async Task The_largest_timestamp_is_found_without_reading_the_log_after_its_record_was_cleaned()
    {
        CompactedLog log = await CompactedLog.New(disk, CompactedLog.Config with { SegmentBytes = 700 });
        log.Append(
            TestBatch.Keyed(
                new RecordBatchOptions
                {
                    ProducerId = (ProducerId)9,
                    ProducerEpoch = 0,
                    BaseSequence = 0,
                },
                5000,
                ("a", "1")
            )
        );
        for (int i = 0; i < 30; i++)
            log.Append(TestBatch.Keyed(1000 + i, (i == 0 ? "a" : $"k{i}", new string('v', 400))));
        log.Roll();
        await log.Store.Clean();
        Assert.Equal((0, 5000L), (log.Batches()[0].Count, log.Batches()[0].MaxTimestampMs));
        HashSet<string> read = [];
        disk.BeforeOperation += operation => read.Add(operation.Path);
        Assert.Equal((1029L, 30L), (log.Log.OffsetOfMaxTimestamp()!.Value.TimestampMs, log.Log.OffsetOfMaxTimestamp()!.Value.Offset.Value));
        Assert.InRange(read.Count(static path => path.Contains(".log", StringComparison.Ordinal)), 1, 3);
    }

    [Fact]
    public async Task Cleaning_keeps_the_append_time_of_a_batch()
    {
        CompactedLog log = await CompactedLog.New(disk, CompactedLog.Config with { LogAppendTime = true });
        log.Append(TestBatch.Keyed(5, ("a", "1"), ("b", "1")));
        log.Append(TestBatch.Keyed(5, ("a", null)));
        log.Roll();
        await log.Store.Clean();
        List<DecodedRecord> records = LogReading.Consume(log.Log, log.Log.LogEndOffset);
        Assert.Equal([1L, 2], records.Select(static record => record.Offset.Value));
        Assert.All(records, record => Assert.Equal(TestStore.Epoch.ToUnixTimeMilliseconds(), record.TimestampMs));
    }

    [Fact]
    public async Task Expired_tombstones_and_markers_are_kept_while_a_replica_is_out_of_sync()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Log.HasReplicaOutOfSync = true;
        log.Write(("a", "1"));
        log.Append(TestBatch.Idempotent(7, 0, 0, 1, transactional: true));
        log.Append(TestBatch.Marker(7, 1, commit: false), AppendOrigin.Coordinator);
        log.Write(("a", null));
        for (int i = 0; i < 4; i++)
            await CleanLaterAsync(log);
        Assert.Equal(["3:a=", "7:b=1"], log.Contents());
        Assert.Contains(log.Batches(), static batch => batch is { Control: true, Count: 1 });
        Assert.Equal(2, log.Log.KeptForReplicas);

        log.Log.HasReplicaOutOfSync = false;
        await CleanLaterAsync(log);
        Assert.Equal(["8:b=1"], log.Contents());
        Assert.DoesNotContain(log.Batches(), static batch => batch is { Control: true, Count: 1 });
        Assert.Equal(0, log.Log.KeptForReplicas);
    }

    [Fact]
    public async Task A_cleaning_removes_no_tombstone_if_a_replica_is_assigned_meanwhile()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Write(("a", null));
        await CleanLaterAsync(log);
        disk.BeforeOperation += operation =>
            log.Log.HasReplicaOutOfSync |=
                operation.Kind == DiskOperationKind.Flush && operation.Path.EndsWith(".cleaned", StringComparison.Ordinal);
        await CleanLaterAsync(log);
        Assert.Contains("0:a=", log.Contents());
    }

    private static async Task CleanLaterAsync(CompactedLog log)
    {
        log.Store.Time.Advance(TimeSpan.FromMilliseconds(CompactedLog.Config.DeleteRetentionMs));
        log.Write(("b", "1"));
        log.Roll();
        await log.Store.Clean();
    }

    [Fact]
    public async Task A_tombstone_is_kept_for_delete_retention_ms_after_its_first_cleaning()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Write(("a", "1"));
        log.Write(("a", null));
        log.Write(("b", "1"));
        log.Roll();
        await log.Store.Clean();
        Assert.Equal(["1:a=", "2:b=1"], log.Contents());
        long horizon = log.NowMs + 60_000;
        Assert.Equal(horizon, log.Batches()[0].HorizonMs);
        long timestamp = LogReading.Consume(log.Log, log.Log.LogEndOffset)[0].TimestampMs;
        Assert.Equal(log.NowMs, timestamp);

        log.Store.Time.Advance(TimeSpan.FromMilliseconds(59_999));
        log.Write(("c", "1"));
        log.Roll();
        await log.Store.Clean();
        Assert.Equal(["1:a=", "2:b=1", "3:c=1"], log.Contents());
        Assert.Equal(horizon, log.Batches()[0].HorizonMs);

        log.Store.Time.Advance(TimeSpan.FromMilliseconds(1));
        log.Write(("d", "1"));
        log.Roll();
        await log.Store.Clean();
        Assert.Equal(["2:b=1", "3:c=1", "4:d=1"], log.Contents());
    }

    [Fact]
    public async Task An_empty_batch_marks_the_end_of_the_cleaned_part()
    {
        CompactedLog log = await CompactedLog.New(disk, CompactedLog.Config with { DeleteRetentionMs = 0 });
        log.Write(("a", "1"));
        log.Write(("a", null));
        log.Roll();
        await log.Store.Clean();
        log.Store.Time.Advance(TimeSpan.FromMilliseconds(1));
        log.Log.State.CleanedTo = 0;
        await log.Store.Clean();
        Assert.Empty(log.Contents());
        CompactedLog.Batch left = Assert.Single(log.Batches());
        Assert.Equal((1, 1, 0), (left.First, left.Last, left.Count));
        Assert.Null(log.Log.OffsetOfMaxTimestamp());
        log = await log.Reopen(disk, clean: false);
        Assert.Equal(2, log.Log.LogEndOffset.Value);
    }

    [Fact]
    public async Task Nothing_above_the_last_stable_offset_is_cleaned()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Write(("a", "1"), ("a", "2"));
        log.Roll();
        log.Append(Transactional(7, 0, ("a", "3"), ("a", "4")));
        log.Roll();
        log.Write(("b", "1"));
        log.Roll();
        await log.Store.Clean();
        Assert.Equal(["1:a=2", "2:a=3", "3:a=4", "4:b=1"], log.Contents());
        Assert.Equal(2, log.Log.State.CleanedTo);
    }

    [Fact]
    public async Task Records_of_an_aborted_transaction_are_removed_and_override_nothing()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Write(("a", "1"), ("b", "1"));
        log.Append(Transactional(7, 0, ("a", "2"), ("c", "1")));
        log.Append(TestBatch.Marker(7, 0, commit: false, timestampMs: log.NowMs), AppendOrigin.Coordinator);
        log.Append(Transactional(7, 2, ("b", "2")));
        log.Append(TestBatch.Marker(7, 0, commit: true, timestampMs: log.NowMs), AppendOrigin.Coordinator);
        log.Roll();
        await log.Store.Clean();
        Assert.Equal(["0:a=1", "5:b=2"], log.Contents());
        Assert.Equal(["0:a=1", "5:b=2"], log.Contents(committed: true));
        // The cleaning that removes the records keeps the marker and its index entry.
        Assert.Equal([(4L, false), (6L, false)], Markers(log));
        Assert.Equal(4, Assert.Single(log.Log.State.Segments[0].Transactions.Entries).LastOffset);

        log.Write(("d", "1"));
        log.Roll();
        await log.Store.Clean();
        // The next one finds that the marker is no longer needed, and sets its delete horizon.
        Assert.Equal([(4L, true), (6L, false)], Markers(log));
        Assert.Empty(log.Log.State.Segments[0].Transactions.Entries.ToArray());

        log.Store.Time.Advance(TimeSpan.FromMinutes(2));
        log.Write(("e", "1"));
        log.Roll();
        await log.Store.Clean();
        Assert.Equal([(6L, false)], Markers(log));
        Assert.Equal(["0:a=1", "5:b=2", "7:d=1", "8:e=1"], log.Contents(committed: true));
    }

    [Fact]
    public async Task An_aborted_record_overrides_nothing_however_many_transactions_were_aborted_before()
    {
        CompactedLog log = await CompactedLog.New(disk);
        // One more than a fetch returns. Only their index entries exist, for offsets below the first batch.
        long first = 2 * (Limits.AbortedTransactionsMax + 1);
        IEnumerable<AbortedTransaction> earlier = Enumerable
            .Range(0, Limits.AbortedTransactionsMax + 1)
            .Select(static i => new AbortedTransaction((ProducerId)9, 2 * i, (2 * i) + 1, (2 * i) + 2));
        log.Log.AppendAsFollower(TestBatch.At(first, 1, log.NowMs, "a"));
        log.Append(Transactional(7, 0, ("a", "aborted")));
        log.Append(TestBatch.Marker(7, 0, commit: false, timestampMs: log.NowMs), AppendOrigin.Coordinator);
        log.Log.State.Active.Transactions.Replace([.. earlier, new((ProducerId)7, first + 1, first + 2, first + 3)]);
        log.Roll();
        Assert.Equal(1, await log.Store.Clean());
        Assert.Equal([$"{first}:a=a"], log.Contents());
    }

    [Fact]
    public async Task The_last_batch_of_a_producer_is_kept_empty_and_its_abort_stays_indexed()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Append(Transactional(7, 0, ("a", "1"), ("a", "2")));
        log.Append(TestBatch.Marker(7, 0, commit: false, timestampMs: log.NowMs), AppendOrigin.Coordinator);
        log.Write(("a", "3"));
        log.Roll();
        await log.Store.Clean();
        Assert.Equal(["3:a=3"], log.Contents());
        CompactedLog.Batch emptied = log.Batches()[0];
        Assert.Equal((0, 1, 0, 7, 1), (emptied.First, emptied.Last, emptied.Count, emptied.Producer, emptied.LastSequence));
        Assert.Equal(2, Assert.Single(log.Log.State.Segments[0].Transactions.Entries).LastOffset);
        LogAudit.AssertConsistent(log.Log, wholeFromStart: true);
    }

    [Fact]
    public async Task Producer_state_can_be_rebuilt_from_a_cleaned_log()
    {
        CompactedLog log = await CompactedLog.New(disk);
        for (int i = 0; i < 5; i++)
            log.Append(Idempotent(9, i, ("a", $"{i}")));
        log.Write(("a", "new"));
        log.Roll();
        await log.Store.Clean();
        Assert.Equal(["5:a=new"], log.Contents());
        await log.Store.Close(clean: false);
        foreach (string name in disk.ListFiles("/data/t-0").Where(static name => name.EndsWith(".snapshot", StringComparison.Ordinal)))
            disk.DeleteFile($"/data/t-0/{name}");
        TestStore next = await TestStore.Open(disk, "/data", CompactedLog.Config);
        PartitionLog again = next["t", 0];
        Assert.Equal((9, 4), (again.ActiveProducers()[0].ProducerId.Value, again.ActiveProducers()[0].LastSequence));
        Assert.True(again.AppendAsLeader(Idempotent(9, 4, ("a", "4")), new AppendContext((LeaderEpoch)1)).IsDuplicate);
    }

    [Fact]
    public async Task A_full_key_map_ends_the_cleaning_early_and_the_next_one_continues()
    {
        CompactedLog log = await CompactedLog.New(disk);
        for (int round = 0; round < 2; round++)
        {
            for (int i = 0; i < 40; i++)
                log.Write(($"k{i}", $"{round}"));
            log.Roll();
        }

        var small = new CleanerOptions
        {
            DedupeBufferBytes = 24 * 20,
            DedupeBufferLoadFactor = 0.9,
            IoBufferBytes = 1,
        };
        Assert.True(await log.Store.Clean(small) > 3);
        Assert.Equal(80, log.Log.State.CleanedTo);
        Assert.Equal(Enumerable.Range(0, 40).Select(static i => $"{40 + i}:k{i}=1"), log.Contents());
    }

    [Theory]
    [InlineData(500, int.MaxValue)]
    [InlineData(1, int.MaxValue)]
    [InlineData(int.MaxValue, 7)]
    [InlineData(int.MaxValue, 0)]
    public async Task Cleaning_starts_another_segment_where_one_is_full(int bytes, int offsets)
    {
        CompactedLog log = await CompactedLog.New(disk);
        for (int i = 0; i < 20; i++)
            log.Write(($"k{i}", "1"), ("last", $"{i}"));
        log.Roll();
        string[] expected = [.. Enumerable.Range(0, 20).Select(static i => $"{2 * i}:k{i}=1"), "39:last=19"];
        Assert.Equal(1, await log.Store.Clean(new CleanerOptions { SegmentCapacity = new(bytes, offsets) }));
        Assert.Equal(expected, log.Contents());
        Assert.InRange(log.Log.SegmentCount, 4, 21);
        LogAudit.AssertConsistent(log.Log, wholeFromStart: true);
        log = await log.Reopen(disk);
        Assert.Equal(expected, log.Contents());
        Assert.Equal(40, log.Log.State.CleanedTo);
    }

    [Fact]
    public async Task An_aborted_transaction_is_indexed_in_the_segment_of_its_marker()
    {
        CompactedLog log = await CompactedLog.New(disk);
        for (int producer = 5; producer < 8; producer++)
        {
            log.Append(Transactional(producer, 0, ("a", "aborted")));
            log.Write(("b", $"{producer}"));
            log.Append(TestBatch.Marker(producer, 0, commit: false, timestampMs: log.NowMs), AppendOrigin.Coordinator);
        }

        log.Roll();
        await log.Store.Clean(new CleanerOptions { SegmentCapacity = new(1, int.MaxValue) });
        LogSegment[] marked = [.. log.Log.State.Segments.Where(static segment => segment.Transactions.Entries.Count > 0)];
        Assert.Equal([2L, 5, 8], marked.Select(static segment => segment.Transactions.Entries.Single().LastOffset));
        Assert.Equal([2L, 5, 8], marked.Select(static segment => segment.BaseOffset));
        Assert.Equal(["7:b=7"], log.Contents(committed: true));
    }

    [Fact]
    public async Task A_reader_of_a_replaced_segment_can_finish()
    {
        CompactedLog log = await CompactedLog.New(disk);
        log.Write(("a", new string('1', 500)), ("a", "2"));
        log.Roll();
        LogReadResult read = log.Log.Read(Offset.Zero, 10_000, log.Log.LogEndOffset, atLeastOneBatch: true);
        await log.Store.Clean();
        byte[] bytes = LogReading.Bytes(read);
        Assert.Equal(2, new RecordBatchHeader(bytes).Count);
        Assert.Equal(["1:a=2"], log.Contents());
    }

    private static IEnumerable<(long Offset, bool HasHorizon)> Markers(CompactedLog log) =>
        log.Batches().Where(static batch => batch.Control).Select(static batch => (batch.First, batch.HorizonMs is not null));

    internal static byte[] Idempotent(long producer, int sequence, params (string? Key, string? Value)[] records) =>
        TestBatch.Keyed(
            new RecordBatchOptions
            {
                ProducerId = (ProducerId)producer,
                ProducerEpoch = 0,
                BaseSequence = sequence,
            },
            TestStore.Epoch.ToUnixTimeMilliseconds(),
            records
        );

    internal static byte[] Transactional(long producer, int sequence, params (string? Key, string? Value)[] records) =>
        TestBatch.Keyed(
            new RecordBatchOptions
            {
                ProducerId = (ProducerId)producer,
                ProducerEpoch = 0,
                BaseSequence = sequence,
                IsTransactional = true,
            },
            TestStore.Epoch.ToUnixTimeMilliseconds(),
            records
        );
}
