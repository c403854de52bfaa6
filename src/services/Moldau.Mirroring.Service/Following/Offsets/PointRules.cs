using Moldau.Protocol;

namespace Moldau.Mirroring.Service.Following.Offsets;

/// <summary>Contains the committed offsets of a source, and the log ends that it had after they were read.</summary>
/// <param name="AtMs">When the reading of the offsets began.</param>
/// <param name="ReadMs">When it ended.</param>
/// <param name="Groups">The commits of each group.</param>
/// <param name="Ends">The high watermarks; -1 where the source has not told one.</param>
internal sealed record SourceSnapshot(
    long AtMs,
    long ReadMs,
    IReadOnlyDictionary<string, Dictionary<TopicPartition, Commit?>> Groups,
    IReadOnlyDictionary<TopicPartition, long> Ends
)
{
    /// <summary>Gets whether all groups were read.</summary>
    public bool IsWhole { get; init; }
}

/// <summary>Decides when a mirror has all that its source had at the time of a snapshot. Pure.</summary>
internal static class PointRules
{
    public const string Stopped = "the copy has stopped",
        FirstCopy = "the first copy is not finished";

    /// <summary>The snapshots that are kept. A lagging mirror's point advances in about as many steps.</summary>
    public const int SnapshotsMax = 8;

    /// <summary>Returns why a partition has not reached a snapshot; null if it has.</summary>
    /// <param name="copy">The report of its leader; null if there is none.</param>
    /// <param name="end">Its end in the snapshot.</param>
    /// <param name="ageMs">The time from the snapshot to the request for the report.</param>
    /// <remarks>
    /// The last stable offset passes the end only with the markers of all transactions that were open then. The copy must also have been
    /// compared since, because a source that has lost records has others at the same offsets.
    /// </remarks>
    public static string? HoldOf(PartitionStatus? copy, long end, long ageMs) =>
        copy is null ? "no broker reports a copy"
        : copy.Stop is not null ? Stopped
        : end < 0 ? "the source does not tell where the partition ends"
        : copy.StableEnd >= end && copy.LagMs <= ageMs ? null
        : copy.IsFirstCopy ? FirstCopy
        : copy.Problem is not null ? "the copy is failing"
        : copy.CopiedEnd >= end && copy.StableEnd < end ? $"a transaction is open from offset {copy.StableEnd}"
        : "the copy lags";

    /// <summary>Adds a snapshot, and thins the list out evenly. The two oldest stay, so that the point advances at any lag.</summary>
    public static void Add(List<SourceSnapshot> snapshots, SourceSnapshot latest)
    {
        snapshots.Add(latest);
        if (snapshots.Count > SnapshotsMax)
            snapshots.RemoveAt(Enumerable.Range(2, snapshots.Count - 3).MinBy(i => snapshots[i + 1].AtMs - snapshots[i - 1].AtMs));
        Invariant.That(snapshots.Count <= SnapshotsMax && ReferenceEquals(snapshots[^1], latest));
    }
}
