using Moldau.Streams.Contract;

namespace Moldau.Streams.Disk;

/// <summary>Enumerates the newest entry of each key in layers, the newest of which comes first. Jumps over deleted ranges.</summary>
internal sealed class MergingCursor : IStoreCursor
{
    private readonly ILayer[] layers;
    private readonly LayerCursor?[] cursors;
    private readonly bool isBackward;
    private readonly bool keepsTombstones;

    // Null for all keys.
    private readonly byte[]? bound;
    private int current = -1;

    /// <summary>Initializes a cursor over the values in a range.</summary>
    public MergingCursor(ILayer[] layers, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool backward)
    {
        (this.layers, isBackward) = (layers, backward);
        bound = (backward ? from : to).ToArray();
        cursors = new LayerCursor?[layers.Length];
        for (int i = 0; i < layers.Length; i++)
        {
            if (layers[i].Overlaps(from, to))
                (cursors[i] = layers[i].OpenCursor(caches: true)).Seek(backward ? to : from, backward);
        }
    }

    /// <summary>Initializes a cursor over all keys, which leaves the cache as it is.</summary>
    public MergingCursor(ILayer[] layers, bool keepsTombstones)
    {
        (this.layers, this.keepsTombstones) = (layers, keepsTombstones);
        cursors = new LayerCursor?[layers.Length];
        for (int i = 0; i < layers.Length; i++)
            (cursors[i] = layers[i].OpenCursor(caches: false)).Seek([], backward: false);
    }

    public ReadOnlyMemory<byte> Key => cursors[current]!.Key;

    public ReadOnlyMemory<byte> Value => cursors[current]!.Value;

    public bool IsTombstone => cursors[current]!.IsTombstone;

    public bool MoveNext()
    {
        while (true)
        {
            if (current >= 0)
                MovePast(Key.Span);
            current = FindNext();
            if (current < 0 || (bound is not null && Key.Span.SequenceCompareTo(bound) < 0 == isBackward))
            {
                current = -1;
                return false;
            }

            if (JumpsOverDeleted())
                current = -1;
            else if (keepsTombstones || !IsTombstone)
                return true;
        }
    }

    public void Dispose() { }

    private void MovePast(ReadOnlySpan<byte> key)
    {
        for (int i = current; i < cursors.Length; i++)
        {
            if (cursors[i] is { IsValid: true } cursor && (i == current || cursor.Key.Span.SequenceEqual(key)))
                cursor.Move(isBackward);
        }
    }

    private int FindNext()
    {
        int best = -1;
        ReadOnlySpan<byte> bestKey = default;
        for (int i = 0; i < cursors.Length; i++)
        {
            if (cursors[i] is not { IsValid: true } cursor)
                continue;
            ReadOnlySpan<byte> key = cursor.Key.Span;
            if (best >= 0 && (isBackward ? bestKey.SequenceCompareTo(key) : key.SequenceCompareTo(bestKey)) >= 0)
                continue;
            best = i;
            bestKey = key;
        }

        return best;
    }

    private bool JumpsOverDeleted()
    {
        for (int newer = 0; newer < current; newer++)
        {
            if (layers[newer].Deleted is not { IsEmpty: false } deleted || deleted.Find(Key.Span) is not { } range)
                continue;
            for (int i = current; i < cursors.Length; i++)
            {
                if (cursors[i] is { IsValid: true } cursor && range.Contains(cursor.Key.Span))
                    cursor.Seek(isBackward ? range.From : range.To, isBackward);
            }

            return true;
        }

        return false;
    }
}
