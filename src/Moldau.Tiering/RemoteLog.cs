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
    public RemoteLog With(RemoteSegment segment)
    {
        ImmutableSortedSet<RemoteSegment> others = Find(segment.Id) is { } known ? Segments.Remove(known) : Segments;
        return segment.State == RemoteSegmentState.DeleteFinished
            ? new RemoteLog(others, byId.Remove(segment.Id))
            : new RemoteLog(others.Add(segment), byId.SetItem(segment.Id, segment));
    }
}
