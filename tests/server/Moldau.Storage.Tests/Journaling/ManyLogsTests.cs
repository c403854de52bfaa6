using Moldau.Protocol;
using Moldau.Simulation.Disk;
using Moldau.Storage.Journaling;
using Moldau.Storage.Recovery;
using Moldau.Storage.Tests.Crash;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>Cuts the power while many busy logs are flushed in the background, which leaves out their latest records.</summary>
public sealed class ManyLogsTests
{
    private readonly Dictionary<PartitionLog, List<string>> values = [];
    private readonly List<CrashImage> images = [];
    private SimulatedStore store = null!;

    [Fact]
    public Task A_release_of_the_journal_covers_all_entries_of_the_file() =>
        AssertNothingIsLostAsync(async () =>
        {
            Dictionary<PartitionLog, long> journaled = values.Keys.ToDictionary(static log => log, static log => log.FlushedOffset.Value);
            store.Logs.Directories[0].Journal.ReleaseForCheckpoint();
            await WriteAsync(rounds: 40);

            Assert.All(journaled, static each => Assert.InRange(each.Key.State.Flush.InPlace.Offset, each.Value, each.Value + 5));
        });

    [Fact]
    public Task Snapshots_of_a_group_cover_the_records_before_them() =>
        AssertNothingIsLostAsync(async () =>
        {
            long end = values.Keys.First().LogEndOffset;
            bool hasAppended = false;
            store.Disk.BeforeOperation += operation =>
            {
                if (hasAppended || operation is not { Kind: DiskOperationKind.Flush, Length: 0 })
                    return;
                hasAppended = true;
                AppendToAll();
            };
            RecoveryAdvance.Run(store.Logs.Directories[0], [.. values.Keys.Select(static log => log.State)]);
            store.Logs.Directories[0].Checkpoints.WriteRecoveryPointFile();

            Assert.All(values.Keys, log => Assert.Equal((end, end), (log.State.Recovery.ConfirmedPoint, log.State.Recovery.Snapshots[^1])));
            await WriteAsync(rounds: 2);
        });

    private async Task AssertNothingIsLostAsync(Func<Task> scenario)
    {
        SimulatedStore.Run(
            async opened =>
            {
                await FillAsync(opened);
                store.Disk.BeforeOperation += Sample;
                await scenario();
                store.Disk.BeforeOperation -= Sample;
                TakeImage();
                Assert.All(values.Keys, static log => Assert.InRange(log.State.Flush.InPlace.Offset, 30, log.FlushedOffset - 1));
            },
            on: static disk => disk.Volume = new SimulatedVolume()
        );

        foreach (CrashImage image in images)
        {
            image.Disk.PowerCut();
            await using TestStore recovered = await TestStore.Open(image.Disk, "/data");
            Assert.False(recovered.Logs.Runs.FirstLoss.HasValue, $"operation {image.Operation}: {recovered.Logs.Runs.FirstLoss}");
            foreach (LogPromise promise in image.Promises)
            {
                LogAudit.AssertKeeps(recovered[promise.Name, 0], promise);
                LogAudit.AssertConsistent(recovered[promise.Name, 0], wholeFromStart: true);
            }
        }
    }

    private async Task FillAsync(SimulatedStore opened)
    {
        (store, opened.Weather.FlushMax) = (opened, TimeSpan.FromMicroseconds(10));
        for (int i = 0; i < Limits.ManyLogs; i++)
            values[store.Create($"t{i}")] = [];
        await WriteAsync(rounds: 30);
    }

    private void Sample(DiskOperation operation)
    {
        if (operation.Kind is DiskOperationKind.Flush or DiskOperationKind.FlushDirectory && operation.Number % 13 == 0)
            TakeImage();
    }

    private void TakeImage() =>
        images.Add(
            new CrashImage(
                store.Disk.OperationCount,
                store.Disk.Clone((ulong)store.Disk.OperationCount),
                [.. values.Select(static each => new LogPromise(each.Key.Partition.Topic, [.. each.Value], each.Key.FlushedOffset, 0))]
            )
        );

    private async Task WriteAsync(int rounds)
    {
        for (int i = 0; i < rounds; i++)
        {
            AppendToAll();
            await store.Pass(TimeSpan.FromMilliseconds(5));
        }

        await store.Pass(TimeSpan.FromMilliseconds(100));
    }

    private void AppendToAll()
    {
        foreach ((PartitionLog log, List<string> own) in values)
        {
            own.Add($"{log.Partition} {own.Count}");
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Of(store.NowMs, own[^1]), new AppendContext((LeaderEpoch)1)).Error);
        }
    }
}
