using Moldau.Protocol;
using Moldau.Tiering.Backups;

namespace Moldau.Tiering.Tests.Backups;

public sealed class DisasterRuleTests
{
    private static readonly SavedLog Saved = new()
    {
        Partition = new RemotePartition(new Uuid(7, 7), "lines", 0),
        Version = new LogVersion(2, 5),
        StartOffset = 10,
        EndOffset = 40,
        Epochs = [new(2, 10)],
    };

    [Theory]
    [InlineData(0, 0, 3, 0, true)] // empty
    [InlineData(0, 90, 3, 0, true)] // empty at its election, and longer by now
    [InlineData(0, 10, 2, 0, true)] // ends where the backup begins
    [InlineData(0, 11, 2, 0, false)] // has one saved record
    [InlineData(40, 90, 3, 40, false)] // has deleted all saved offsets
    [InlineData(0, 90, 3, 60, false)] // does not know the epochs of its first records
    public void A_log_has_lost_all_saved_records_only_if_it_has_not_deleted_them(
        long start,
        long end,
        int epoch,
        long epochStart,
        bool expected
    ) => Assert.Equal(expected, SavePlan.HasLostAll(Saved, new LeaderLog(start, end, [new(epoch, epochStart)])));

    [Fact]
    public void A_rebuilt_catalog_has_the_newest_segments_of_its_history_and_one_for_each_hole()
    {
        RemoteSegment[] found =
        [
            Segment(0, 20, sequence: 1),
            Segment(10, 15, sequence: 4),
            Segment(10, 30, sequence: 6),
            Segment(20, 30, sequence: 2) with
            {
                Epochs = [new(1, 20)],
            },
            Segment(30, 40, sequence: 3),
        ];
        Assert.Equal(
            [(10L, 15L, 100), (0L, 20L, 100), (20L, 30L, 1), (30L, 40L, 100)],
            CatalogRebuild
                .Run(Saved, found, isTiered: false)
                .Select(static each => (each.StartOffset, each.EndOffset, each.Segment.SizeBytes))
        );
    }

    [Fact]
    public void The_traits_of_a_writer_follow_the_bytes_that_earlier_releases_read()
    {
        var header = new RoundHeader(1, new Uuid(1, 1), 100);
        var traits = new WriterTraits(100_000, Protections.Tls | Protections.Authorizer, IsStopping: true);
        byte[] earlier = BackupCodec.Encode(new BackupRound(header, [Saved])),
            later = BackupCodec.Encode(new BackupRound(header with { Traits = traits, MetadataOffset = 7 }, [Saved]));
        Assert.Equal(earlier[..^4], later[..(earlier.Length - 4)]);
        Assert.Null(BackupCodec.DecodeRound("key", earlier).Header.Traits);
        Assert.Equal(traits, BackupCodec.DecodeRound("key", later).Header.Traits);
        Assert.Equal(7, BackupCodec.DecodeRound("key", later).Header.MetadataOffset);
    }

    private static RemoteSegment Segment(long from, long to, int sequence) =>
        new()
        {
            Partition = Saved.Partition,
            Id = BackupKeys.OwnId(new LogVersion(2, sequence), from),
            StartOffset = from,
            EndOffset = to - 1,
            MaxTimestampMs = 0,
            SizeBytes = 100,
            Epochs = [new(2, from)],
        };
}
