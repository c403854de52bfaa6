using Moldau.Simulation;
using Moldau.Simulation.Disk;
using Moldau.Storage.Tests.Crash;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>Cuts the power at every write and flush of a workload that uses the journal, and of its replay.</summary>
public sealed class JournalCrashTests
{
    public static TheoryData<ulong> Seeds => CrashSeeds.All;

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Acknowledged_records_are_there_and_removed_ones_never_return(ulong seed)
    {
        // A large journal keeps outdated entries for long, a small one takes turns often.
        foreach (CrashImage image in await new JournalWorkload(seed, seed % 2 == 0 ? 1 << 20 : 1500).RunAsync(steps: 120))
        {
            SimulatedDisk disk = image.Disk.Clone(seed * 1_000_003 + (ulong)image.Operation);
            disk.PowerCut();
            await AssertRecoversAsync(disk, image, $"seed {seed}, operation {image.Operation}");
        }
    }

    [Fact]
    public async Task A_power_cut_during_the_replay_after_a_kill_or_a_power_cut_loses_nothing()
    {
        List<CrashImage> images = await new JournalWorkload(5, 3000).RunAsync(steps: 80);
        foreach (CrashImage image in images.Where(static (_, index) => index % 13 == 0))
        {
            for (long cut = 1; cut < 16; cut++)
            {
                SimulatedDisk disk = image.Disk.Clone((ulong)(image.Operation * 31 + cut));
                (image.Operation % 2 == 0 ? (Action)disk.Kill : disk.PowerCut)();
                disk.CutAt(disk.OperationCount + cut);
                try
                {
                    await (await TestStore.Open(disk, JournalWorkload.Directories, JournalWorkload.Config, seed: 0)).Close();
                }
                catch (PowerCutException)
                {
                    // The cut that is the subject.
                }

                disk.PowerCut();
                await AssertRecoversAsync(disk, image, $"operation {image.Operation}, second cut {cut}");
            }
        }
    }

    private static async Task AssertRecoversAsync(SimulatedDisk disk, CrashImage image, string where)
    {
        try
        {
            await using TestStore store = await TestStore.Open(disk, JournalWorkload.Directories, JournalWorkload.Config);
            Assert.Empty(store.Failures);
            Assert.False(store.Logs.Runs.FirstLoss.HasValue, $"a crash was taken for corruption: {store.Logs.Runs.FirstLoss}");
            foreach (LogPromise promise in image.Promises)
            {
                LogAudit.AssertKeeps(store[promise.Name, 0], promise);
                LogAudit.AssertConsistent(store[promise.Name, 0], wholeFromStart: true);
            }
        }
        catch (Exception failure)
        {
            Assert.Fail($"{where}: {failure}");
        }
    }
}
