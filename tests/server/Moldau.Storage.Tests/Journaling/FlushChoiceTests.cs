using Moldau.Storage.Journaling;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>Checks the path for every combination of facts. Numbers take the values on both sides of each limit.</summary>
public sealed class FlushChoiceTests
{
    private const int Threshold = 1000;

    private static readonly bool[] Both = [false, true];

    private static IEnumerable<FlushFacts> AllFacts =>
        from canUse in Both
        from waiting in (int[])[0, Threshold / 2 - 1, Threshold / 2, Threshold - 1, Threshold]
        from backlog in (int[])[Limits.BusyBacklogBytes - 1, Limits.BusyBacklogBytes]
        from isCatchingUp in Both
        from hasOther in Both
        from isChanged in Both
        from epochs in (int[])[0, Limits.JournaledEpochsMax, Limits.JournaledEpochsMax + 1]
        from lacksMark in Both
        from isDurable in Both
        from lacksRoom in Both
        select new FlushFacts
        {
            CanUseJournal = canUse,
            WaitingBytes = waiting,
            ThresholdBytes = Threshold,
            BacklogBytes = backlog,
            IsCatchingUp = isCatchingUp,
            HasOtherChanges = hasOther,
            IsBeingChanged = isChanged,
            WaitingEpochs = epochs,
            LacksMark = lacksMark,
            IsDurable = isDurable,
            LacksRoom = lacksRoom,
        };

    [Fact]
    public void A_round_acknowledges_only_a_marked_log_whose_changes_entries_describe() =>
        Assert.All(With(FlushPath.Frame, FlushPath.None), static facts =>
        {
            Assert.True(facts is { CanUseJournal: true, HasOtherChanges: false, IsBeingChanged: false, LacksMark: false });
            Assert.InRange(facts.WaitingEpochs, 0, Limits.JournaledEpochsMax);
            Assert.Equal(facts.IsDurable, FlushChoice.Decide(facts) == FlushPath.None);
            Assert.True(facts.IsDurable || !facts.LacksRoom);
        });

    [Theory]
    [InlineData(Limits.BusyBacklogBytes - 1, Threshold - 1)]
    [InlineData(Limits.BusyBacklogBytes, Threshold / 2 - 1)]
    public void The_threshold_is_halved_in_a_busy_directory(int backlog, int largest) =>
        Assert.Equal(largest, With(FlushPath.Frame).Where(facts => facts.BacklogBytes == backlog).Max(static facts => facts.WaitingBytes));

    [Fact]
    public void A_log_that_catches_up_is_flushed_in_place_and_gets_no_mark() =>
        Assert.All(AllFacts.Where(static facts => facts.IsCatchingUp), static facts =>
            Assert.Equal(FlushPath.InPlace, FlushChoice.Decide(facts))
        );

    [Fact]
    public void A_lack_of_room_delays_frames_and_changes_nothing_else() =>
        Assert.All(AllFacts.Where(static facts => !facts.LacksRoom), static facts =>
        {
            FlushPath withRoom = FlushChoice.Decide(facts);
            Assert.Equal(
                withRoom == FlushPath.Frame ? FlushPath.LaterFrame : withRoom,
                FlushChoice.Decide(facts with { LacksRoom = true })
            );
        });

    [Fact]
    public void Only_a_log_that_could_use_the_journal_afterwards_gets_a_mark() =>
        Assert.All(With(FlushPath.InPlaceWithMark, FlushPath.FrameAfterMark), static facts =>
        {
            FlushFacts after = facts with { HasOtherChanges = false, LacksMark = false, IsDurable = false, LacksRoom = false };
            Assert.Equal(FlushPath.Frame, FlushChoice.Decide(after));
            Assert.Equal(facts.HasOtherChanges, FlushChoice.Decide(facts) == FlushPath.InPlaceWithMark);
        });

    [Fact]
    public void An_append_sends_every_log_to_the_round_that_the_round_would_take() =>
        Assert.All(With(FlushPath.Frame, FlushPath.LaterFrame, FlushPath.None), static facts =>
        {
            FlushFacts withoutLock = facts with { IsBeingChanged = false, WaitingEpochs = 0, IsDurable = false, LacksRoom = false };
            Assert.Equal(FlushPath.Frame, FlushChoice.Decide(withoutLock));
        });

    [Fact]
    public void Each_path_is_taken() => Assert.Equal(Enum.GetValues<FlushPath>(), AllFacts.Select(PathOf).Distinct().Order());

    private static FlushPath PathOf(FlushFacts facts) => FlushChoice.Decide(facts);

    private static IEnumerable<FlushFacts> With(params FlushPath[] paths) => AllFacts.Where(facts => paths.Contains(PathOf(facts)));
}
