using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Directories;
using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Tests.Logs;

/// <summary>
/// Tests that damaged or missing transaction indexes are rebuilt while a log is opened, so that fetches and appends need not read the log
/// for them.
/// </summary>
public sealed class TransactionIndexTests
{
    private static readonly AppendContext Client = new((LeaderEpoch)0),
        Coordinator = new((LeaderEpoch)0, AppendOrigin.Coordinator);
    private static readonly AbortedTransaction First = new((ProducerId)1, 0, 2, 1),
        Second = new((ProducerId)2, 1, 3, 4);
    private readonly SimulatedDisk disk = new(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_damaged_index_is_rebuilt_before_the_log_is_served(bool isClosedSegment)
    {
        await WriteAsync(log =>
        {
            AppendAborted(log);
            if (isClosedSegment)
                log.Roll();
        });
        Damage(0);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store["t", 0];
        LogReadResult read = log.Read(Offset.Zero, 1000, log.LogEndOffset, atLeastOneBatch: true);
        int reads = 0;
        disk.BeforeOperation += operation =>
            reads +=
                operation.Path.EndsWith(SegmentNames.Log, StringComparison.Ordinal)
                || operation.Path.EndsWith(SegmentNames.TransactionIndex, StringComparison.Ordinal)
                    ? 1
                    : 0;
        Assert.Equal([First, Second], log.AbortedTransactions(Offset.Zero, read));
        Assert.Equal(0, reads);
        LogReading.Bytes(read);
    }

    [Fact]
    public async Task A_transaction_is_aborted_in_a_log_whose_index_was_damaged()
    {
        await WriteAsync(AppendAborted);
        Damage(0);
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store["t", 0];
        log.AppendAsLeader(TestBatch.Idempotent(3, 0, 0, 1, transactional: true), Client);
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Marker(3, 0, commit: false), Coordinator).Error);
        Assert.Equal([First, Second, new((ProducerId)3, 4, 5, 6)], log.AbortedTransactions(Offset.Zero, log.LogEndOffset));
        Assert.Empty(store.Failures);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Without_any_index_the_transactions_that_span_segments_are_still_known(bool hasSnapshots)
    {
        await WriteAsync(log =>
        {
            log.AppendAsLeader(TestBatch.Idempotent(1, 0, 0, 1, transactional: true), Client);
            log.AppendAsLeader(TestBatch.Idempotent(2, 0, 0, 1, transactional: true), Client);
            log.Roll();
            log.AppendAsLeader(TestBatch.Marker(1, 0, commit: false), Coordinator);
            log.Roll();
            log.AppendAsLeader(TestBatch.Marker(2, 0, commit: false), Coordinator);
            log.Roll();
        });
        foreach (string name in disk.ListFiles("/data/t-0").ToArray())
        {
            bool isSnapshot = name.EndsWith(SegmentNames.Snapshot, StringComparison.Ordinal);
            if (name.StartsWith('0') && !name.EndsWith(SegmentNames.Log, StringComparison.Ordinal) && !(isSnapshot && hasSnapshots))
                disk.DeleteFile($"/data/t-0/{name}");
        }

        await using TestStore store = await TestStore.Open(disk, "/data");
        Assert.Equal([First, Second], store["t", 0].AbortedTransactions(Offset.Zero, store["t", 0].LogEndOffset));
    }

    [Fact]
    public async Task A_rebuild_that_is_interrupted_loses_no_transaction()
    {
        await WriteAsync(static log =>
        {
            AppendAborted(log);
            log.Roll();
        });
        foreach (string name in disk.ListFiles("/data/t-0").ToArray())
        {
            if (name.EndsWith("index", StringComparison.Ordinal))
                disk.DeleteFile($"/data/t-0/{name}");
        }

        bool isOpen = false;
        for (int cut = 1; !isOpen; cut++)
        {
            SimulatedDisk interrupted = disk.Clone(1);
            interrupted.CutAt(interrupted.OperationCount + cut);
            try
            {
                await TestStore.Open(interrupted, "/data");
                isOpen = true;
            }
            catch (Simulation.PowerCutException) { }

            interrupted.Kill();
            await using TestStore store = await TestStore.Open(interrupted, "/data");
            Assert.Equal([First, Second], store["t", 0].AbortedTransactions(Offset.Zero, store["t", 0].LogEndOffset));
        }
    }

