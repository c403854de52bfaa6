using System.Collections.Frozen;
using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;

namespace Moldau.Tiering.Tests.Backups;

public sealed class BackupRuleTests
{
    private static readonly RemotePartition Lines = new(new Uuid(7, 7), "lines", 0);
    private static readonly Uuid RunA = new(1, 1),
        RunB = new(2, 2);

    private static readonly SavedMetadata Metadata = new()
    {
        ClusterId = "cluster",
        Offset = 5,
        Topics = [new SavedTopic("lines", Lines.TopicId, 1, 3, [new("retention.ms", "1")]) { GrownAtMs = 50 }],
    };

    private static readonly BackupState WithMetadata = BackupState.Empty with
    {
        Metadata = Metadata,
        MetadataKey = BackupKeys.Metadata(5, 0, 1),
    };

    [Fact]
    public void A_round_has_the_bytes_of_format_1()
    {
        BackupRound round = Round(
            RunA,
            100,
            Log(3, 1) with
            {
                Tail = [Piece(0, 10)],
                Epochs = [new(3, 0)],
                Status = SavedLogStatus.Current,
            }
        );
        byte[] bytes = BackupCodec.Encode(round);
        Assert.Equal(
            "52010200000000000000010000000000000001C8010200000000000000070000000000000007066C696E6573000602001402"
                + "0600000200000000000000000A00C80100000000001401010001520228F5",
            Convert.ToHexString(bytes)
        );
        Assert.Equal(bytes, BackupCodec.Encode(BackupCodec.DecodeRound("key", bytes)));
    }

    [Fact]
    public void Catalogs_and_metadata_are_read_as_they_were_written_and_every_damaged_byte_is_noticed()
    {
        byte[] catalog = BackupCodec.Encode(ImmutableArray.Create(Own(0, 10))),
            metadata = BackupCodec.Encode(Metadata with { Origins = ["origin"], Records = [1], Secrets = [2], SecretCount = 3 });
        Assert.Equal(catalog, BackupCodec.Encode(BackupCodec.DecodeCatalog("key", catalog, Lines).Added));
        Assert.Equal(metadata, BackupCodec.Encode(BackupCodec.DecodeMetadata("key", metadata)));
        Assert.Throws<BackupException>(() => BackupCodec.DecodeRound("key", catalog));
        for (int i = 0; i < metadata.Length; i++)
        {
            byte[] damaged = [.. metadata];
            damaged[i] ^= 1;
            Assert.Throws<BackupException>(() => BackupCodec.DecodeMetadata("key", damaged));
            Assert.Throws<BackupException>(() => BackupCodec.DecodeMetadata("key", metadata[..i]));
        }
    }

    [Fact]
    public void A_former_leader_does_not_replace_its_successor_in_any_order()
    {
        BackupRound successor = Round(RunB, 100, Log(4, 0)),
            zombie = Round(RunA, 200, Log(3, 9));
        Assert.Equal(4, WithMetadata.With(successor).With(zombie).Logs.Values.Single().Log.Version.LeaderEpoch);
        Assert.Equal(4, WithMetadata.With(zombie).With(successor).Logs.Values.Single().Log.Version.LeaderEpoch);
    }

    [Fact]
    public void Only_later_rounds_of_its_own_run_confirm_a_current_description()
    {
        Assert.Equal(new Coverage(50, 90, 1, Lines), WithMetadata.With(Round(RunA, 90)).Cover());
        BackupState state = WithMetadata
            .With(Round(RunA, 100, Log(1, 0) with { Status = SavedLogStatus.Current }))
            .With(Round(RunA, 200))
            .With(Round(RunB, 300));
        Assert.Equal(new Coverage(200, 300, 0, Lines), state.Cover());
        Assert.Equal(200, state.With(Round(RunA, 400, Log(1, 0) with { SavedAtMs = 200 })).Cover()!.CompleteAtMs);
    }

