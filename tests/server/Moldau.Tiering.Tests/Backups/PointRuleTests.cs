using Moldau.Protocol;
using Moldau.Tiering.Backups;

namespace Moldau.Tiering.Tests.Backups;

public sealed class PointRuleTests
{
    private const long Hour = 3_600_000,
        Day = 24 * Hour;

    private static readonly SavedLog Early = new()
    {
        Partition = new RemotePartition(new Uuid(7, 7), "lines", 0),
        Version = new LogVersion(1, 0),
        StartOffset = 5,
        EndOffset = 10,
        Epochs = [new(1, 5)],
        Tail = [Piece(5, 10)],
        Edition = 3,
    };

    private static readonly SavedLog Later = Early with
    {
        EndOffset = 30,
        Epochs = [new(1, 5), new(2, 20)],
        Tail = [Piece(5, 20), Piece(20, 30)],
    };

    [Fact]
    public void Only_a_point_between_those_of_a_cluster_interrupts_its_history()
    {
        string[] owners = ["predecessor", "own", "mistake", "own"];
        List<PointName> points = [.. owners.Select(static (id, time) => new PointName(time, true, PointName.HistoryOf(id)))];
        Assert.Equal([false, false, true, false], points.Select(point => PointRules.Interrupts(point, "own", points)));
    }

    [Fact]
    public void A_name_is_parsed_only_from_its_own_key_and_the_highest_revision_counts()
    {
        var name = new PointName(1000, true, 0xABC) { TakenOverMs = 5, Revision = 9 };
        Assert.Equal(name, PointName.Parse(name.Key));
        Assert.All([name.Key + ".tmp", "other/" + name.Key, OwnObjects.BackupPoints + "a-b-c-d-e"], static key =>
            Assert.Null(PointName.Parse(key))
        );
        Assert.Equal([name with { Revision = 10 }], PointRules.Current([name with { Revision = 10 }, name]));
    }

    [Fact]
    public void Each_time_of_a_day_has_a_point_at_most_a_quarter_of_an_hour_before_and_few_are_kept()
    {
        List<PointName> points = [];
        for (long nowMs = 0; nowMs <= 2 * Day; nowMs += 100_000)
            points = PointRules.Kept([.. points, new PointName(nowMs, true, 1)], nowMs, Day, areTaken: true);
        Assert.InRange(points.Count, 96, 170);
        for (long timeMs = Day; timeMs <= 2 * Day; timeMs += 60_000)
            Assert.InRange(timeMs - PointRules.Find(points, timeMs, false)!.TimeMs, 0, timeMs > 2 * Day - 2 * Hour ? 100_000 : Hour / 4);
    }

    [Fact]
    public void The_last_point_of_an_idle_cluster_stays_while_points_are_taken_and_a_take_over_renews_the_window()
    {
        List<PointName> points = [new(0, true, 1), new(Hour, true, 1)];
        Assert.Equal(points[1..], PointRules.Kept(points, 9 * Day, Day, areTaken: true));
        Assert.Empty(PointRules.Kept(points, 9 * Day, Day, areTaken: false));
        points.AddRange([new(Hour + 1, false, 1) { TakenOverMs = 9 * Day }, new(9 * Day + 1, true, 2)]);
        Assert.Equal(points, PointRules.Kept(points, 10 * Day - 1, Day, areTaken: true));
        Assert.Equal(points[3..], PointRules.Kept(points, 10 * Day + 1, Day, areTaken: true));
    }

    [Fact]
    public void A_point_moves_only_to_objects_that_have_the_same_records()
    {
        SavedLog moved = PointRules.Rebase(Early, false, Later, 0)!;
        Assert.Equal((5, 10, Later.Tail[0]), (moved.StartOffset, moved.EndOffset, Assert.Single(moved.Tail)));
        Assert.NotNull(PointRules.Rebase(Early, isTiered: true, Later, tierEnd: 10));
        Assert.Null(PointRules.Rebase(Early, isTiered: true, Later, tierEnd: 11));
        Assert.Null(PointRules.Rebase(Early, isTiered: false, Later, tierEnd: 10));
        Assert.Null(PointRules.Rebase(Early with { Edition = 0 }, false, Later with { Edition = 0 }, 0));
        Assert.All(
            [
                Later with
                {
                    Edition = 4,
                },
                Later with
                {
                    StartOffset = 6,
                },
                Later with
                {
                    EndOffset = 9,
                },
                Later with
                {
                    Epochs = [new(1, 5), new(2, 9)],
                },
            ],
            static other => Assert.Null(PointRules.Rebase(Early, false, other, 0))
        );
    }

    [Fact]
    public void A_point_keeps_its_editions_and_inherited_secrets()
    {
        var metadata = new SavedMetadata
        {
            ClusterId = "cluster",
            Offset = 1,
            InheritedSecrets =
            [
                [1, 2],
            ],
            PurgedBeforeMs = 7,
        };
        RestorePoint read = BackupCodec.DecodePoint("key", BackupCodec.Encode(new RestorePoint(9, metadata, [Early])));
        Assert.Equal((9, 3, 7), (read.BeganMs, read.Logs[0].Edition, read.Metadata.PurgedBeforeMs));
        Assert.Equal([1, 2], Assert.Single(read.Metadata.InheritedSecrets));
    }

    private static TailPiece Piece(long start, long end) => new(new BundleName(start, end), 0, 100, 0, start, end, []);
}
