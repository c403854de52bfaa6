using Moldau.Storage.Directories;
using Moldau.Storage.Journaling;

namespace Moldau.Storage.Tests.Journaling;

public sealed class JournalErasureTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void The_records_of_a_deleted_topic_leave_an_idle_journal_within_a_minute(int turns) =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Start();
                PartitionLog deleted = store.Create("deleted"),
                    kept = store.Create("kept");
                for (int i = 0; i < 15; i++)
                {
                    deleted.Write("secret", 1);
                    kept.Write("public", 1);
                    await store.Pass(TimeSpan.FromMilliseconds(200));
                    // The frames of earlier generations stay in the files.
                    if (i % 5 == 4 && i / 5 < turns)
                        kept.Directory.Checkpoints.WriteRecoveryPoints();
                }

                Assert.True(HasSecret(store));
                store.Logs.Delete(deleted.Partition);
                await store.Pass(TimeSpan.FromSeconds(62));
                Assert.False(HasSecret(store));

                kept.Write("public", 1);
                await store.Pass(TimeSpan.FromSeconds(1));
                Assert.Equal((15, 16), (kept.State.Flush.InPlace.Offset, kept.FlushedOffset.Value));
            },
            with: static options => options with { InitialTaskDelayMs = long.MaxValue, RecoveryCheckpointIntervalMs = long.MaxValue }
        );

    // The journal does not know why a value is gone, so a trim stands for compaction and retention too.
    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(100, false)]
    [InlineData(100, true)]
    public void A_trimmed_value_leaves_the_journal_within_two_minutes(int largeBatches, bool keepsWriting) =>
        SimulatedStore.Run(async store =>
        {
            store.Logs.Start();
            PartitionLog log = store.Create("t");
            for (int i = 0; i < largeBatches + 5; i++)
            {
                log.Write("secret" + new string('x', i < largeBatches ? 15_000 : 0), 1);
                await store.Pass(TimeSpan.FromMilliseconds(150));
            }

            Assert.True(HasSecret(store));
            log.SetHighWatermark(log.LogEndOffset);
            log.DeleteRecords(log.LogEndOffset);
            for (int second = 0; second < 100; second++)
            {
                log.Write("public", keepsWriting ? 1 : 0);
                await store.Pass(TimeSpan.FromSeconds(1));
            }

            Assert.Equal((false, keepsWriting), (HasSecret(store), log.Directory.Journal.HasRecords));
        });

    [Theory]
    [InlineData(200, 1)]
    [InlineData(15_000, 1)]
    [InlineData(15_000, 300)]
    public void An_idle_ring_has_nothing_but_headers_after_a_minute(int bytes, int batches) =>
        SimulatedStore.Run(async store =>
        {
            store.Logs.Start();
            PartitionLog log = store.Create("t");
            for (int i = 0; i < batches + 3; i++)
            {
                log.Write("secret" + new string('x', bytes / 2), 1);
                await store.Pass(TimeSpan.FromMilliseconds(100));
            }

            Assert.True(HasSecret(store));
            await store.Pass(TimeSpan.FromSeconds(60));
            Assert.All(store.Disk.RingOf("/data"), static file => Assert.False(file.AsSpan(Limits.BlockBytes).ContainsAnyExcept((byte)0)));
        });

    // Also in void frames, compressed ones, and what is left of those that were overwritten in part.
    private static bool HasSecret(SimulatedStore store) =>
        store
            .Disk.RingOf("/data")
            .SelectMany(static file => EntriesIn(file).Append(file))
            .Any(static bytes => bytes.Span.IndexOf("secret"u8) >= 0);

    private static IEnumerable<ReadOnlyMemory<byte>> EntriesIn(byte[] file) =>
        from block in Enumerable.Range(0, file.Length / Limits.BlockBytes)
        from entry in StoredFrame.At(file, block * Limits.BlockBytes)?.Entries([]) ?? []
        select entry.Bytes;
}
