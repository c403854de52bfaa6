using Moldau.Fixtures;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Producers;
using Moldau.Storage.Repairs;
using Moldau.Storage.Tests.Crash;

namespace Moldau.Storage.Tests.Cleaning;

/// <summary>
/// Cuts the power at every operation of a workload with cleanings, then opens the log. Disk failures are tested in
/// <see cref="Lives.StoreLifeTests"/>.
/// </summary>
public sealed class CleaningCrashTests
{
    public static TheoryData<ulong> Seeds => CrashSeeds.All;

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task After_a_power_cut_at_any_moment_the_newest_acknowledged_value_of_each_key_is_there(ulong seed)
    {
        var workload = new CleaningWorkload(seed);
        await workload.Run(steps: 120);
        Assert.True(
            workload.Cleanings > 0 && workload.Images.Count > 300,
            $"{workload.Cleanings} cleanings, {workload.Images.Count} operations"
        );
        foreach (CleaningImage image in workload.Images)
        {
            for (ulong fate = 0; fate < 2; fate++)
            {
                SimulatedDisk disk = image.Disk.Clone(seed * 1_000_003 + (ulong)image.Operation * 7 + fate);
                disk.PowerCut();
                await AssertRecovers(disk, image.Promise, $"seed {seed}, operation {image.Operation}, fate {fate}");
            }
        }
    }

    [Fact]
    public async Task The_swap_files_of_an_unfinished_cleaning_are_gone_before_the_file_that_makes_them_void()
    {
        const string Cleaned = "/data/t-0/00000000000000000000.log.cleaned",
            Swap = "/data/t-0/00000000000000000005.log.swap";
        var disk = new SimulatedDisk(1);
        await using (TestStore before = await TestStore.Open(disk, "/data"))
            before.Create("t");
        Array.ForEach([Cleaned, Swap], path => disk.Open(path, Moldau.Runtime.Files.FileOpen.CreateEmpty).Dispose());
        List<string> steps = [];
        disk.BeforeOperation += operation => steps.Add($"{operation.Kind} {operation.Path}");

        await using TestStore store = await TestStore.Open(disk, "/data");

        Assert.Equal(
            [$"Delete {Swap}", "FlushDirectory /data/t-0", $"Delete {Cleaned}"],
            steps.SkipWhile(static step => !step.StartsWith("Delete /data/t-0/", StringComparison.Ordinal)).Take(3)
        );
    }

    [Theory]
    [InlineData(12)]
    public async Task A_second_power_cut_while_a_swap_is_completed_loses_nothing(ulong seed)
    {
        var workload = new CleaningWorkload(seed);
        await workload.Run(steps: 120);
        int seen = 0;
        foreach (
            CleaningImage image in workload
                .Images.Where(static image =>
                    image.Disk.ListFiles("/data/t-0").Any(static name => name.EndsWith(".swap", StringComparison.Ordinal))
                )
                .Where(static (_, index) => index % 5 == 0)
        )
        {
            for (long cut = 1; cut < 40; cut += 2)
            {
                SimulatedDisk disk = image.Disk.Clone(seed + (ulong)image.Operation);
                disk.PowerCut();
                disk.CutAt(disk.OperationCount + cut);
                bool finished = await OpensBeforeTheCut(disk);
                disk.PowerCut();
                await AssertRecovers(disk, image.Promise, $"seed {seed}, operation {image.Operation}, second cut {cut}");
                seen++;
                if (finished)
                    break;
            }
        }

        Assert.True(seen > 50, $"{seen} cuts");
    }

    [Theory]
    [InlineData("lost cleaned segments", nameof(CleaningAudit.AssertKeeps))]
    [InlineData("early cleaner offset", nameof(CleaningAudit.AssertClean))]
    [InlineData("misleading indexes", nameof(CleaningAudit.AssertConsistent))]
    [InlineData("forgotten producers", nameof(CleaningAudit.AssertProducers))]
    [InlineData("early tombstone removal", nameof(CleaningAudit.AssertTombstones))]
    public async Task A_broken_promise_is_found(string promise, string check)
    {
        DiskLie lie = promise switch
        {
            "lost cleaned segments" => DiskLieCatalog.LostFlushes(".cleaned"),
            "early cleaner offset" => DiskLieCatalog.WithoutManifests(DiskLieCatalog.LaterOffsets(OffsetCheckpointFile.Cleaner, by: 20)),
            "misleading indexes" => DiskLieCatalog.MisleadingIndexes(),
            "forgotten producers" => DiskLieCatalog.EmptyProducerSnapshots(),
            _ => DiskLie.None,
        };
        LogConfig config = CleaningWorkload.Config with
        {
            DeleteRetentionMs = lie == DiskLie.None ? 0 : CleaningWorkload.Config.DeleteRetentionMs,
        };
        string? other = null;
        for (ulong seed = 1; seed < 20; seed++)
        {
            var workload = new CleaningWorkload(seed, lie, config);
            await workload.Run(steps: 120);
            // An effect lasts for many operations.
            foreach (CleaningImage image in workload.Images.Where(static (_, index) => index % 8 == 0))
            {
                SimulatedDisk disk = image.Disk.Clone(seed * 1_000_003 + (ulong)image.Operation);
                disk.PowerCut();
                try
                {
                    await AssertRecovers(disk, image.Promise, promise);
                }
                catch (Xunit.Sdk.XunitException failure)
                {
                    if (failure.Message.Contains(check, StringComparison.Ordinal))
                        return;
                    other = failure.Message;
                }
            }
        }

        Assert.Fail($"{check} does not notice; another check says: {other}");
    }

    private static async Task<bool> OpensBeforeTheCut(SimulatedDisk disk)
    {
        try
        {
            TestStore store = await TestStore.Open(disk, "/data", CleaningWorkload.Config);
            await store.Close();
            return true;
        }
        catch (Simulation.PowerCutException)
        {
            return false;
        }
    }

    private static async Task AssertRecovers(SimulatedDisk disk, CleaningPromise promise, string where)
    {
        try
        {
            DateTimeOffset now = DateTimeOffset.FromUnixTimeMilliseconds(promise.NowMs);
            await using (TestStore store = await TestStore.Open(disk, "/data", CleaningWorkload.Config, now: now))
            {
                Assert.Empty(store.Failures);
                PartitionLog? log = store.Logs.Find(new TopicPartition("t", 0));
                Assert.True(log is not null || promise.Acknowledged == 0, "the log is gone");
                if (log is null)
                    return;
                // As a node does once no other replica has the segment whose removal was cut short.
                log.DropDoubtfulStart();
                log.FinishRepairs();
                CleaningAudit.AssertAll(log, promise);
                // The same holds after another cleaning, and after a restart that reads everything.
                log.Roll();
                log.RequestFlush();
                log.SetHighWatermark(log.LogEndOffset);
                await store.Clean();
                CleaningAudit.AssertAll(log, promise);
                await store.Close(clean: false);
            }

            await using TestStore again = await TestStore.Open(disk, "/data", CleaningWorkload.Config, now: now);
            CleaningAudit.AssertAll(again["t", 0], promise);
        }
        catch (Exception failure)
        {
            Assert.Fail($"{where}: {failure}");
        }
    }
}
