using System.Collections.Immutable;

namespace Moldau.Mirroring.Service.Copying;

/// <summary>Represents the offset from which the copied records have a leader epoch of the source.</summary>
/// <param name="Epoch">The epoch at the source; -1 if there is none.</param>
/// <param name="Offset">The first offset.</param>
/// <param name="RecordedIn">The leader epoch of this cluster in which the entry was made. It describes no record of an earlier one.</param>
internal readonly record struct SourceEpoch(int Epoch, long Offset, int RecordedIn);

/// <summary>Represents what is known of the end of the source. It is saved now and then, since an older value is safe.</summary>
/// <param name="SourceEnd">The last known high watermark; -1 if there is none.</param>
/// <param name="CompleteTo">The high watermark at the time <paramref name="CompleteAtMs"/>.</param>
/// <param name="CompleteAtMs">The latest time of which the copy has all records, or when it began; 0 if that is unknown.</param>
internal readonly record struct CopyProgress(long SourceEnd, long CompleteTo, long CompleteAtMs);

/// <summary>
/// Contains the facts about a copy that its log does not have. The log end is the position itself. Each fact is committed before the
/// append that it describes, so it may be ahead of the log, and is never behind it (docs/design/mirrors-and-tables.md#copied-batches).
/// </summary>
/// <param name="LeaderEpoch">The epoch of the latest leader that has asked for the position. Earlier ones cannot change it.</param>
internal sealed record CopyPosition(int LeaderEpoch)
{
    /// <summary>Gets the number of changes, by which an update that arrives after a later one is refused.</summary>
    public int Revision { get; init; }

    /// <summary>Gets the first offset that is copied; -1 before it is looked up.</summary>
    public long Start { get; init; } = -1;

    /// <summary>Gets whether the source has served <see cref="Start"/>. From then on, whatever it deletes first is a loss.</summary>
    public bool IsBegun { get; init; }

    /// <summary>Gets whether the copy has not reached the end of the source since it began.</summary>
    public bool IsCatchingUp { get; init; }

    /// <summary>Gets whether the time in the definition has left out records of the source; null if that is not recorded.</summary>
    public bool? StartsAtTime { get; init; }

    /// <summary>Gets the name of the mirror, which the coordinator adds.</summary>
    public string? Mirror { get; init; }

    /// <inheritdoc cref="PartitionStatus.MissingSchemaIds"/>
    public IReadOnlyList<int>? MissingSchemaIds { get; init; }

    /// <inheritdoc cref="PartitionStatus.ResumesAt"/>
    public long? ResumesAt { get; init; }

    /// <summary>Gets the offset below which nothing is fetched: the start, or the end of an accepted gap.</summary>
    public long SkipTo { get; init; }

    /// <summary>Gets the epochs of the source, by offset.</summary>
    public ImmutableArray<SourceEpoch> Epochs { get; init; } = [];

    public CopyProgress Progress { get; init; } = new(-1, 0, 0);

    /// <summary>Gets why the copy waits for consent; null if it does not.</summary>
    public CopyStop? Stop { get; init; }

    /// <summary>Gets the offset up to which an accepted stop may skip records; null if there is no limit.</summary>
    public long? ConsentTo { get; init; }

    /// <summary>Gets the offset below which the operator has accepted that tombstones may be missed; 0 if there is none.</summary>
    public long UncheckedTo { get; init; }

    /// <summary>Gets the latest end of the copy at which a leader that had confirmed it was seen to have deleted all of it.</summary>
    public long DeletedTo { get; init; }

    /// <inheritdoc cref="PartitionStatus.UnconfirmedTo"/>
    public long UnconfirmedTo { get; init; }

    public ImmutableArray<LostRange> Gaps { get; init; } = [];

    public ImmutableArray<OpenTransaction> Aborts { get; init; } = [];

    /// <summary>Gets the end of the copy in a sealed topic, without the markers that follow it; null before.</summary>
    public long? FinalEnd { get; init; }

    /// <summary>Gets whether the whole log of a sealed topic is committed, and has no open transaction.</summary>
    public bool IsSealed { get; init; }

    /// <summary>Returns the source's epoch of an offset; -1 if it is unknown.</summary>
    public int EpochAt(long offset)
    {
        for (int i = Epochs.Length - 1; i >= 0; i--)
        {
            if (Epochs[i].Offset <= offset)
                return Epochs[i].Epoch;
        }

        return -1;
    }

    /// <summary>Returns this position with further aborted transactions, or itself if it has them all.</summary>
    public CopyPosition WithAborts(IEnumerable<OpenTransaction> aborts) =>
        aborts.Where(each => !Aborts.Any(known => known.FirstOffset == each.FirstOffset)).ToArray() is { Length: > 0 } added
            ? this with
            {
                Aborts = [.. Aborts, .. added],
            }
            : this;

    /// <summary>Returns this position with its stop accepted.</summary>
    public CopyPosition WithConsent(long? to = null) =>
        this with
        {
            Stop = Stop! with { IsAccepted = true },
            ConsentTo = to,
            Revision = Revision + 1,
        };

    /// <summary>Describes the partition by the recorded facts alone.</summary>
    public PartitionStatus ToStatus(int partition, int leader, long nowMs) =>
        new(partition, leader)
        {
            Start = Start,
            CopiedEnd = FinalEnd ?? (Progress.CompleteAtMs > 0 ? Progress.CompleteTo : -1),
            SourceEnd = Progress.SourceEnd,
            LagMs = Progress.CompleteAtMs > 0 ? Math.Max(0, nowMs - Progress.CompleteAtMs) : null,
            Stop = Stop is { IsAccepted: false } ? Stop : null,
            Gaps = Gaps,
            UnconfirmedTo = UnconfirmedTo,
            Aborts = Aborts,
            MayHaveDeletedKeys = UncheckedTo > 0,
            IsFirstCopy =
                !IsBegun || IsCatchingUp || (StartsAtTime is null && Progress is { CompleteTo: 0, CompleteAtMs: > 0, SourceEnd: > 0 }),
            MissingSchemaIds = MissingSchemaIds ?? [],
            MayLackSchemas = MissingSchemaIds is not null,
            ResumesAt = ResumesAt,
        };
}