    [Fact]
    public async Task After_a_crash_transactions_below_the_recovery_point_are_still_known_where_the_index_was_damaged()
    {
        await WriteAsync(log =>
        {
            AppendAborted(log);
            for (int i = 0; i < 10; i++)
                log.AppendAsLeader(TestBatch.Sized(1000), Client);
        });
        await using (TestStore killed = await TestStore.Open(disk, "/data"))
            killed["t", 0].AppendAsLeader(TestBatch.Sized(1000), Client);
        disk.Kill();
        Damage(0);
        await using TestStore store = await TestStore.Open(disk, "/data");
        Assert.Equal([First, Second], store["t", 0].AbortedTransactions(Offset.Zero, store["t", 0].LogEndOffset));
    }

    [Fact]
    public async Task After_a_crash_transactions_below_the_last_snapshot_are_still_known_where_all_indexes_are_missing()
    {
        await WriteAsync(AppendAborted);
        await using (TestStore killed = await TestStore.Open(disk, "/data"))
            killed["t", 0].AppendAsLeader(TestBatch.Sized(1000), Client);
        disk.Kill();
        foreach (
            string name in disk.ListFiles("/data/t-0").Where(static name => name.EndsWith("index", StringComparison.Ordinal)).ToArray()
        )
            disk.DeleteFile($"/data/t-0/{name}");
        await using TestStore store = await TestStore.Open(disk, "/data");
        Assert.Equal([First, Second], store["t", 0].AbortedTransactions(Offset.Zero, store["t", 0].LogEndOffset));
    }

    [Fact]
    public async Task An_abort_writes_no_index_file_and_is_known_after_a_kill()
    {
        await using (TestStore killed = await TestStore.Open(disk, "/data", policy: FlushPolicy.PageCache))
        {
            AppendAborted(killed.Create("t"));
            Assert.False(disk.FileExists($"/data/t-0/{SegmentNames.File(0, SegmentNames.TransactionIndex)}"));
        }

        disk.Kill();
        await using TestStore store = await TestStore.Open(disk, "/data", policy: FlushPolicy.PageCache);
        Assert.Equal([First, Second], store["t", 0].AbortedTransactions(Offset.Zero, store["t", 0].LogEndOffset));
    }

    [Fact]
    public async Task After_a_crash_the_index_still_has_transactions_that_began_in_a_removed_segment()
    {
        await using (TestStore killed = await TestStore.Open(disk, "/data"))
        {
            PartitionLog log = killed.Create("t");
            log.AppendAsLeader(TestBatch.Idempotent(1, 0, 0, 1, transactional: true), Client);
            log.AppendAsLeader(TestBatch.Idempotent(2, 0, 0, 1, transactional: true), Client);
            log.Roll();
            log.AppendAsLeader(TestBatch.Marker(1, 0, commit: false), Coordinator);
            LogFlush.Run(log.State, FlushScope.All);
            log.Directory.Checkpoints.WriteRecoveryPoints();
            log.AppendAsLeader(TestBatch.Marker(2, 0, commit: false), Coordinator);
            log.Roll();
            log.SetHighWatermark(log.LogEndOffset);
            Assert.Equal((ErrorCode.None, ErrorCode.None), (log.DeleteRecords((Offset)2), log.PersistLogStart()));
        }

        disk.Kill();
        await using TestStore store = await TestStore.Open(disk, "/data");
        Assert.Equal([First, Second], store["t", 0].State.Segments[0].LoadedTransactions.ToArray());
        Assert.Equal(0, store.Logs.Directories[0].DamagedFiles);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_transaction_that_began_below_the_log_start_is_no_damage_after_a_crash(bool endsInNextSegment)
    {
        await using (TestStore killed = await TestStore.Open(disk, "/data"))
        {
            PartitionLog log = killed.Create("t");
            log.AppendAsLeader(TestBatch.Idempotent(1, 0, 0, 1, transactional: true), Client);
            log.AppendAsLeader(TestBatch.Idempotent(1, 0, 1, 1, transactional: true), Client);
            if (endsInNextSegment)
                log.Roll();
            log.AppendAsLeader(TestBatch.Marker(1, 0, commit: false), Coordinator);
            LogFlush.Run(log.State, FlushScope.All);
            log.State.TransactionChecksums.Save();
            log.SetHighWatermark(log.LogEndOffset);
            Assert.Equal((ErrorCode.None, ErrorCode.None), (log.DeleteRecords((Offset)1), log.PersistLogStart()));
        }

        disk.Kill();
        await using TestStore store = await TestStore.Open(disk, "/data");
        Assert.Equal(2, Assert.Single(store["t", 0].AbortedTransactions((Offset)1, store["t", 0].LogEndOffset)).LastOffset);
        Assert.Equal(0, store.Logs.Directories[0].DamagedFiles);
    }

    // After a crash amid a compaction, the manifest has no checksum for the new index.
    [Fact]
    public async Task An_entry_whose_marker_is_beyond_its_segment_is_damage_also_without_a_checksum()
    {
        await WriteAsync(static log =>
        {
            log.AppendAsLeader(TestBatch.Sized(1000), Client);
            log.Roll();
        });
        using (IFile file = disk.Open($"/data/t-0/{SegmentNames.File(0, SegmentNames.TransactionIndex)}", FileOpen.CreateEmpty))
            file.Write(0, TransactionIndex.Encode([First with { LastOffset = 1L << 42 }]));
        await using TestStore store = await TestStore.Open(disk, "/data");
        Assert.Empty(store["t", 0].AbortedTransactions(Offset.Zero, store["t", 0].LogEndOffset));
        Assert.Equal(1, store.Logs.Directories[0].DamagedFiles);
    }

    [Fact]
    public async Task A_roll_writes_the_index()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", policy: FlushPolicy.PageCache);
        PartitionLog log = store.Create("t");
        AppendAborted(log);
        log.Roll();
        var file = new TransactionIndex(disk, new("/data/t-0"), SegmentNames.File(0, SegmentNames.TransactionIndex));
        Assert.Equal([First, Second], file.Entries.ToArray());
    }

