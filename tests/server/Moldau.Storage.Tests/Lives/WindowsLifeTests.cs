using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Storage.Tests.Lives;

/// <summary>Runs all operations of a store on a disk that neither renames, replaces nor deletes what is open.</summary>
public sealed class WindowsLifeTests
{
    private const int Steps = 180;

    [Fact]
    public async Task Slow_fetches_get_their_records_and_hold_up_nothing()
    {
        for (ulong seed = 1; seed <= 12; seed++)
        {
            StoreLife plain = new(seed),
                life = WithSlowFetches(seed);
            await plain.RunAsync(Steps, images: false);
            await life.RunAsync(Steps, images: false);
            Assert.Empty(life.Failures);
            Assert.Equal(FilesOf(plain.Disk), FilesOf(life.Disk));
        }
    }

    [Fact]
    public async Task After_a_power_cut_during_slow_fetches_everything_acknowledged_is_there()
    {
        StoreLife life = WithSlowFetches(12);
        await life.RunAsync(Steps, images: true);
        LifeImage[] images =
        [
            .. life.Images.Where(static image => image.Operation.Kind is DiskOperationKind.Rename or DiskOperationKind.Delete),
        ];
        Assert.Contains(images, static image => image.Operation.Path.Contains(".deleted.", StringComparison.Ordinal));
        foreach (LifeImage image in images)
        {
            image.Disk.PowerCut();
            await LifeAudit.AssertRecoversAsync(image.Disk, image.Promises, $"power cut at {image.Operation}");
        }
    }

    [Fact]
    public async Task A_scanner_that_holds_each_file_for_a_while_takes_no_directory_offline()
    {
        StoreLife plain = new(12),
            life = WithSlowFetches(12);
        int changes = 0,
            openings = 0;
        // Twelve attempts take a second.
        life.Disk.Faults.Rule = operation =>
            operation.Kind is DiskOperationKind.Rename or DiskOperationKind.Delete && ++changes % 120 < 12 ? DiskFailure.InUse : null;
        life.Disk.Faults.Opening = _ => life.IsOpen && ++openings % 120 < 12 ? DiskFailure.InUse : null;
        await plain.RunAsync(Steps, images: false);
        await life.RunAsync(Steps, images: false);
        Assert.Empty(life.Failures);
        Assert.Equal(FilesOf(plain.Disk), FilesOf(life.Disk));
    }

    // After each step a fetch begins at the start of each log. It ends when the store closes.
    private static StoreLife WithSlowFetches(ulong seed)
    {
        List<(FileRegion Region, byte[] Bytes)> fetches = [];
        return new StoreLife(seed, isWindows: true)
        {
            Stepped = store =>
            {
                foreach (PartitionLog log in store.Logs)
                {
                    if (log.Read(log.LogStartOffset, 100, log.LogEndOffset, atLeastOneBatch: true).Records.Region is { } region)
                        fetches.Add((region, region.ReadAll()));
                }
            },
            Closing = () =>
            {
                Assert.All(fetches, static fetch => Assert.Equal(fetch.Bytes, LogReading.Bytes(fetch.Region)));
                fetches.Clear();
            },
        };
    }

    // Without the folders and files that wait for their deletion.
    private static string[] FilesOf(SimulatedDisk disk)
    {
        return
        [
            .. from directory in StoreLife.Directories.Split(',')
            from folder in disk.ListDirectories(directory)
            where !folder.EndsWith("-delete", StringComparison.Ordinal)
            from name in disk.ListFiles($"{directory}/{folder}")
            where !name.EndsWith(".deleted", StringComparison.Ordinal)
            select $"{directory}/{folder}/{name} {disk.FileLength($"{directory}/{folder}/{name}")}",
        ];
    }
}
