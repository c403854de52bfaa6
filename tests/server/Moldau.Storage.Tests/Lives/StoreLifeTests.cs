using Moldau.Fixtures;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Tests.Cleaning;

namespace Moldau.Storage.Tests.Lives;

/// <summary>
/// Interrupts a workload with all operations of a store: cuts the power, kills the process or fails the disk at each operation, then opens
/// the store and checks that everything acknowledged is there. Each shard tests a part of the operations.
/// </summary>
public sealed class StoreLifeTests
{
    private const ulong Seed = 12;
    private const int Steps = 180;
    private const int Shards = 4;

    // So small that its files take turns every few appends.
    private const int JournalBytes = 2400;

    private static readonly string[] Everything =
    [
        "checkpoint",
        "clean",
        "create",
        "delete",
        "delete records",
        "move",
        "remove",
        "restart",
        "retention",
        "roll",
    ];

    private static int PlayedShards => Math.Min(Shards, Crash.CrashSeeds.Count);

    public static TheoryData<int> AllShards => [.. Enumerable.Range(0, PlayedShards)];

    public static TheoryData<DiskFailure, int> AllFailures
    {
        get
        {
            var all = new TheoryData<DiskFailure, int>();
            foreach (DiskFailure failure in new[] { DiskFailure.Io, DiskFailure.Full, DiskFailure.Flush })
            {
                for (int shard = 0; shard < PlayedShards; shard++)
                    all.Add(failure, shard);
            }

            return all;
        }
    }

    [Theory]
    [MemberData(nameof(AllShards))]
    public Task After_a_power_cut_at_any_operation_everything_acknowledged_is_there(int shard) => CutPowerAsync(shard, journalBytes: 0);

    [Theory]
    [MemberData(nameof(AllShards))]
    public Task With_the_journal_a_power_cut_at_any_operation_loses_nothing(int shard) => CutPowerAsync(shard, JournalBytes);

    [Theory]
    [MemberData(nameof(AllShards))]
    public async Task After_a_kill_at_any_operation_everything_acknowledged_is_there(int shard)
    {
        foreach (LifeImage image in await RecordAsync(shard, JournalBytes))
        {
            SimulatedDisk disk = image.Disk.Clone(1);
            disk.Kill();
            await LifeAudit.AssertRecoversAsync(disk, image.Promises, $"killed at {image.Operation}");
        }
    }

    [Theory]
    [MemberData(nameof(AllShards))]
    public async Task A_power_cut_soon_after_a_kill_loses_nothing_of_logs_whose_flush_was_deferred(int shard)
    {
        int deferred = 0;
        foreach (LifeImage image in await RecordAsync(shard, JournalBytes))
        {
            SimulatedDisk disk = image.Disk.Clone((ulong)image.Operation.Number);
            disk.Kill();
            await using (TestStore store = await LifeAudit.OpenAsync(disk, image.Promises))
            {
                deferred += store.Logs.Logs.Count(static log => log is { IsFirstAppendSlow: true, SizeInBytes: > 0 });
                foreach (LogDirectory directory in store.Logs.Directories)
                    directory.Checkpoints.WriteAll();
            }

            disk.PowerCut();
            await LifeAudit.AssertRecoversAsync(disk, image.Promises, $"killed at {image.Operation}, started, and the power cut");
        }

        Assert.True(deferred > 10, $"{deferred} deferred flushes");
    }

    [Theory]
    [MemberData(nameof(AllFailures))]
    public async Task A_disk_failure_takes_only_its_directory_offline_and_loses_nothing_acknowledged(DiskFailure failure, int shard)
    {
        int failed = 0;
        for (int at = 1 + shard; ; at += Shards)
        {
            var life = new StoreLife(Seed, journalBytes: JournalBytes);
            DiskOperation? struck = null;
            int operation = 0;
            // As if the process were killed before it could record the failure.
            life.Disk.Faults.FailWrite(pathContains: MarkerFile.FailedFlush.Name);
            life.Disk.Faults.Rule = candidate =>
            {
                bool isFlush = candidate.Kind is DiskOperationKind.Flush or DiskOperationKind.FlushDirectory;
                if (
                    struck is not null
                    || candidate.Kind == DiskOperationKind.Read
                    || isFlush != (failure == DiskFailure.Flush)
                    || ++operation != at
                )
                    return null;
                struck = candidate;
                return failure;
            };
            await life.RunAsync(Steps, images: false);
            if (struck is not { } broken)
                break;
            string where = $"{failure} at {broken}";
            AssertOffline(life, broken, failure, where);
            // A failed deletion is retried by the next start and does not endanger a log. Missing space leaves the directory online.
            if (life.Failures.Count > 0 || failure == DiskFailure.Full)
                failed++;
            LifePromise[] promises = life.Promises();
            SimulatedDisk disk = life.Disk.Clone((ulong)at);
            disk.PowerCut();
            await LifeAudit.AssertRecoversAsync(disk, promises, where);
            if (failure == DiskFailure.Flush)
                await AssertRestartKeepsWhatItFindsAsync(life.Disk.Clone((ulong)at), promises, $"{where}, restarted");
        }

        Assert.True(failed > 20, $"{failed} failures");
    }

