using Moldau.Protocol;
using Moldau.Simulation.Disk;
using Moldau.Storage.Directories;
using Moldau.Storage.Scheduling;
using Moldau.Storage.Tests.Journaling;

namespace Moldau.Storage.Tests.Scheduling;

/// <summary>Tests whole stores on a simulated volume that is ten times as slow as a usual one. All times are simulated.</summary>
public sealed class IoSchedulerTests : ILogListener
{
    private const int LatencyMs = 10;

    private static readonly AppendContext Client = new((LeaderEpoch)1);

    private readonly SimulatedVolume volume = new()
    {
        Latency = TimeSpan.FromMilliseconds(LatencyMs),
        Iops = 300,
        BytesPerSecond = 12.5e6,
    };

    private readonly Dictionary<PartitionLog, TaskCompletionSource> flushes = [];
    private readonly Dictionary<(int Bytes, int Variant), byte[]> batches = [];
    private SimulatedStore store = null!;
    private int appends;

    private LogDirectory Directory => store.Logs.Directories[0];

    [Fact]
    public void A_small_record_to_a_lone_log_is_one_write() =>
        Run(async () =>
        {
            PartitionLog log = await CreateAsync("t");
            long before = volume.Operations;
            await WriteAsync(log, 200);
            Assert.Equal(1, volume.Operations - before);
        });

    [Fact]
    public void A_large_append_does_not_wait_for_the_roll_of_another_log() =>
        Run(async () =>
        {
            volume.BytesPerSecond = volume.Iops = 1e9;
            PartitionLog log = await CreateAsync("t"),
                rolling = await CreateAsync("rolling");
            long aloneMs = await WriteAsync(log, 1_010_000);
            rolling.Roll();
            Task<long> roll = WriteAsync(rolling, 300_000);
            await store.Pass(TimeSpan.FromMilliseconds(1));
            // It may have to wait for one commit of the file system.
            Assert.InRange(await WriteAsync(log, 1_010_000), 0, aloneMs + 2 * LatencyMs);
            Assert.InRange(await roll, 3 * aloneMs, long.MaxValue);
        });

    [Theory]
    [InlineData(300, 14_000, Limits.FullBatchBytes, false)]
    [InlineData(60, 14_000, Limits.FullBatchBytes, false)]
    [InlineData(300, 14_000, 24 * 1024, true)]
    [InlineData(300, 40_000, Limits.FullBatchBytes, true)]
    [InlineData(60, 40_000, Limits.FullBatchBytes, true)]
    public void Appends_at_full_speed_are_written_once_from_half_the_threshold(int iops, int bytes, int threshold, bool isOnce) =>
        Run(
            async () =>
            {
                volume.Iops = iops;
                PartitionLog[] logs = await Task.WhenAll(Enumerable.Range(0, 24).Select(i => CreateAsync($"t{i}")));
                long endMs = store.NowMs + 18_000;
                Task writing = Task.WhenAll(logs.SelectMany(log => Enumerable.Range(0, 4).Select(_ => WriteUntilAsync(log, bytes, endMs))));
                await store.Pass(TimeSpan.FromSeconds(10));
                (long appended, long written) = (Directory.Activity.AppendedBytes, volume.Bytes);
                await store.Pass(TimeSpan.FromSeconds(8));
                (appended, written) = (Directory.Activity.AppendedBytes - appended, volume.Bytes - written);
                await writing;

                Assert.InRange((double)written / appended, isOnce ? 0.9 : 1.5, isOnce ? 1.3 : 2.6);
                Assert.InRange(appended / 8 / volume.BytesPerSecond, isOnce ? 0.5 : 0.25, 1);
            },
            journalBytes: 16 << 20,
            threshold
        );

    [Fact]
    public void An_append_below_the_threshold_is_one_frame_while_the_backlog_is_short() =>
        Run(async () =>
        {
            PartitionLog log = await CreateAsync("t");
            long inPlace = log.State.Flush.InPlace.Offset;
            await WriteAsync(log, 200_000);
            Assert.Equal(inPlace, log.State.Flush.InPlace.Offset);
            await WriteAsync(log, 220_000);
            Assert.Equal(log.LogEndOffset.Value, log.State.Flush.InPlace.Offset);
        });

