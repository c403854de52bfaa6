using Moldau.Storage.Journaling;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>Checks the decision for every combination of facts. Numbers take the values on both sides of each limit.</summary>
public sealed class ReleaseChoiceTests
{
    private const long Capacity = 512 << 20,
        Room = 224 << 20,
        File = Limits.JournalFileBytesMax;

    private static readonly bool[] Both = [false, true];

    private static IEnumerable<Case> AllCases =>
        from occasion in Enum.GetValues<ReleaseOccasion>()
        from isRunning in Both
        from ageMs in (long?[])[null, 999, 1000, 19_999, 20_000]
        from full in (long[])[0, File - 1, File, 2 * File - 1, 2 * File]
        from fresh in (long[])[full + 1, Room - 1, Room]
        from logs in (int[])[1, (int)(2 * File / Limits.OperationBytes)]
        from hasFree in Both
        from canGrow in Both
        let ring = new RingUsage
        {
            Exists = true,
            Capacity = Capacity,
            Release = isRunning ? (0, 0) : null,
            FreshAgeMs = ageMs,
            FullBytes = full,
            FreshBytes = fresh,
            Logs = logs,
            FreeBytes = hasFree ? File : 0,
        }
        select new Case(ring, occasion, canGrow);

    private static IEnumerable<Case> Possible => AllCases.Where(static each => each.Ring is { Release: null, FreshAgeMs: not null });

    private static IEnumerable<Case> Routine => Possible.Where(static each => each.Occasion == ReleaseOccasion.Routine);

    [Fact]
    public void No_release_begins_beside_another_or_without_a_frame() =>
        Assert.All(AllCases.Except(Possible), static each => Assert.Equal(ReleaseScope.None, each.Scope));

    [Fact]
    public void A_checkpoint_releases_everything_unless_a_release_has_begun_since_the_last() =>
        Assert.All(Possible.Except(Routine), static each =>
            Assert.Equal(each.Occasion == ReleaseOccasion.Checkpoint ? ReleaseScope.AllFiles : ReleaseScope.None, each.Scope)
        );

    [Fact]
    public void The_current_file_is_released_only_for_its_age_or_if_no_other_would_make_room() =>
        Assert.All(Routine, static each =>
            Assert.Equal(each.Ring is { FreshAgeMs: 20_000 } or { FreshBytes: Room, FullBytes: 0 }, each.Scope == ReleaseScope.AllFiles)
        );

    [Fact]
    public void A_release_begins_whenever_clients_could_get_no_room_otherwise() =>
        Assert.All(Routine.Where(static each => each.NeedsRoom), static each => Assert.NotEqual(ReleaseScope.None, each.Scope));

    [Theory]
    [InlineData(true, File)]
    [InlineData(false, 2 * File)]
    public void A_young_ring_with_room_is_released_after_a_second_when_each_log_fills_an_operation(bool hasOneLog, long least) =>
        Assert.All(Routine.Where(each => !each.NeedsRoom && each.Ring.FreshAgeMs < 20_000 && each.Ring.Logs == 1 == hasOneLog), each =>
            Assert.Equal(each.Ring.FreshAgeMs >= 1000 && each.Ring.FullBytes >= least, each.Scope == ReleaseScope.FullFiles)
        );

    private sealed record Case(RingUsage Ring, ReleaseOccasion Occasion, bool CanGrow)
    {
        public ReleaseScope Scope => ReleaseChoice.Decide(Ring, Occasion, CanGrow);

        public bool NeedsRoom => Ring.FreshBytes >= Ring.ClientRoomBytes || (!Ring.HasFreeFile && !CanGrow);
    }
}
