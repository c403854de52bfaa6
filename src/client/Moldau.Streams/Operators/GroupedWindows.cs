using System.Buffers.Binary;
using Moldau.Protocol.Batches;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Operators;

/// <summary>
/// Removes the closed windows from the store of a regrouping, because they never change again. Their keys begin with the end of the window,
/// so the closed ones come first. If the table is joined with one whose rows do not expire, the entries stay too.
/// </summary>
/// <param name="node">The regrouping.</param>
/// <param name="store">Its store.</param>
/// <param name="roots">The roots of its table.</param>
/// <param name="endOf">Returns the end of a window.</param>
internal sealed class GroupedWindows<TKey>(Node node, LoggedStore store, IReadOnlySet<Step> roots, Func<TKey, long> endOf)
{
    // A change adds one entry at most, so the removal catches up, and no record takes long.
    private const int RemovalsPerChange = 16;

    private readonly Mark[] closeTimes = [.. roots.Where(static root => root.HasClock).Select(root => node.Task.CloseTimes[root])];
    private readonly bool expires = roots.All(static root => root.HasClock);
    private readonly ByteWriter entry = new();

    // No entry is before this key; null if the store is empty.
    private byte[]? first = new byte[sizeof(long)];

    public bool IsClosed(TKey key) => IsClosedAt(endOf(key));

    /// <summary>Returns the key of a window in the store, which is valid until the next call.</summary>
    public ReadOnlyMemory<byte> EntryOf(TKey key, ReadOnlyMemory<byte> serialized)
    {
        if (!expires)
            return serialized;
        entry.Reset().Int64(endOf(key)).Bytes(serialized.Span);
        if (first is null || entry.Span.SequenceCompareTo(first) < 0)
            first = entry.Span.ToArray();
        return entry.Memory;
    }

    public void DropClosed(long nowMs)
    {
        // A window that a fill sends again must still be known, or it would be added twice.
        if (!expires || first is null || !IsClosedEntry(first) || StoreFill.MayRepeat(node.Task))
            return;
        List<StoredEntry> page = KeyValueLayout.ReadPage(store.Reader, [], first, RemovalsPerChange);
        first = page.Count < RemovalsPerChange ? null : KeyValueLayout.After(page[^1].Key.Span);
        foreach (StoredEntry each in page)
        {
            if (!IsClosedEntry(each.Key.Span))
            {
                first = each.Key.ToArray();
                return;
            }

            store.Write(each.Key, NullableBytes.Null, nowMs);
        }
    }

    private bool IsClosedEntry(ReadOnlySpan<byte> key) => IsClosedAt(BinaryPrimitives.ReadInt64BigEndian(key));

    private bool IsClosedAt(long endMs)
    {
        foreach (Mark closed in closeTimes)
        {
            if (endMs >= closed.Value)
                return false;
        }

        return true;
    }
}
