using System.Collections.Immutable;

namespace Moldau.Tiering;

/// <summary>Represents the offsets that are read from one remote segment.</summary>
/// <param name="Segment">The segment.</param>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last one.</param>
public readonly record struct RemoteSpan(RemoteSegment Segment, long From, long To);

/// <summary>
/// Contains the remote segments of one history of a log, with each offset once. The tier can have more: copies of two leaders that overlap,
/// and records that an unclean election has replaced. Immutable.
/// </summary>
public sealed class RemoteChain
{
    // The offset from which the spans have no gap.
    private readonly long wholeFrom;

    /// <summary>Initializes the chain from the segments whose copy has finished.</summary>
    public RemoteChain(RemoteLog remote, Lineage lineage)
    {
        RemoteSpan[] matching =
        [
            .. remote
                .Segments.Where(static segment => segment.State == RemoteSegmentState.CopyFinished)
                .Select(segment => new RemoteSpan(segment, segment.StartOffset, lineage.MatchingEnd(segment)))
                .Where(static span => span.To > span.From)
                .OrderBy(static span => span.From)
                .ThenByDescending(static span => span.To),
        ];
        ImmutableArray<RemoteSpan>.Builder spans = ImmutableArray.CreateBuilder<RemoteSpan>();
        foreach (RemoteSpan span in matching)
        {
            if (span.To <= End)
                continue;
            wholeFrom = span.From > End ? span.From : wholeFrom;
            spans.Add(span with { From = Math.Max(span.From, End) });
            End = span.To;
        }

        Spans = spans.DrainToImmutable();
    }

    /// <summary>Gets the spans in the order of their offsets. There are gaps only if segments were lost.</summary>
    public ImmutableArray<RemoteSpan> Spans { get; }

    /// <summary>Gets the offset after the last span; 0 if there is none.</summary>
    public long End { get; }

    /// <summary>Returns the index of the first span that ends after an offset; the number of spans if there is none.</summary>
    public int IndexAfter(long offset)
    {
        int low = 0,
            high = Spans.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (Spans[middle].To <= offset)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    /// <summary>Returns whether a span has an offset.</summary>
    public bool Has(long offset) => IndexAfter(offset) is var index && index < Spans.Length && Spans[index].From <= offset;

    /// <summary>Returns the spans that end after an offset.</summary>
    public IEnumerable<RemoteSpan> After(long offset)
    {
        for (int i = IndexAfter(offset); i < Spans.Length; i++)
            yield return Spans[i];
    }

    /// <summary>Returns the first offset from the start of a log on that the tier or the disk has.</summary>
    public long FirstAvailable(long logStart, long localStart) =>
        IndexAfter(logStart) is var first && first < Spans.Length
            ? Math.Min(Math.Max(Spans[first].From, logStart), localStart)
            : localStart;

    /// <summary>Returns an offset at the last gap in the spans, if a log needs them from its start to its local start; otherwise null.</summary>
    public long? LastGap(long logStart, long localStart) =>
        logStart >= localStart ? null
        : End < localStart ? End
        : wholeFrom > logStart ? wholeFrom
        : null;
}