    [Fact]
    public void The_release_gets_more_in_flight_before_it_is_behind() =>
        Run(
            async () =>
            {
                PartitionLog[] logs = await Task.WhenAll(Enumerable.Range(0, 60).Select(i => CreateAsync($"t{i}")));
                List<int> shares = [];
                for (int i = 0; i < 10_000; i++, await store.Pass(TimeSpan.FromMilliseconds(1)))
                {
                    Append(logs[i % logs.Length], 4000);
                    if (Directory.Journal is { Usage.Release: not null, Release.IsBehind: false })
                        shares.Add(Directory.Io.ShareOf(IoClass.Release).Bytes);
                }

                Assert.InRange(shares.Min(), 1, 768 * 1024);
                Assert.InRange(shares.Max(), 1024 * 1024, 2048 * 1024);
            },
            journalBytes: 16 << 20
        );

    [Fact]
    public void A_full_ring_holds_clients_but_not_coordinators_or_truncations_and_flushes_nothing_in_place() =>
        Run(
            async () =>
            {
                PartitionLog[] logs = await Task.WhenAll(Enumerable.Range(0, 40).Select(i => CreateAsync($"t{i}")));
                PartitionLog offsets = await CreateAsync("__consumer_offsets"),
                    cut = await CreateAsync("cut");
                long flushes = 0,
                    endMs = store.NowMs + 3000;
                Task writing = Task.WhenAll(logs.Select(log => WriteUntilAsync(log, 10_000, endMs)));
                while (!Directory.Journal.Rounds.IsHeld || !Directory.Journal.Release.IsBehind)
                    await store.Pass(TimeSpan.FromMilliseconds(1));

                Assert.InRange(await WriteAsync(offsets, 200), 0, 25 * LatencyMs);
                Assert.Equal(ErrorCode.None, cut.TruncateTo((Offset)1));
                for (; !writing.IsCompleted; await store.Pass(TimeSpan.FromMilliseconds(1)))
                    flushes += logs.Count(static log => log.State.Ticket.Covered is not null);

                Assert.Equal((0, false), (flushes, Directory.IsHanging));
            },
            journalBytes: 2 << 20
        );

    [Fact]
    public void A_limit_is_reported_only_after_writes_have_queued_at_it() =>
        Run(async () =>
        {
            PartitionLog log = await CreateAsync("t");
            await WriteUntilAsync(log, 200, store.NowMs + 3000);
            Assert.Equal(new VolumeReadings(), Directory.Io.Volume with { Latency = default });
            Assert.InRange(Directory.Io.Volume.Latency.TotalMilliseconds, LatencyMs, 1.1 * LatencyMs);
            volume.BytesPerSecond = 3e6;

            await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => WriteUntilAsync(log, 500_000, store.NowMs + 30_000)));