    [Fact]
    public async Task The_flush_that_creates_the_index_file_makes_its_name_durable()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", policy: FlushPolicy.PageCache);
        PartitionLog log = store.Create("t");
        AppendAborted(log);
        // Covers the names, but not the active segment.
        LogFlush.Run(log.State, FlushScope.Rolled);
        List<DiskOperationKind> operations = [];
        disk.BeforeOperation += operation =>
        {
            if (operation.Kind is DiskOperationKind.Create or DiskOperationKind.FlushDirectory)
                operations.Add(operation.Kind);
        };
        LogFlush.Run(log.State, FlushScope.All);
        Assert.Equal([DiskOperationKind.Create, DiskOperationKind.FlushDirectory], operations.Take(2));
    }

    [Fact]
    public async Task An_abort_flushes_no_folder_if_the_segment_has_an_index_file()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", policy: FlushPolicy.PageCache);
        PartitionLog log = store.Create("t");
        AppendAborted(log);
        LogFlush.Run(log.State, FlushScope.All);
        int folderFlushes = 0;
        disk.BeforeOperation += operation => folderFlushes += operation.Kind == DiskOperationKind.FlushDirectory ? 1 : 0;
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Idempotent(3, 0, 0, 1, transactional: true), Client).Error);
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Marker(3, 0, commit: false), Coordinator).Error);
        LogFlush.Run(log.State, FlushScope.All);
        Assert.Equal(0, folderFlushes);
        disk.PowerCut();
        var file = new TransactionIndex(disk, new("/data/t-0"), SegmentNames.File(0, SegmentNames.TransactionIndex));
        Assert.Equal([First, Second, new((ProducerId)3, 4, 5, 6)], file.Entries.ToArray());
    }

    [Fact]
    public async Task The_late_flush_of_a_deleted_log_writes_no_index_into_a_new_log_of_its_name()
    {
        await using TestStore store = await TestStore.Open(disk, "/data", policy: FlushPolicy.PageCache);
        PartitionLog old = store.Create("t");
        AppendAborted(old);
        Assert.True(store.Logs.Delete(old.Partition));
        store.Create("t");
        old.State.Active.Transactions.Flush();
        Assert.False(disk.FileExists($"/data/t-0/{SegmentNames.File(0, SegmentNames.TransactionIndex)}"));
    }

    [Fact]
    public async Task An_index_may_be_larger_than_the_limit_of_a_fetch()
    {
        AbortedTransaction[] many =
        [
            .. Enumerable.Range(0, 3000).Select(static i => new AbortedTransaction((ProducerId)9, 2 * i, (2 * i) + 1, (2 * i) + 2)),
        ];
        await WriteAsync(log =>
        {
            log.AppendAsFollower(TestBatch.At(2 * many.Length, 0, 1000, "a"));
            log.State.Active.Transactions.Replace(many);
            log.Roll();
        });
        // Zeros, as after a power cut, take no time to write.
        using (IFile file = disk.Open($"/data/t-0/{SegmentNames.File(0, SegmentNames.TransactionIndex)}", FileOpen.ReadWrite))
            file.SetLength((Limits.AbortedTransactionsMax + 1L) * TransactionIndex.EntryBytes);
        await using TestStore store = await TestStore.Open(disk, "/data");
        Assert.False(store.Logs.Directories[0].IsOffline);
        Assert.Equal(many, store["t", 0].AbortedTransactions(Offset.Zero, store["t", 0].LogEndOffset));
    }

    [Fact]
    public void An_index_with_more_entries_than_a_log_file_has_room_for_is_damaged()
    {
        disk.CreateDirectory("/data");
        using (IFile file = disk.Open("/data/large", FileOpen.CreateEmpty))
            file.SetLength((Limits.AbortedTransactionsPerSegmentMax + 1L) * TransactionIndex.EntryBytes);
        Assert.Throws<IndexException>(() => new TransactionIndex(disk, new("/data"), "large").Entries);
    }

    [Fact]
    public void Readers_keep_their_entries_while_the_index_is_truncated_and_grows()
    {
        disk.CreateDirectory("/data");
        var index = new TransactionIndex(disk, new("/data"), "index");
        AbortedTransaction[] all =
        [
            .. Enumerable.Range(0, 10).Select(static i => new AbortedTransaction((ProducerId)i, 2 * i, (2 * i) + 1, (2 * i) + 2)),
        ];
        foreach (AbortedTransaction aborted in all)
            index.Append(aborted);
        index.Flush();
        ArraySegment<AbortedTransaction> before = index.Entries;
        index.TruncateTo(all[5].LastOffset);
        index.Append(First with { LastOffset = 100 });
        Assert.Equal(all, before.ToArray());
        Assert.Equal([.. all[..5], First with { LastOffset = 100 }], index.Entries.ToArray());
        index.Flush();
        Assert.Equal(index.Entries.ToArray(), new TransactionIndex(disk, new("/data"), "index").Entries.ToArray());
    }

    [Fact]
    public void An_abort_is_indexed_later_where_no_file_can_be_opened_for_it() =>
        SimulatedStore.Run(async store =>
        {
            PartitionLog log = store.Create("t");
            store.Disk.Faults.Opening = static path =>
                path.EndsWith(SegmentNames.TransactionIndex, StringComparison.Ordinal) ? DiskFailure.Exhausted : null;
            AppendAborted(log, store.NowMs);
            Assert.Equal([First, Second], log.AbortedTransactions(Offset.Zero, log.LogEndOffset));
            await store.Pass(TimeSpan.FromSeconds(2));
            Assert.False(log.Directory.IsOffline);
            // The entries that are missing in the file must not count as durable.
            Assert.InRange(log.FlushedOffset.Value, 0, 2);
            store.Disk.Faults.Clear();
            await store.Pass(TimeSpan.FromSeconds(2));
            Assert.Equal(4, log.FlushedOffset.Value);
            var file = new TransactionIndex(store.Files, new("/data/t-0"), SegmentNames.File(0, SegmentNames.TransactionIndex));
            Assert.Equal([First, Second], file.Entries.ToArray());
        });

    private static void AppendAborted(PartitionLog log) => AppendAborted(log, TestStore.Epoch.ToUnixTimeMilliseconds());

    private static void AppendAborted(PartitionLog log, long nowMs)
    {
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Idempotent(1, 0, 0, 1, transactional: true, nowMs), Client).Error);
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Idempotent(2, 0, 0, 1, transactional: true, nowMs), Client).Error);
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Marker(1, 0, commit: false, timestampMs: nowMs), Coordinator).Error);
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Marker(2, 0, commit: false, timestampMs: nowMs), Coordinator).Error);
    }

    private async Task WriteAsync(Action<PartitionLog> write)
    {
        await using TestStore store = await TestStore.Open(disk, "/data", new LogConfig { IndexIntervalBytes = 100 });
        write(store.Create("t", new LogConfig { IndexIntervalBytes = 100 }));
        await store.Close();
    }

    private void Damage(long segment)
    {
        using IFile file = disk.Open($"/data/t-0/{SegmentNames.File(segment, SegmentNames.TransactionIndex)}", FileOpen.ReadWrite);
        file.Write(0, [1, 2, 3, 4]);
    }
}
