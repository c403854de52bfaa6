using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Cleaning;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Tests.Cleaning;

/// <summary>Tests a cleaner without space or descriptors: its directory stays online, and it continues once they are available.</summary>
public sealed class CleanerShortageTests
{
    [Fact]
    public void Without_descriptors_the_cleaner_waits() =>
        Play(static (disk, _) => disk.Faults.Opening = static _ => DiskFailure.Exhausted);

    [Theory]
    [InlineData(SegmentNames.Swap)]
    [InlineData(SegmentNames.Deleted)]
    public void Without_descriptors_for_a_swap_the_cleaner_retries_later(string present) =>
        Play(
            (disk, _) =>
                disk.Faults.Opening = path =>
                    path == "/data/t-0" && disk.ListFiles(path).Any(name => name.EndsWith(present, StringComparison.Ordinal))
                        ? DiskFailure.Exhausted
                        : null
        );

    [Theory]
    [InlineData(".cleaned")]
    [InlineData(OffsetCheckpointFile.Cleaner)]
    [InlineData(OffsetCheckpointFile.RecoveryPoint)]
    public void Without_space_the_cleaner_pauses_between_attempts(string written) =>
        Play(
            (disk, refused) =>
                disk.Faults.Rule = operation =>
                {
                    if (operation.Kind != DiskOperationKind.Write || !operation.Path.Contains(written, StringComparison.Ordinal))
                        return null;
                    refused();
                    return DiskFailure.Full;
                }
        );

    private static void Play(Action<SimulatedDisk, Action> fail) =>
        SimulatedStore.Run(
            async store =>
            {
                store.Logs.Cleaner = new CleanerOptions { BackoffMs = 10_000 };
                PartitionLog log = store.Create("t", CompactedLog.Config);
                for (int i = 0; i < 20; i++)
                    log.AppendAsLeader(TestBatch.Keyed(store.NowMs, ("k", $"{i}")), new AppendContext((LeaderEpoch)1));
                log.Roll();
                log.RequestFlush();
                while (log.FlushedOffset < log.LogEndOffset)
                    await store.Pass(TimeSpan.FromMilliseconds(10));
                log.SetHighWatermark(log.LogEndOffset);
                int refusals = 0;
                fail(store.Disk, () => Assert.True(++refusals < 100, "the cleaner retries without pausing"));
                store.Logs.Start();
                await store.Pass(TimeSpan.FromSeconds(60));
                Assert.False(log.Directory.IsOffline);
                store.Disk.Faults.Clear();
                await store.Pass(TimeSpan.FromSeconds(60));
                Assert.Equal(20, log.State.CleanedTo);
                Assert.Single(LogReading.Consume(log, log.LogEndOffset));
            },
            limit: TimeSpan.FromMinutes(10)
        );
}
