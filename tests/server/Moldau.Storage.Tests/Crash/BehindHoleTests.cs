using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Tests.Crash;

/// <summary>Zeroes batches of which no checkpoint knows, so that a start cuts off those behind them.</summary>
public sealed class BehindHoleTests
{
    private const string Segment = "/data/t-0/00000000000000000000.log";
    private const int Count = 40,
        LaterEpochFrom = 30;

    private static readonly byte[][] Written =
    [
        .. Enumerable.Range(0, Count).Select(static offset => TestBatch.At(offset, EpochOf(offset), 5, new string('x', 100_000))),
    ];

    private readonly SimulatedDisk disk = new(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task All_batches_behind_several_holes_continue_the_log(bool isRestarted)
    {
        await CrashWithHolesAsync(2, 20);
        if (isRestarted)
        {
            await using TestStore interrupted = await TestStore.Open(disk, "/data");
            disk.PowerCut();
        }

        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store["t", 0];

        Assert.Equal(2, Continue(log, 2, with: null));
        Assert.Equal(20, Continue(log, 2, with: Written[2]));
        Assert.Equal(Count, Continue(log, 20, with: Written[20]));
        await log.ReleaseBehindHoleAsync(leaderInSyncSince: null);

        Assert.True(Holds(Segment, Written));
        Assert.DoesNotContain(disk.Damage.ListFiles(), static path => path.Contains("hole", StringComparison.Ordinal) || IsStray(path));
    }

    [Theory]
    [InlineData(10, 0)]
    [InlineData(10, 2)]
    [InlineData(LaterEpochFrom, 0)]
    [InlineData(LaterEpochFrom + 1, 1)]
    public async Task A_log_that_ends_in_another_epoch_is_not_continued(int next, int epoch)
    {
        await CrashWithHolesAsync(2);

        await using TestStore store = await TestStore.Open(disk, "/data");

        Assert.True(store["t", 0].ReadBehindHole(next, (LeaderEpoch)epoch).IsEmpty);
        Assert.Equal(Written[next], store["t", 0].ReadBehindHole(next, (LeaderEpoch)EpochOf(next - 1), maxBytes: 1).ToArray());
    }

    [Fact]
    public async Task Batches_that_a_leader_in_sync_lacks_are_deleted()
    {
        await CrashWithHolesAsync(2);
        await using TestStore store = await TestStore.Open(disk, "/data");

        await store["t", 0].ReleaseBehindHoleAsync(leaderInSyncSince: 1);

        Assert.DoesNotContain(disk.Damage.ListFiles(), static path => path.Contains("hole", StringComparison.Ordinal) || IsStray(path));
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData(2, 0)]
    [InlineData(4, Count)]
    public async Task Batches_behind_a_hole_that_nobody_fills_go_to_a_stray_folder(int? leaderInSyncSince, int replaced)
    {
        await CrashWithHolesAsync(2, 20);
        await using TestStore store = await TestStore.Open(disk, "/data");

        for (int offset = 2; offset < replaced; offset++)
            store["t", 0].AppendAsFollower(TestBatch.At(offset, 4, 5, "other"), (LeaderEpoch)4);

        await store["t", 0].ReleaseBehindHoleAsync(leaderInSyncSince);
        disk.PowerCut();

        AssertStray("/00000000000000000003.log", [.. Written[3..20], .. Written[21..]]);
        Assert.False(store["t", 0].HasBehindHole());
    }

    [Fact]
    public async Task A_file_without_space_for_its_copy_stays_until_there_is_some()
    {
        await CrashWithHolesAsync(2);
        await using TestStore store = await TestStore.Open(disk, "/data");
        await FailToReleaseAsync(store["t", 0]);

        await store["t", 0].ReleaseBehindHoleAsync(leaderInSyncSince: null);

        AssertStray("/00000000000000000003.log", Written[3..]);
        Assert.Equal(3, Continue(store["t", 0], 2, with: Written[2]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_move_takes_the_file_along(bool isRestarted)
    {
        await CrashWithHolesAsync(2);
        await using TestStore store = await TestStore.Open(disk, "/data,/other");
        await FailToReleaseAsync(store["t", 0]);

        Move(store);
        if (isRestarted)
            disk.PowerCut();

        await using TestStore? restarted = isRestarted ? await TestStore.Open(disk, "/data,/other") : null;
        PartitionLog log = (restarted ?? store)["t", 0];
        Assert.Equal(("/other", Count), (log.Directory.Path, Continue(log, 2, with: Written[2])));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_file_that_was_deleted_is_forgotten(bool isMoved)
    {
        await CrashWithHolesAsync(2);
        await using TestStore store = await TestStore.Open(disk, "/data,/other");
        disk.DeleteFile($"/data/t-0/moldau.behind-hole.3.{Count}");

        if (isMoved)
            Move(store);
        else
            await store["t", 0].ReleaseBehindHoleAsync(leaderInSyncSince: null);

        Assert.False(store["t", 0].HasBehindHole());
        Assert.Equal(
            isMoved ? 0 : 1,
            disk.ListDirectories("/data").Count(static name => !name.EndsWith("-delete", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task A_node_without_the_space_to_keep_them_may_have_lost_records()
    {
        await CrashWithHolesAsync(2);
        disk.Faults.FailWrite(1, DiskFailure.Full, "behind-hole");

        await using TestStore store = await TestStore.Open(disk, "/data");

        Assert.Equal((2, true), (store["t", 0].LogEndOffset.Value, store.Logs.Runs.FirstLoss.HasValue));
        Assert.DoesNotContain(disk.Damage.ListFiles(), static path => path.Contains("hole", StringComparison.Ordinal));
    }

    private static int EpochOf(long offset) => offset < LaterEpochFrom ? 1 : 3;

    private static bool IsStray(string path) => path.Contains("-stray/", StringComparison.Ordinal);

    // Returns the end of the log after a batch from elsewhere and all that is kept behind it.
    private static long Continue(PartitionLog log, long from, byte[]? with)
    {
        Assert.Equal(from, log.LogEndOffset.Value);
        for (ReadOnlyMemory<byte> batches = with ?? Next(); !batches.IsEmpty; batches = Next())
            Assert.Equal(ErrorCode.None, log.AppendAsFollower(batches, (LeaderEpoch)EpochOf(Count)).Error);
        return log.LogEndOffset;

        ReadOnlyMemory<byte> Next() => log.ReadBehindHole(log.LogEndOffset, (LeaderEpoch)EpochOf(log.LogEndOffset.Value - 1));
    }

    private static void Move(TestStore store)
    {
        LogMove move = store.Logs.Moves.Begin(store["t", 0], store.Logs.Directories.Single(static each => each.Path == "/other"));
        for (int step = 0; move.Outcome == MoveOutcome.Copied && step < 100; step++)
            move.Step(1_000_000);
        Assert.Equal(MoveOutcome.Moved, move.Outcome);
    }

    private async Task FailToReleaseAsync(PartitionLog log)
    {
        disk.Faults.FailWrite(1, DiskFailure.Full, "-stray/");
        await log.ReleaseBehindHoleAsync(leaderInSyncSince: null);
        Assert.True(log.HasBehindHole());
        Assert.DoesNotContain(disk.Damage.ListFiles(), IsStray);
    }

    private void AssertStray(string name, byte[][] batches)
    {
        string kept = Assert.Single(disk.Damage.ListFiles(), IsStray);
        Assert.EndsWith(name, kept, StringComparison.Ordinal);
        Assert.True(Holds(kept, batches));
    }

    private bool Holds(string path, byte[][] batches) => disk.Damage.Read(path).SequenceEqual(batches.SelectMany(static batch => batch));

    private async Task CrashWithHolesAsync(params int[] offsets)
    {
        await using (TestStore store = await TestStore.Open(disk, "/data"))
        {
            PartitionLog log = store.Create("t");
            foreach (byte[] batch in Written)
                Assert.Equal(ErrorCode.None, log.AppendAsFollower(batch, (LeaderEpoch)EpochOf(Count)).Error);
            disk.PowerCut();
        }

        foreach (int offset in offsets)
            disk.Damage.Zero(Segment, offset * Written[0].Length, 4096);
        disk.Damage.Evict(Segment);
    }
}