    [Fact]
    public void A_plan_gives_up_what_the_leader_has_replaced_and_what_is_below_the_start()
    {
        SavedLog saved = Log(2, 0) with { EndOffset = 40, Epochs = [new(1, 0), new(2, 25)], Tail = [Piece(20, 30), Piece(30, 40)] };
        SavePlan plan = SavePlan.Continue(saved, [Own(0, 10), Own(10, 20)], new LeaderLog(12, 50, [new(1, 12), new(3, 25)]));
        Assert.Equal((12, 20, true, 10), (plan.StartOffset, plan.From, plan.HasDiverged, plan.Segments.Single().StartOffset));
        Assert.Empty(plan.Tail);
        Assert.Null(plan.OpenTransactions);
    }

    [Fact]
    public void A_new_leader_with_an_earlier_start_continues_at_the_end()
    {
        SavedLog saved = Log(1, 0) with
        {
            StartOffset = 15,
            EndOffset = 30,
            Epochs = [new(1, 15)],
            Tail = [Piece(10, 30)],
            OpenTransactions = [9],
        };
        SavePlan plan = SavePlan.Continue(saved, [], new LeaderLog(0, 30, [new(1, 0), new(2, 30)]));
        Assert.Equal((15L, 30L, false, (byte)9), (plan.StartOffset, plan.From, plan.HasDiverged, plan.OpenTransactions![0]));
    }

    [Fact]
    public void Segments_of_the_tier_replace_own_ones_and_a_tier_that_is_gone_is_saved_again()
    {
        SavedLog saved = Log(1, 0) with { EndOffset = 20, Epochs = [new(1, 0)] };
        var log = new LeaderLog(0, 20, [new(1, 0)]) { Tier = [Own(0, 15).Segment], TierEnd = 15 };
        SavePlan plan = SavePlan.Continue(saved, [Own(0, 10), Own(10, 20)], log);
        Assert.Equal([(true, 0L), (false, 10L)], plan.Segments.Select(static each => (each.IsTiered, each.StartOffset)));
        Assert.Equal(5, SavePlan.Continue(saved, plan.Segments, new LeaderLog(5, 20, [new(1, 5)])).From);
    }

    [Theory]
    [InlineData(100_000, 10)]
    [InlineData(1_000, 0)]
    public void A_compacted_log_is_saved_anew_when_it_has_shrunk(long bytes, long from)
    {
        SavedLog saved = Log(1, 0) with { EndOffset = 10, Epochs = [new(1, 0)], Tail = [Piece(0, 10, bytes: 100_000)] };
        Assert.Equal(from, SavePlan.Continue(saved, [], new LeaderLog(0, 10, [new(1, 0)]) { CompactedBytes = bytes }).From);
    }

    [Theory]
    [InlineData(100_000, 3, 35)]
    [InlineData(16_384, 3, 62)]
    [InlineData(1_500, 4, 71)]
    public void A_tail_has_few_pieces_and_writes_each_byte_a_few_times(int roundBytes, double times, int pieces)
    {
        const int SegmentBytes = 16 << 20;
        var log = new LeaderLog(0, SegmentBytes, []);
        var plan = new SavePlan(0, [], [], 0, []);
        long written = 0;
        // Until all has become a segment.
        for (int end = 1; (end - 1) * roundBytes < SegmentBytes; end++)
        {
            plan = plan.Merge(roundBytes, SegmentBytes, FrozenSet<BundleName>.Empty, log);
            plan = plan with { Tail = plan.Tail.Add(Piece(plan.From, end, (int)(end - plan.From) * roundBytes)), From = end };
            written += plan.Tail[^1].SizeBytes;
            Assert.InRange(plan.Tail.Length, 1, pieces);
        }

        Assert.InRange(written / (double)Assert.Single(plan.Tail).SizeBytes, 1, times);
    }

