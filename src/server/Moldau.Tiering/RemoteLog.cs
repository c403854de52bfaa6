using System.Collections.Immutable;
using Moldau.Protocol;

namespace Moldau.Tiering;

/// <summary>
/// Contains the segments of one partition in the tier, as <c>__remote_log_metadata</c> tells them: all whose deletion has not finished,
/// of all leaders. They may overlap, and some may belong to a history that an unclean election has ended. Immutable.
/// </summary>
public sealed class RemoteLog
{
    private static readonly Comparer<RemoteSegment> ByEnd = Comparer<RemoteSegment>.Create(
        static (left, right) => left.EndOffset != right.EndOffset ? left.EndOffset.CompareTo(right.EndOffset) : left.Id.CompareTo(right.Id)
    );

    private readonly ImmutableDictionary<Uuid, RemoteSegment> byId;

    private RemoteLog(ImmutableSortedSet<RemoteSegment> segments, ImmutableDictionary<Uuid, RemoteSegment> byId)
    {
        Segments = segments;
        this.byId = byId;
    }

    /// <summary>Gets the log without segments.</summary>
    public static RemoteLog Empty { get; } = new(ImmutableSortedSet.Create<RemoteSegment>(ByEnd), []);

    /// <summary>Gets the segments, ordered by their last offset.</summary>
    public ImmutableSortedSet<RemoteSegment> Segments { get; }

    /// <summary>Returns the segment with an id; null if there is none.</summary>
    public RemoteSegment? Find(Uuid id) => byId.GetValueOrDefault(id);

    /// <summary>Returns the segments whose last offset is at or after an offset, in their order.</summary>
    public IEnumerable<RemoteSegment> EndingAtOrAfter(long offset)
    {
        int low = 0,
            high = Segments.Count;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (Segments[middle].EndOffset < offset)
                low = middle + 1;
            else
                high = middle;
        }

        for (; low < Segments.Count; low++)
            yield return Segments[low];
    }

    /// <summary>Returns the log with a segment added, replaced, or removed if its deletion has finished.</summary>
    public RemoteLog With(RemoteSegment segment) => With([segment]);

    /// <summary>Returns the log with several segments added, replaced or removed, in their order.</summary>
    public RemoteLog With(IEnumerable<RemoteSegment> segments)
    {
        ImmutableSortedSet<RemoteSegment>.Builder ordered = Segments.ToBuilder();
        ImmutableDictionary<Uuid, RemoteSegment>.Builder ids = byId.ToBuilder();
        foreach (RemoteSegment segment in segments)
        {
            if (ids.TryGetValue(segment.Id, out RemoteSegment? known))
                ordered.Remove(known);
            if (segment.State == RemoteSegmentState.DeleteFinished)
            {
                ids.Remove(segment.Id);
                continue;
            }

            ordered.Add(segment);
            ids[segment.Id] = segment;
        }

        return new RemoteLog(ordered.ToImmutable(), ids.ToImmutable());
    }
}
