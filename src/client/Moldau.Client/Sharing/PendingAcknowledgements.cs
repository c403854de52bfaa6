using Moldau.Client.Groups.Heartbeats;

namespace Moldau.Client.Sharing;

/// <summary>
/// Collects acknowledgements for one leader until the next request to it. Guarded by the lock of the <see cref="ShareFetcher"/>.
/// </summary>
internal sealed class PendingAcknowledgements
{
    /// <summary>The acknowledgement of an offset without a record, which was removed by compaction or holds a marker.</summary>
    public const sbyte Gap = 0;

    private readonly Dictionary<TopicIdPartition, SortedDictionary<long, sbyte>> byPartition = [];
    private readonly Dictionary<(TopicIdPartition Partition, long Offset), string> causes = [];
    private long? since;

    public bool IsEmpty => byPartition.Count == 0;

    /// <summary>Gets the partitions with acknowledgements.</summary>
    public IReadOnlyCollection<TopicIdPartition> Partitions => byPartition.Keys;

    /// <summary>Gets whether an acknowledgement renews the lock of a record.</summary>
    public bool HasRenewals { get; private set; }

    /// <summary>Gets when the oldest acknowledgement was added, as a timestamp of the clock.</summary>
    public long Since => since ?? 0;

    /// <summary>Returns the number of records that are accepted, released or rejected.</summary>
    public int CountSettled() =>
        byPartition.Values.Sum(static offsets => offsets.Values.Count(static type => type is not (Gap or (sbyte)Acknowledgement.Renew)));

    public void Add(TopicIdPartition partition, long offset, sbyte type, long now, string? cause = null)
    {
        since ??= now;
        if (!byPartition.TryGetValue(partition, out SortedDictionary<long, sbyte>? offsets))
            byPartition[partition] = offsets = [];
        offsets[offset] = type;
        if (cause is not null)
            causes[(partition, offset)] = cause;
        HasRenewals |= type == (sbyte)Acknowledgement.Renew;
    }

    /// <summary>Adds the acknowledgements of a partition from an earlier request, except for offsets with a newer one.</summary>
    public void Repeat(TopicIdPartition partition, PendingAcknowledgements earlier)
    {
        if (!earlier.byPartition.TryGetValue(partition, out SortedDictionary<long, sbyte>? offsets))
            return;
        SortedDictionary<long, sbyte>? newer = byPartition.GetValueOrDefault(partition);
        foreach ((long offset, sbyte type) in offsets)
        {
            if (newer?.ContainsKey(offset) != true)
                Add(partition, offset, type, earlier.Since, earlier.CauseOf(partition, offset));
        }

        since = since is { } now && now < earlier.Since ? now : earlier.Since;
    }

    /// <summary>Returns whether the caller has acknowledged a record of a partition, and not only released it.</summary>
    public bool Concerns(TopicIdPartition partition) =>
        byPartition.TryGetValue(partition, out SortedDictionary<long, sbyte>? offsets)
        && offsets.Values.Any(static type => type is not (Gap or (sbyte)Acknowledgement.Release));

    /// <summary>Returns the acknowledgements of a partition: each range of offsets has the same one.</summary>
    public IEnumerable<(long First, long Last, sbyte Type, string? Cause)> RangesOf(TopicIdPartition partition)
    {
        (long First, long Last, sbyte Type, string? Cause)? range = null;
        foreach ((long offset, sbyte type) in byPartition[partition])
        {
            string? cause = CauseOf(partition, offset);
            if (range is { } open && open.Last + 1 == offset && open.Type == type && open.Cause == cause)
            {
                range = (open.First, offset, type, cause);
                continue;
            }

            if (range is { } complete)
                yield return complete;
            range = (offset, offset, type, cause);
        }

        if (range is { } last)
            yield return last;
    }

    private string? CauseOf(TopicIdPartition partition, long offset) => causes.GetValueOrDefault((partition, offset));
}
