using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Storage.Tests.Moves;

/// <summary>
/// Tests which folder a start uses when a failed move has left several, and that the mark of a complete copy does not outlast its move.
/// </summary>
public sealed class MoveMarkTests
{
    private const string Mark = "/one/t-0/move-complete";
    private static readonly AppendContext Client = new((LeaderEpoch)1);
    private readonly SimulatedDisk disk = new(1);

    [Fact]
    public async Task A_log_with_the_mark_of_an_earlier_move_is_preferred_to_its_copy()
    {
        await using (TestStore store = await OpenAsync())
        {
            PartitionLog log = Fill(store);
            SetMark();
            disk.Faults.Opening = path => path == "/two" && disk.DirectoryExists("/two/t-0") ? DiskFailure.Exhausted : null;
            Move(store, log);
            disk.Faults.Clear();
            log.AppendAsLeader(TestBatch.Of(5, "after"), Client);
            Assert.Equal(["t-0"], disk.ListDirectories("/two"));
        }

        disk.Kill();
        await using TestStore again = await OpenAsync();
        Assert.Equal(("/one", 2L), (again["t", 0].Directory.Path, again["t", 0].LogEndOffset.Value));
        Assert.False(disk.FileExists(Mark));
    }

    [Theory]
    [InlineData("/one/t-0")]
    [InlineData("/one/t-0.0123456789abcdef0123456789abcdef-future")]
    public async Task A_complete_copy_is_preferred_to_the_folder_of_a_failed_creation(string copy)
    {
        await using (TestStore store = await OpenAsync())
            Fill(store);
        SetMark();
        if (copy != "/one/t-0")
            disk.Rename("/one/t-0", copy);
        disk.CreateDirectory("/two/t-0");
        disk.Kill();
        await using TestStore again = await OpenAsync();
        Assert.Equal(("/one", 1L), (again["t", 0].Directory.Path, again["t", 0].LogEndOffset.Value));
    }

    [Fact]
    public async Task A_power_cut_does_not_bring_back_the_mark_of_a_log_that_is_used()
    {
        await using (TestStore store = await OpenAsync())
        {
            PartitionLog log = Fill(store);
            Move(store, log);
            log.AppendAsLeader(TestBatch.Of(5, "after"), Client);
        }

        for (ulong fate = 0; fate < 20; fate++)
        {
            SimulatedDisk image = disk.Clone(fate);
            image.PowerCut();
            Assert.False(image.FileExists("/two/t-0/move-complete"));
        }
    }

    private Task<TestStore> OpenAsync() => TestStore.Open(disk, "/one,/two");

    private static PartitionLog Fill(TestStore store)
    {
        PartitionLog log = store.Create("t");
        log.AppendAsLeader(TestBatch.Of(5, "before"), Client);
        return log;
    }

    private static void Move(TestStore store, PartitionLog log)
    {
        LogMove move = store.Logs.Moves.Begin(log, store.Logs.Directories[1]);
        while (move.Outcome == MoveOutcome.Copied)
            move.Step(1000);
    }

    private void SetMark()
    {
        disk.Open(Mark, FileOpen.CreateEmpty).Dispose();
        disk.SetLastModified(Mark, DateTimeOffset.UnixEpoch);
    }
}