            Assert.InRange(Directory.Io.Volume.BytesPerSecond, 2.5e6, 4e6);
            Assert.InRange(Directory.Io.Volume.BandwidthSaturation, 0.5, 1);
        });

    [Fact]
    public void The_scrubber_yields_while_writes_queue_for_the_bandwidth() =>
        Run(async () =>
        {
            PartitionLog log = await CreateAsync("t");
            long endMs = store.NowMs + 12_000;
            Task writing = Task.WhenAll(Enumerable.Range(0, 2).Select(_ => WriteUntilAsync(log, 500_000, endMs)));
            await store.Pass(TimeSpan.FromSeconds(8));
            store.Logs.Scrubber.Start();
            store.Logs.Scrubber.StartPass();
            await writing;

            Assert.InRange(store.Logs.Scrubber.Progress[0].BytesDone / 4 / volume.BytesPerSecond, 0.01, 0.15);
        });

    [Fact]
    public void Overload_is_no_hang_and_does_not_hold_up_the_metadata_log() =>
        Run(async () =>
        {
            volume.BytesPerSecond = 4e6;
            PartitionLog log = await CreateAsync("t"),
                metadata = store.Logs.Create(WellKnown.ClusterMetadata, new Uuid(1, 1), LogConfig.Default);
            metadata.FlushOnAppend = false;
            await WriteAsync(metadata, 200);
            for (int i = 0; i < 150; i++)
                Append(log, 1_000_000);
            for (int i = 0; i < 15; i++)
            {
                await store.Pass(TimeSpan.FromSeconds(1));
                Assert.True(log.CanStoreRecords);
            }

            Task room = Directory.Io.Backlog.ReserveAsync(1);
            Assert.InRange(await WriteAsync(metadata, 200), 0, 3000);
            Assert.Equal((true, false), (log.IsAppendSlow([]), room.IsCompleted));
            await room;
            Assert.Equal((log.LogEndOffset, 0L), (log.FlushedOffset, Directory.Io.Backlog.Bytes));
        });

    [Fact]
    public void A_volume_without_progress_hangs_and_refuses_the_appends_that_wait() =>
        Run(async () =>
        {
            PartitionLog log = await CreateAsync("t");
            volume.Latency = TimeSpan.FromSeconds(12);
            while (!Directory.Io.Backlog.IsFull)
                Append(log, 1_000_000);
            await Directory.Io.Backlog.ReserveAsync(1);
            Assert.InRange(Directory.StalledFor.TotalSeconds, 2, 3);
            Assert.Equal(ErrorCode.KafkaStorageError, log.AppendAsLeader(TestBatch.Sized(200), Client).Error);
            await store.Pass(TimeSpan.FromSeconds(8));
            Assert.True(Directory.IsHanging);

            volume.Latency = TimeSpan.FromMilliseconds(LatencyMs);
            await store.Pass(TimeSpan.FromSeconds(20));
            await WriteAsync(log, 200);
            Assert.Equal((false, TimeSpan.Zero), (Directory.IsHanging, Directory.StalledFor));
        });

    [Fact]
    public void A_failed_write_back_acknowledges_nothing_and_takes_the_directory_offline() =>
        Run(async () =>
        {
            PartitionLog log = await CreateAsync("t");
            Offset flushed = log.FlushedOffset;
            store.Disk.Faults.Rule = static operation =>
                operation is { Kind: DiskOperationKind.Flush, Length: > 0 } ? Moldau.Runtime.Files.DiskFailure.Flush : null;
            for (int i = 0; i < 10; i++)
                Append(log, 1_000_000);
            await store.Pass(TimeSpan.FromSeconds(5));
            Assert.Equal((flushed, true), (log.FlushedOffset, Directory.IsOffline));
        });

    [Fact]
    public void A_failed_flush_of_an_index_is_not_repeated_by_a_checkpoint() =>
        Run(async () =>
        {
            PartitionLog log = await CreateAsync("t");
            long flushed = log.State.Flush.InPlace.Offset;
            store.Disk.Faults.Rule = static operation =>
                operation.Kind == DiskOperationKind.Flush && operation.Path.EndsWith(".index", StringComparison.Ordinal)
                    ? Moldau.Runtime.Files.DiskFailure.Flush
                    : null;
            log.Roll();
            Append(log, 300_000);
            await store.Pass(TimeSpan.FromSeconds(5));
            store.Disk.Faults.Rule = null;

            Assert.Throws<Moldau.Runtime.Files.DiskException>(() => Storage.Recovery.RecoveryAdvance.Run(log.Directory, [log.State]));
            Assert.Equal((flushed, true), (log.State.Flush.InPlace.Offset, Directory.IsOffline));
        });

    [Fact]
    public void Cold_reads_and_a_replica_that_catches_up_both_proceed_and_leave_the_queue_short() =>
        Run(async () =>
        {
            PartitionLog log = await CreateAsync("t"),
                old = await CreateAsync("old"),
                copy = await CreateAsync("copy");
            for (int i = 0; i < 24; i++)
                await WriteAsync(old, 1_000_000);
            old.Roll();
            await WriteAsync(old, 200);
            store.Disk.Damage.Evict("/data/old-0/00000000000000000000.log");
            old.Distrust(Offset.Zero, old.LogEndOffset);
            copy.IsFollower = copy.IsCatchingUp = true;
            Task copying = Task.WhenAll(Enumerable.Range(0, 20).Select(_ => WriteAsync(copy, 1_000_000))),
                reading = Task.WhenAll(Enumerable.Range(2, 24).Select(i => Directory.Io.ReadAsync(() => Read(old, old.LogEndOffset - i))));

            List<long> waitsMs = [];
            while (!copying.IsCompleted || !reading.IsCompleted)
                waitsMs.Add(await WriteAsync(log, 200));

            Assert.InRange(waitsMs.Count, 50, 1000);
            Assert.InRange(waitsMs.Max(), LatencyMs, 11 * LatencyMs);
        });

    [Fact]
    public void The_journal_takes_appends_to_a_log_while_that_is_released() =>
        Run(async () =>
        {
            PartitionLog log = await CreateAsync("t");
            log.FlushOnAppend = false;
            await Directory.Journal.Growth.StopAsync();
            long released = log.LogEndOffset;
            store.Disk.BeforeOperation += operation =>
            {
                if (operation.Kind != DiskOperationKind.Flush || log.LogEndOffset > released)
                    return;
                Append(log, 200);
                // Another thread, since this one holds the lock of the flush.
                var round = new Thread(() => Directory.Journal.Frames.Commit([log.State.Ticket.Round]));
                round.Start();
                round.Join();
            };
            Directory.Journal.ReleaseForCheckpoint();
            await store.Pass(TimeSpan.FromSeconds(1));
            Assert.Equal((released, released + 1), (log.State.Flush.InPlace.Offset, log.FlushedOffset.Value));
        });

    void ILogListener.Flushed(PartitionLog log)
    {
        if (flushes.Remove(log, out TaskCompletionSource? awaited))
            awaited.SetResult();
    }

    private static void Read(PartitionLog log, long offset)
    {
        LogReadResult read = log.Read((Offset)offset, 1, log.LogEndOffset, atLeastOneBatch: true);
        Assert.InRange(read.SizeInBytes, 900_000, 1_100_000);
        read.Records.Region!.Value.File.Release();
    }

    private void Run(Func<Task> scenario, int journalBytes = 512 << 20, int threshold = Limits.FullBatchBytes) =>
        SimulatedStore.Run(
            opened =>
            {
                (store, opened.Logs.Listener, opened.Weather.FlushMax) = (opened, this, TimeSpan.FromMicroseconds(10));
                return scenario();
            },
            with: options => options with { JournalBytes = journalBytes, JournalThresholdBytes = threshold },
            on: disk => disk.Volume = volume
        );

    // The first writes flush the new log, create the journal, and give that room.
    private async Task<PartitionLog> CreateAsync(string topic)
    {
        PartitionLog log = store.Create(topic);
        await WriteAsync(log, 200);
        await WriteAsync(log, 30_000);
        await WriteAsync(log, 200);
        return log;
    }

    private void Append(PartitionLog log, int bytes)
    {
        // Neighbours in a frame differ, so that it cannot be compressed.
        (int Bytes, int Variant) kind = (bytes, appends++ % Math.Clamp(Limits.JournalFrameBytes / bytes, 1, 512));
        byte[] batch = batches.GetValueOrDefault(kind) ?? (batches[kind] = JournalDisk.Noise(bytes, store.NowMs, seed: kind.Variant));
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(batch.ToArray(), Client).Error);
    }

    // Returns the milliseconds until the batch is durable.
    private async Task<long> WriteAsync(PartitionLog log, int bytes)
    {
        Append(log, bytes);
        if (!log.FlushOnAppend)
            log.RequestFlush();
        (long beganMs, Offset end) = (store.NowMs, log.LogEndOffset);
        while (log.FlushedOffset < end)
            await (flushes.GetValueOrDefault(log) ?? (flushes[log] = new(TaskCreationOptions.RunContinuationsAsynchronously))).Task;
        return store.NowMs - beganMs;
    }

    private async Task WriteUntilAsync(PartitionLog log, int bytes, long endMs)
    {
        while (store.NowMs < endMs)
            await WriteAsync(log, bytes);
    }
}