    [Theory]
    [MemberData(nameof(AllShards))]
    public async Task Missing_descriptors_at_any_operation_take_no_directory_offline(int shard)
    {
        for (int at = 1 + shard; ; at += 5 * Shards)
        {
            var life = new StoreLife(Seed, journalBytes: JournalBytes);
            int opened = 0;
            string refused = "";
            life.Disk.Faults.Opening = path =>
            {
                if (!life.IsOpen || ++opened < at || opened > at + Limits.ShortageRetries)
                    return null;
                refused = path;
                return DiskFailure.Exhausted;
            };
            await life.RunAsync(Steps, images: false);
            if (opened < at)
                break;
            Assert.True(life.Failures.Count == 0, $"opening {at}, {refused}: {life.Failures.Values.FirstOrDefault()}");
            LifePromise[] promises = life.Promises();
            SimulatedDisk disk = life.Disk.Clone((ulong)at);
            disk.PowerCut();
            await LifeAudit.AssertRecoversAsync(disk, promises, $"opening {at}, {refused}");
        }
    }

    [Theory]
    [InlineData("lost records", "acknowledged")]
    [InlineData("lost journal", "acknowledged")]
    [InlineData("lost cleaned segments", nameof(CleaningAudit))]
    [InlineData("lost moves", "acknowledged")]
    [InlineData("lost segments", "CorruptMessage")]
    [InlineData("forgotten deletions", "deleted up to")]
    public async Task A_broken_promise_is_found(string promise, string finding)
    {
        DiskLie lie = promise switch
        {
            "lost records" => DiskLieCatalog.LostFlushes(".log"),
            "lost journal" => new DiskLie { LosesFlush = static path => path.Contains("moldau.journal", StringComparison.Ordinal) },
            "lost cleaned segments" => DiskLieCatalog.LostFlushes(".cleaned"),
            "lost moves" => DiskLieCatalog.LostFlushes(".log", "-future"),
            "lost segments" => DiskLieCatalog.LostFirstSegments("/trimmed-"),
            _ => DiskLieCatalog.WithoutManifests(DiskLieCatalog.LostFiles(OffsetCheckpointFile.LogStart)),
        };
        string? other = null;
        foreach (ulong seed in new[] { Seed, 4ul, 7ul, 13ul })
        {
            var life = new StoreLife(seed, lie, journalBytes: promise == "lost journal" ? JournalBytes : 0);
            await life.RunAsync(Steps, images: true);
            // An effect lasts for many operations.
            foreach (LifeImage image in life.Images.Where(static (_, index) => index % 8 == 0))
            {
                SimulatedDisk disk = image.Disk.Clone((ulong)image.Operation.Number * 31);
                disk.PowerCut();
                try
                {
                    await LifeAudit.AssertRecoversAsync(disk, image.Promises, promise);
                }
                catch (Xunit.Sdk.XunitException failure)
                {
                    if (failure.Message.Contains(finding, StringComparison.Ordinal))
                        return;
                    other = failure.Message;
                }
            }
        }

        Assert.Fail($"nothing says \"{finding}\"; another check says: {other}");
    }

    private static async Task CutPowerAsync(int shard, int journalBytes)
    {
        foreach (LifeImage image in await RecordAsync(shard, journalBytes))
        {
            for (ulong fate = 0; fate < 2; fate++)
            {
                SimulatedDisk disk = image.Disk.Clone((ulong)image.Operation.Number * 31 + fate);
                disk.PowerCut();
                await LifeAudit.AssertRecoversAsync(disk, image.Promises, $"power cut at {image.Operation}, fate {fate}");
            }
        }
    }

    // The page cache shows what the failed flush has not written. A start that counts it as flushed may acknowledge it.
    private static async Task AssertRestartKeepsWhatItFindsAsync(SimulatedDisk disk, LifePromise[] promises, string where)
    {
        disk.Kill();
        HashSet<(TopicPartition, long)> flushed;
        await using (TestStore store = await LifeAudit.OpenAsync(disk, promises))
            flushed = FlushedIn(store);
        disk.PowerCut();
        await using (TestStore store = await LifeAudit.OpenAsync(disk.Clone(1), promises))
            flushed.ExceptWith(FlushedIn(store));
        Assert.True(flushed.Count == 0, $"{where}: the power cut has taken {string.Join(", ", flushed)}");
        await LifeAudit.AssertRecoversAsync(disk, promises, where);

        static HashSet<(TopicPartition, long)> FlushedIn(TestStore store) =>
            [
                .. store.Logs.Logs.SelectMany(static log =>
                    LogReading.Consume(log, log.FlushedOffset).Select(record => (log.Partition, (long)record.Offset))
                ),
            ];
    }

    private static void AssertOffline(StoreLife life, DiskOperation broken, DiskFailure failure, string where)
    {
        foreach ((string directory, Exception cause) in life.Failures)
        {
            Assert.True(
                broken.Path == "/" || broken.Path == directory || broken.Path.StartsWith(directory + "/", StringComparison.Ordinal),
                $"{where}: {directory} is offline: {cause}"
            );
            DiskException told = Assert.IsType<DiskException>(cause);
            Assert.Equal((failure, broken.Path), (told.Failure, told.Path));
            Assert.Contains(broken.Path, told.Message, StringComparison.Ordinal);
        }
    }

    private static async Task<IEnumerable<LifeImage>> RecordAsync(int shard, int journalBytes)
    {
        var life = new StoreLife(Seed, journalBytes: journalBytes);
        await life.RunAsync(Steps, images: true);
        Assert.Equal(Everything, life.Seen);
        Assert.True(life.Images.Count > 500, $"{life.Images.Count} operations");
        return life.Images.Where(image => image.Operation.Number % Shards == shard);
    }
}