    [Fact]
    public void The_last_round_of_a_broker_stays_when_others_have_saved_its_partitions()
    {
        BackupRound later = Round(RunB, 100, Log(2, 5));
        BackupState state = WithMetadata.With(Round(RunA, 90, Log(1, 0))).With(later with { Header = new RoundHeader(2, RunB, 100) });
        Assert.Empty(new BackupGarbage(state).Rounds);
    }

    [Fact]
    public void Garbage_is_only_what_the_backup_has_written_and_no_later_state_can_need()
    {
        SavedSegment kept = Own(0, 10, new LogVersion(2, 1));
        var garbage = new BackupGarbage(
            WithMetadata.With(Round(RunA, 90, Log(1, 0))).With(Round(RunB, 100, Log(2, 5) with { Tail = [Piece(10, 20)] }))
        );
        garbage.Keep([kept]);
        bool IsGarbage(string key) => garbage.Contains(key, openSinceMs: 1000);
        static string KeyOf(RemoteSegment segment) => SegmentKey.Of(segment).Path + SegmentKey.LogSuffix;
        Assert.Equal([new RoundHeader(1, RunA, 90).Key], garbage.Rounds);
        Assert.All(
            [
                KeyOf(Own(10, 20, new LogVersion(2, 5)).Segment),
                KeyOf(Own(0, 10, new LogVersion(9, 9)).Segment with { Partition = Lines with { TopicId = RunB } }),
                BackupKeys.Catalog(Lines, BackupKeys.OwnId(new LogVersion(1, 7), 0)),
                BackupKeys.Bundle(new BundleName(999, 1)),
                BackupKeys.Metadata(4, 0, 1),
            ],
            key => Assert.True(IsGarbage(key))
        );
        Assert.All(
            [
                KeyOf(kept.Segment),
                KeyOf(Own(10, 20, new LogVersion(2, 6)).Segment),
                KeyOf(kept.Segment with { Id = new Uuid(0x4D42_0000_0000_4000, 0) }),
                "other/" + KeyOf(Own(10, 20).Segment),
                BackupKeys.Bundle(Piece(10, 20).Bundle),
                BackupKeys.Bundle(new BundleName(1000, 1)),
                BackupKeys.Metadata(5, 0, 1),
                BackupKeys.Metadata(6, 0, 1),
                BackupKeys.GarbageList(1, 1),
                "moldau/owner",
            ],
            key => Assert.False(IsGarbage(key))
        );
    }

    [Fact]
    public void A_deleted_topic_is_kept_for_a_time_from_when_it_was_first_missed()
    {
        ImmutableArray<SavedTopic> topics = SavedMetadata.NextTopics(Metadata.Topics, [], 100, keptMs: 50);
        Assert.Equal(100, SavedMetadata.NextTopics(topics, [], 149, keptMs: 50).Single().DeletedAtMs);
        Assert.Empty(SavedMetadata.NextTopics(topics, [], 150, keptMs: 50));
        Assert.Null(SavedMetadata.NextTopics(topics, Metadata.Topics, 149, keptMs: 50).Single().DeletedAtMs);
    }

    private static SavedLog Log(int epoch, int sequence) =>
        new()
        {
            Partition = Lines,
            Version = new LogVersion(epoch, sequence),
            StartOffset = 0,
            EndOffset = 10,
        };

    private static BackupRound Round(Uuid run, long timeMs, params SavedLog[] logs) => new(new RoundHeader(1, run, timeMs), [.. logs]);

    private static TailPiece Piece(long start, long end, int bytes = 100) => new(new BundleName(start, end), 0, bytes, 0, start, end, []);

    private static SavedSegment Own(long start, long end, LogVersion version = default) =>
        new(
            new RemoteSegment
            {
                Partition = Lines,
                Id = BackupKeys.OwnId(version, start),
                StartOffset = start,
                EndOffset = end - 1,
                MaxTimestampMs = 1,
                SizeBytes = 100,
                Epochs = [new(1, start)],
            },
            IsTiered: false,
            []
        );
}
