using Moldau.Simulation;
using Moldau.Simulation.Disk;
using Moldau.Storage.Journaling;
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

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task A_journal_on_its_own_volume_loses_nothing_and_no_crash_looks_like_a_wrong_volume(ulong seed)
    {
        // Frames with padded records are compressed.
        var workload = new JournalWorkload(seed, seed % 2 == 0 ? 256 * 1024 : 1500, padding: seed % 4 == 2 ? 5000 : 0)
        {
            JournalDirectory = "/volume/journals",
        };
        foreach (CrashImage image in await workload.RunAsync(steps: 50))
        {
            SimulatedDisk disk = image.Disk.Clone(seed * 1_000_003 + (ulong)image.Operation);
            disk.PowerCut();
            await AssertRecoversAsync(disk, image, $"seed {seed}, operation {image.Operation}", workload.JournalDirectory);
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task Compressed_frames_keep_acknowledged_records(ulong seed) => CutCompressedAsync(seed, static _ => { });

    /// <summary>The planted bug: a decompression that gets one byte of each batch wrong.</summary>
    [Fact]
    public Task The_power_cuts_notice_if_a_frame_is_decompressed_wrongly() =>
        Assert.ThrowsAsync<Xunit.Sdk.FailException>(static () => CutCompressedAsync(1, static disk =>
            {
                foreach ((string path, StoredFrame frame) in CompressedIn(disk))
                    disk.Rewrite(path, frame, frame.Entries([]).Select(Garbled));
            }));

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

    private static async Task CutCompressedAsync(ulong seed, Action<SimulatedDisk> change)
    {
        int compressed = 0;
        foreach (
            CrashImage image in await new JournalWorkload(seed, seed % 2 == 0 ? 128 * 1024 : 256 * 1024, padding: 5000).RunAsync(steps: 32)
        )
        {
            SimulatedDisk disk = image.Disk.Clone(seed * 1_000_003 + (ulong)image.Operation);
            disk.PowerCut();
            compressed += CompressedIn(disk).Length;
            change(disk);
            await AssertRecoversAsync(disk, image, $"seed {seed}, operation {image.Operation}");
        }

        Assert.True(compressed > 100, $"{compressed} compressed frames");
    }

    private static (string Path, StoredFrame Frame)[] CompressedIn(SimulatedDisk disk) =>
        [.. JournalWorkload.Directories.Split(',').SelectMany(disk.FramesOf).Where(static each => each.Frame.DecompressedBytes > 0)];

    private static JournalEntry Garbled(JournalEntry entry)
    {
        byte[] bytes = entry.Bytes.ToArray();
        if (entry.Kind == EntryKind.Records)
            bytes[^10] ^= 1;
        return entry with { Bytes = bytes };
    }

    private static async Task AssertRecoversAsync(SimulatedDisk disk, CrashImage image, string where, string? journalDirectory = null)
    {
        try
        {
            await using TestStore store = await TestStore.Open(
                disk,
                JournalWorkload.Directories,
                JournalWorkload.Config,
                journalDirectory: journalDirectory
            );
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
