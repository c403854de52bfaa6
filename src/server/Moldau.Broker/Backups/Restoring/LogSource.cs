using System.Collections.Immutable;
using Moldau.Metadata;
using Moldau.Storage.Extracts;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>Represents a saved log as it is restored: the segments that stay in the store, and what goes to the disk.</summary>
/// <param name="Log">The description, with the start from which the records exist.</param>
/// <param name="Remote">The segments that stay in the store.</param>
/// <param name="Downloads">The segments after them.</param>
internal sealed record LogSource(SavedLog Log, ImmutableArray<SavedSegment> Remote, ImmutableArray<SavedSegment> Downloads)
{
    /// <summary>Gets the leader epoch with which the partition begins.</summary>
    public int LeaderEpoch => Log.Version.LeaderEpoch + RestoredTopicId.EpochJump;

    /// <summary>Gets the first offset on the disk.</summary>
    public long LocalStart =>
        Downloads is [var first, ..] ? first.StartOffset
        : Log.Tail is [var piece, ..] ? piece.StartOffset
        : Log.EndOffset;

    /// <summary>Gets the transactions that are open there.</summary>
    public byte[] OpenAtLocalStart =>
        Downloads is [var first, ..] ? first.OpenTransactions
        : Log.Tail is [var piece, ..] ? piece.OpenTransactions
        : Log.OpenTransactions;

    /// <summary>
    /// Gets the offset before which the restore aborts no transaction, so that the log is the same as that of the old cluster.
    /// </summary>
    public long StableEnd => BatchRun.FirstOpenOffset(Log.OpenTransactions) ?? Log.EndOffset;

    /// <summary>Gets the segments and pieces that go to the disk, in order.</summary>
    public IEnumerable<LogPart> Parts =>
        Downloads
            .Select(static each => new LogPart($"{each.Segment.Id}", each.StartOffset, each.EndOffset, each.Segment.SizeBytes))
            .Concat(
                Log.Tail.Select(static each => new LogPart(
                    $"{BackupKeys.Bundle(each.Bundle)}:{each.Position}",
                    each.StartOffset,
                    each.EndOffset,
                    each.SizeBytes
                ))
            );

    /// <summary>Returns whether a restore rewrites the records of a topic, because they have the positions of groups.</summary>
    public static bool IsRewritten(string topic) => topic is TopicNames.ConsumerOffsets or TopicNames.ShareGroupState;

    /// <summary>Returns the source of a partition that the backup lacks.</summary>
    public static LogSource Empty(RemotePartition partition) =>
        new(
            new SavedLog
            {
                Partition = partition,
                Version = default,
                StartOffset = 0,
                EndOffset = 0,
            },
            [],
            []
        );

    /// <summary>
    /// Returns the source of a log whose own segments are downloaded, or stay in the store like those of the tier. A segment within which a
    /// restore point ends is always downloaded.
    /// </summary>
    public static LogSource Of(SavedLog log, ImmutableArray<SavedSegment> catalog, bool downloads)
    {
        ILookup<bool, SavedSegment> byDownload = catalog
            .Where(each => each.StartOffset < log.EndOffset)
            .ToLookup(each => !each.IsTiered && (downloads || each.EndOffset > log.EndOffset));
        return new LogSource(log, [.. byDownload[false]], [.. byDownload[true]]).From(log.StartOffset);
    }

    /// <summary>Returns the source with all its segments as downloads, for a topic with another id.</summary>
    public LogSource Downloaded() =>
        this with
        {
            Remote = [],
            Downloads = [.. Remote.OrderBy(static each => each.StartOffset), .. Downloads],
        };

    /// <summary>Returns the offset below which a segment has records of the log. One of the tier may go on in a lost history.</summary>
    public long EndOf(SavedSegment segment) =>
        Math.Min(Log.EndOffset, segment.IsTiered ? new Lineage([.. Log.Epochs]).MatchingEnd(segment.Segment) : segment.EndOffset);

    /// <summary>Returns the source without some of the oldest segments that stay in the store.</summary>
    public LogSource WithoutOldest(int count) => (this with { Remote = Remote[count..] }).From(Log.StartOffset);

    private LogSource From(long start)
    {
        SavedSegment[] remote = start < LocalStart ? [.. Remote.Where(each => each.EndOffset > start)] : [];
        long first = remote.Select(static each => each.StartOffset).Append(LocalStart).Min();
        return this with
        {
            Log = Log with { StartOffset = Math.Max(Math.Max(Log.StartOffset, first), Math.Min(start, LocalStart)) },
            Remote = [.. remote],
        };
    }
}

/// <summary>Represents a segment or a piece of a tail that is downloaded.</summary>
/// <param name="Name">Identifies its bytes.</param>
/// <param name="StartOffset">The first offset.</param>
/// <param name="EndOffset">The offset after the last one.</param>
/// <param name="SizeBytes">The size.</param>
internal readonly record struct LogPart(string Name, long StartOffset, long EndOffset, int SizeBytes);
