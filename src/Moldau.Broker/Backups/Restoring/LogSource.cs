using System.Collections.Immutable;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>Represents a saved log as it is restored: the segments that stay in the store, and what goes to the disk.</summary>
/// <param name="Log">The description, with the start from which the records exist.</param>
/// <param name="Remote">The segments that stay in the store.</param>
/// <param name="Downloads">The segments after them.</param>
internal sealed record LogSource(SavedLog Log, ImmutableArray<SavedSegment> Remote, ImmutableArray<SavedSegment> Downloads)
{
    /// <summary>
    /// What the leader epoch of a restored partition is above the saved one. The lost cluster may have had later epochs, and clients that
    /// know one of those ignore a leader of an earlier one.
    /// </summary>
    public const int EpochJump = 1000;

    /// <summary>Gets the leader epoch with which the partition begins.</summary>
    public int LeaderEpoch => Log.Version.LeaderEpoch + EpochJump;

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

    /// <summary>Returns the source of a log whose own segments are downloaded, or stay in the store like those of the tier.</summary>
    public static LogSource Of(SavedLog log, ImmutableArray<SavedSegment> catalog, bool downloads) =>
        new LogSource(
            log,
            [.. catalog.Where(each => each.IsTiered || !downloads)],
            [.. catalog.Where(each => !each.IsTiered && downloads)]
        ).From(log.StartOffset);

    /// <summary>
    /// Returns the source without what the store no longer has, and the last missing segment if it is not one that expired.
    /// </summary>
    /// <param name="objects">Reads the manifests.</param>
    /// <param name="listed">The segments that a listing has shown.</param>
    /// <param name="cancellation">Ends the reads.</param>
    public async Task<(LogSource Source, SavedSegment? Lost)> WithoutMissingAsync(
        SegmentObjects objects,
        IReadOnlySet<Protocol.Uuid> listed,
        CancellationToken cancellation
    )
    {
        (long start, bool hasOlder) = (Log.StartOffset, false);
        SavedSegment? lost = null;
        foreach (SavedSegment each in Remote)
        {
            if (listed.Contains(each.Segment.Id) || await ExistsAsync(objects, each.Segment, cancellation))
            {
                hasOlder = true;
                continue;
            }

            // The tier's retention deletes the oldest segments before the backup learns of it.
            start = Math.Max(start, each.EndOffset);
            lost = hasOlder || !each.IsTiered ? each : lost;
        }

        return (From(start), lost);
    }

    private static async Task<bool> ExistsAsync(SegmentObjects objects, RemoteSegment segment, CancellationToken cancellation)
    {
        try
        {
            await objects.ReadManifestAsync(segment, cancellation);
            return true;
        }
        catch (TierException failure) when (failure.InnerException is ObjectStoreException { Failure: ObjectStoreFailure.NoSuchObject })
        {
            return false;
        }
    }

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
