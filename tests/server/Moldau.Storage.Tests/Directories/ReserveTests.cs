using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Cleaning;
using Moldau.Storage.Directories;
using Moldau.Storage.Tests.Cleaning;

namespace Moldau.Storage.Tests.Directories;

/// <summary>Tests what the space is used for that a node reserves on the volume of a log directory.</summary>
public sealed class ReserveTests
{
    private const long Capacity = 8 * 1024 * 1024,
        Reserve = Capacity / 32;
    private static readonly AppendContext Client = new((LeaderEpoch)0);
    private static readonly LogConfig Small = new() { SegmentBytes = 64 * 1024, RetentionMs = -1 };

    [Fact]
    public void Copies_of_records_leave_the_reserve_to_the_metadata_log() =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Start();
                PartitionLog log = store.Create("t", Small),
                    offsets = store.Create("__consumer_offsets", Small),
                    metadata = store.Logs.Create(WellKnown.ClusterMetadata, new Uuid(1, 1), Small);
                await FillAsync(store, log, 10_000);
                Assert.InRange(store.Disk.FreeBytes("/data"), Reserve / 2, Reserve + 100_000);
                Assert.True(log.Directory.IsFull);

                Assert.Equal(ErrorCode.None, Copy(offsets, 1000).Error);
                await FillAsync(store, offsets, 1000);
                Assert.InRange(store.Disk.FreeBytes("/data"), Reserve / 4, Reserve);
                for (int i = 0; i < 50; i++)
                    Assert.Equal(ErrorCode.None, Copy(metadata, 1000).Error);
                Assert.False(log.Directory.IsOffline);
            },
            on: static disk => disk.CapacityBytes = Capacity
        );

    [Fact]
    public void A_directory_is_full_as_long_as_a_batch_is_refused() =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Start();
                PartitionLog log = store.Create("t", Small with { SegmentBytes = 1024 * 1024 });
                List<LogDirectory> changes = [];
                store.Logs.Listener = new RoomListener(changes.Add);
                while (store.Disk.FreeBytes("/data") > Reserve + 250_000)
                {
                    Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Sized(50_000, 5), Client).Error);
                    await store.Pass(TimeSpan.FromMilliseconds(100));
                }

                Assert.False(log.Directory.IsFull);
                Assert.Equal(ErrorCode.KafkaStorageError, log.AppendAsLeader(TestBatch.Sized(500_000, 5), Client).Error);
                await store.Pass(TimeSpan.FromSeconds(10));
                Assert.True(store.Disk.FreeBytes("/data") > Reserve);
                Assert.True(log.Directory.IsFull);
                Assert.Single(changes);

                store.Disk.CapacityBytes = 2 * Capacity;
                await store.Pass(TimeSpan.FromSeconds(10));
                Assert.False(log.Directory.IsFull);
                Assert.Equal(2, changes.Count);
            },
            on: static disk => disk.CapacityBytes = Capacity
        );

    [Fact]
    public void A_directory_whose_quota_is_used_up_is_full() =>
        SimulatedStore.Run(async store =>
        {
            store.Logs.Start();
            PartitionLog log = store.Create("t", Small);
            store.Disk.Faults.Rule = static operation => operation.Kind == DiskOperationKind.Write ? DiskFailure.Full : null;
            Assert.Equal(ErrorCode.KafkaStorageError, log.AppendAsLeader(TestBatch.Sized(1000, 5), Client).Error);
            await store.Pass(TimeSpan.FromSeconds(1));
            Assert.True(log.Directory.IsFull);
            store.Disk.Faults.Clear();
            await store.Pass(TimeSpan.FromMinutes(2));
            Assert.False(log.Directory.IsFull);
        });

    [Fact]
    public void The_cleaner_leaves_space_for_records() =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Cleaner = new CleanerOptions { BackoffMs = 1000 };
                PartitionLog log = store.Create("t", CompactedLog.Config with { SegmentBytes = 4 * 1024 * 1024 });
                for (int i = 0; store.Disk.FreeBytes("/data") > 3 * Reserve; i++)
                {
                    log.AppendAsLeader(TestBatch.Keyed(store.NowMs, ($"{i}", new string('v', 20_000))), Client);
                    if (i % 20 == 0)
                        await store.Pass(TimeSpan.FromMilliseconds(10));
                }

                log.Roll();
                log.RequestFlush();
                await store.Pass(TimeSpan.FromSeconds(1));
                log.SetHighWatermark(log.LogEndOffset);
                long least = long.MaxValue;
                int cleaned = 0;
                store.Disk.BeforeOperation += operation =>
                {
                    cleaned += operation.Path.Contains(".cleaned", StringComparison.Ordinal) ? 1 : 0;
                    least = Math.Min(least, store.Disk.FreeBytes("/data"));
                };
                store.Logs.Start();
                await store.Pass(TimeSpan.FromSeconds(30));
                Assert.True(cleaned > 0);
                Assert.InRange(least, Reserve, 3 * Reserve);
                Assert.False(log.Directory.IsOffline);
            },
            on: static disk => disk.CapacityBytes = Capacity
        );

    private static async Task FillAsync(SimulatedStore store, PartitionLog log, int bytes)
    {
        while (Copy(log, bytes).Error == ErrorCode.None)
            await store.Pass(TimeSpan.FromMilliseconds(20));
        await store.Pass(TimeSpan.FromSeconds(1));
    }

    private static AppendResult Copy(PartitionLog log, int bytes) =>
        log.AppendAsFollower(TestBatch.At(log.LogEndOffset, 0, 5, new string('x', bytes)));

    private sealed class RoomListener(Action<LogDirectory> changed) : ILogListener
    {
        public void Appended(PartitionLog log) { }

        public void Flushed(PartitionLog log) { }

        public void RoomChanged(LogDirectory directory) => changed(directory);

        public void Failed(LogDirectory directory, Exception cause) { }
    }
}
