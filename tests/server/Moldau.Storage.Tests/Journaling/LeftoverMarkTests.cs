using Moldau.Protocol;
using Moldau.Simulation.Disk;
using Moldau.Storage.Directories;
using Moldau.Storage.Journaling;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>A start leaves the marks of the journal that it has replayed in their folders.</summary>
public sealed class LeftoverMarkTests
{
    private const int Records = 3,
        JournalBytes = 1 << 20;

    private readonly SimulatedDisk disk = new(1);

    private string[] Marks => [.. disk.ListFiles("/one/a-0").Where(JournalMark.HasName)];

    [Fact]
    public async Task The_start_changes_nothing_in_the_folder_of_an_idle_log_and_opens_three_files()
    {
        await KillAsync();
        List<string> used = [];
        disk.BeforeOperation += operation => used.AddRange(operation.Kind == DiskOperationKind.Read ? [] : [operation.Path]);
        disk.Faults.Opening = path =>
        {
            used.Add(path);
            return null;
        };

        await using TestStore store = await StartAsync(seed: 2);

        Assert.Equal(
            ["/one/a-0/leader-epoch-checkpoint", "/one/a-0/partition.metadata", JournalDisk.SegmentOf("a")],
            used.Where(static path => path.StartsWith("/one/a-0/", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task The_mark_of_any_other_journal_is_deleted_at_once()
    {
        await KillAsync();
        await StartAsync(seed: 2);
        Assert.Single(Marks);
        disk.Kill();

        await using TestStore store = await StartAsync(seed: 3);
        Assert.Empty(Marks);
    }

    [Fact]
    public async Task A_clean_stop_deletes_it()
    {
        await KillAsync();
        await (await StartAsync(seed: 2)).Close();
        Assert.Empty(Marks);
    }

    [Fact]
    public async Task A_truncation_deletes_it()
    {
        await KillAsync();
        await using TestStore store = await StartAsync(seed: 2);
        store["a", 0].TruncateTo((Offset)1);
        Assert.Empty(Marks);
    }

    [Fact]
    public async Task The_next_mark_replaces_it_and_later_records_survive_a_power_cut()
    {
        await KillAsync();
        string old = Assert.Single(Marks);
        (await StartAsync(seed: 2))["a", 0].Write("v", Records);
        Assert.NotEqual(old, Assert.Single(Marks));
        disk.PowerCut();

        await using TestStore store = await StartAsync(seed: 3);
        Assert.Equal(2 * Records, store["a", 0].Values().Count);
    }

    private Task<TestStore> StartAsync(ulong seed) => TestStore.Open(disk, "/one", journalBytes: JournalBytes, seed: seed);

    // The first checkpoint has the log flushed in place, and the second one covers its records.
    private async Task KillAsync()
    {
        TestStore store = await StartAsync(seed: 1);
        PartitionLog log = store.Create("a");
        log.Write("v", Records);
        log.Directory.Checkpoints.WriteRecoveryPoints();
        log.Directory.Checkpoints.WriteRecoveryPoints();
        disk.Kill();
    }
}
