using Moldau.Client.Admin;
using Moldau.Mirroring.Service.Following.Offsets;
using Moldau.Protocol;

namespace Moldau.Mirroring.Tests;

public sealed class OffsetRuleTests
{
    private const long Minute = 60_000;

    [Theory]
    [InlineData(5, 10)]
    [InlineData(15, 15)]
    [InlineData(25, 20)]
    public void An_offset_is_moved_into_the_copy_with_its_metadata(long committed, long wanted) =>
        Assert.Equal(new Commit(wanted, "m"), new OffsetFacts(0, new Commit(committed, "m"), Commit.None, new CopiedRange(10, 20)).Wanted);

    [Fact]
    public void Nothing_is_written_without_a_stable_commit_or_a_copy()
    {
        var copy = new CopiedRange(0, 9);
        OffsetFacts[] facts =
        [
            new(0, null, Commit.None, copy),
            new(1, Commit.None, new Commit(3), copy),
            new(2, new Commit(3), Commit.None, null),
            new(3, new Commit(3), null, copy),
        ];

        Assert.Empty(OffsetRules.Plan(OffsetNote.Empty, facts, Minute, joinsHere: true).Writes);
    }

    [Fact]
    public void Offsets_follow_forwards_backwards_and_after_they_were_deleted_here()
    {
        var group = new Story();

        Assert.Equal(
            [5, null, 8, 2, 2],
            (long?[])[group.Pass(5, -1), group.Pass(5, 5), group.Pass(8, 5), group.Pass(2, 8), group.Pass(2, -1)]
        );
    }

    [Fact]
    public void A_write_that_was_refused_or_arrives_late_is_not_taken_for_a_clients()
    {
        var group = new Story();
        group.Pass(1, -1);
        for (int source = 2; source < 20; source++)
            Assert.Equal(source, group.Pass(source, 1));

        Assert.Equal(19, group.Pass(19, 17));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_last_commit_at_the_source_never_replaces_those_of_a_group_that_has_moved(bool joinsHere)
    {
        var group = new Story { JoinsHere = joinsHere };
        group.Pass(5, -1);

        // Both sides have changed since the last pass.
        Assert.Null(group.Pass(7, 30, end: 6));
        Assert.Null(group.Pass(7, 30, minutes: 1000));
        Assert.Single(group.Last!.Kept);
    }

    [Fact]
    public void A_commit_that_was_pending_at_the_source_is_not_known_to_be_later()
    {
        var group = new Story { JoinsHere = true };

        Assert.Equal([null, null, 9], (long?[])[group.Pass(null, 30), group.Pass(7, 30), group.Pass(9, 30)]);
    }

    [Fact]
    public void A_later_commit_at_the_source_waits_until_a_group_without_members_is_idle_here()
    {
        var group = new Story();
        group.Pass(5, 4);

        Assert.Equal((null, true), (group.Pass(9, 4, minutes: 4), group.Last!.IsHeld));
        // It reaches the offset that was held back, which is no write of the mirror.
        Assert.Equal([null, null, 12], (long?[])[group.Pass(9, 9), group.Pass(12, 9, minutes: 4), group.Pass(12, 9, minutes: 2)]);
    }

    [Fact]
    public void A_renewal_writes_only_the_commits_of_the_mirror()
    {
        PartitionNote own = new([5], null, null);
        var note = new OffsetNote(0, Enumerable.Range(0, 4).ToDictionary(static each => each, _ => own));

        OffsetPlan plan = OffsetRules.Renewal(note, [(0, Of(5)), (1, Of(6)), (2, null), (3, Commit.None), (4, Of(5))]);

        Assert.Equal([(0, Of(5))], plan.Writes.Select(static each => (each.Partition, each.Wanted)));
    }

    [Fact]
    public void A_note_has_a_fixed_format_and_ends_with_the_commits()
    {
        var note = new OffsetNote(1, new SortedDictionary<int, PartitionNote> { [3] = new([300, 4], 5, null) });

        Assert.Equal("01000000000000000000000000000000010302AC0204010500", Convert.ToHexString(note.ToBytes()!));
        Assert.Null(OffsetRules.Plan(note, [], Minute, joinsHere: false).Note.ToBytes());
        Assert.Equal((Uuid.Zero, "a/b"), OffsetNote.Parse(OffsetNote.NameOf(Uuid.Zero, "a/b")));
    }

    [Theory]
    [InlineData("consumer", "Stable", "t", true)]
    [InlineData("consumer", "Stable", "other", false)]
    [InlineData("consumer", "Stable", null, false)]
    [InlineData("consumer", "PreparingRebalance", null, null)]
    [InlineData("connect", "PreparingRebalance", null, false)]
    public void A_rebalance_hides_what_a_group_consumes(string protocol, string state, string? assigned, bool? consumes)
    {
        var member = new MemberDescription("m", null, "c", "h", assigned is null ? [] : [new TopicPartition(assigned, 0)]);

        Assert.Equal(consumes, OffsetRules.Consumes(new("g", ErrorCode.None, state, protocol, "", 1, [member]), "t".Equals));
    }

    [Theory]
    [InlineData(null, 5L, 9L, "open transaction")]
    [InlineData(5L, null, 9L, "just committed")]
    [InlineData(5L, 4L, 9L, "just committed")]
    [InlineData(5L, 5L, null, "not being copied")]
    [InlineData(5L, 5L, 4L, "the copy ends at 4")]
    [InlineData(5L, 5L, 5L, "ready")]
    public void A_promotion_needs_settled_offsets_within_the_copy(long? now, long? before, long? end, string expected) =>
        Assert.Contains(
            expected,
            SourceActivity.WaitOf(new("t", 0), Of(now), Of(before), end is null ? null : new CopiedRange(0, end.Value)) ?? "ready"
        );

    private static Commit? Of(long? offset) => offset is null ? null : new Commit(offset.Value);

    // One partition through several passes, each by a new coordinator that has only the note.
    private sealed class Story
    {
        private byte[]? note;
        private long nowMs = 1_000_000 * Minute;

        public bool JoinsHere { get; init; }

        public OffsetPlan? Last { get; private set; }

        public long? Pass(long? source, long here, long end = 100, int minutes = 0)
        {
            nowMs += minutes * Minute;
            Last = OffsetRules.Plan(OffsetNote.Read(note), [new(0, Of(source), Of(here), new(0, end))], nowMs, JoinsHere);
            note = Last.Note.ToBytes();
            return Last.Writes is [var write] ? write.Wanted!.Value.Offset : null;
        }
    }
}
