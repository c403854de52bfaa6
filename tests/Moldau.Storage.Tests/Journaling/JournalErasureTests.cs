using Moldau.Storage.Directories;

namespace Moldau.Storage.Tests.Journaling;

public sealed class JournalErasureTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void The_records_of_a_deleted_topic_leave_both_files_of_an_idle_journal_within_a_minute(int turns) =>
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
            with: static options =>
                options with
                {
                    JournalsLoneLogs = true,
                    InitialTaskDelayMs = long.MaxValue,
                    RecoveryCheckpointIntervalMs = long.MaxValue,
                }
        );

    private static bool HasSecret(SimulatedStore store) =>
        Enumerable.Range(0, 2).Any(file => store.Disk.Bytes($"/data/moldau.journal-{file}").AsSpan().IndexOf("secret"u8) >= 0);
}
