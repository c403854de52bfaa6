namespace Moldau.Coordinators.Sharing.State;

/// <summary>Represents consecutive records of a share partition that have the same state.</summary>
/// <param name="FirstOffset">The offset of the first record.</param>
/// <param name="LastOffset">The offset of the last record.</param>
/// <param name="State">The state.</param>
/// <param name="DeliveryCount">How often the records have been delivered.</param>
public readonly record struct DeliveryBatch(long FirstOffset, long LastOffset, DeliveryState State, short DeliveryCount)
{
    /// <summary>Combines what was known of a share partition with something newer.</summary>
    /// <remarks>
    /// Writes may arrive late or twice. Of two states of a record, the one with more deliveries is therefore the newer one, and then the
    /// one with the higher number, as in Kafka.
    /// </remarks>
    /// <param name="known">The known batches.</param>
    /// <param name="added">The newer ones.</param>
    /// <param name="startOffset">Records below this offset are left out.</param>
    /// <returns>Batches in order that neither overlap nor could be joined.</returns>
    internal static IReadOnlyList<DeliveryBatch> Combine(
        IEnumerable<DeliveryBatch> known,
        IEnumerable<DeliveryBatch> added,
        long startOffset
    )
    {
        DeliveryBatch[] all = [.. known.Concat(added).Select(Bounded).OrderBy(static batch => batch.FirstOffset)];
        var combined = new List<DeliveryBatch>(all.Length);
        // Those that begin at or before the current offset, the newest first.
        var begun = new PriorityQueue<DeliveryBatch, (int, int)>();
        long offset = startOffset;
        for (int next = 0; next < all.Length || begun.Count > 0; )
        {
            if (begun.Count == 0)
                offset = Math.Max(offset, all[next].FirstOffset);
            for (; next < all.Length && all[next].FirstOffset <= offset; next++)
                begun.Enqueue(all[next], (-all[next].DeliveryCount, -(int)all[next].State));
            DeliveryBatch newest = begun.Peek();
            if (newest.LastOffset < offset)
            {
                begun.Dequeue();
                continue;
            }

            long last = next < all.Length ? Math.Min(newest.LastOffset, all[next].FirstOffset - 1) : newest.LastOffset;
            Append(combined, newest with { FirstOffset = offset, LastOffset = last });
            offset = last + 1;
        }

        return combined;
    }

    /// <summary>Joins neighbours that are finished, whatever their states and counts, so that only unfinished records divide a state.</summary>
    /// <remarks>A joined batch has the highest count of its parts, so that no late write is newer than it by <see cref="Combine"/>.</remarks>
    /// <param name="batches">A result of <see cref="Combine"/>.</param>
    internal static IReadOnlyList<DeliveryBatch> JoinFinished(IReadOnlyList<DeliveryBatch> batches)
    {
        var joined = new List<DeliveryBatch>(batches.Count);
        foreach (DeliveryBatch next in batches)
        {
            if (joined is [.., var last] && last.LastOffset + 1 == next.FirstOffset && last.State.IsFinal() && next.State.IsFinal())
                joined[^1] = last with
                {
                    LastOffset = next.LastOffset,
                    State = last.State.JoinedWith(next.State),
                    DeliveryCount = Math.Max(last.DeliveryCount, next.DeliveryCount),
                };
            else
                joined.Add(next);
        }

        return joined;
    }

    // There is an offset after each record. Other nodes may send anything.
    private static DeliveryBatch Bounded(DeliveryBatch batch) =>
        batch.LastOffset == long.MaxValue ? batch with { LastOffset = long.MaxValue - 1 } : batch;

    /// <summary>Appends a batch to others, and joins it with the last one if they have the same state.</summary>
    internal static void Append(List<DeliveryBatch> batches, in DeliveryBatch next)
    {
        if (
            batches is [.., var last]
            && last with { LastOffset = next.LastOffset } == next with { FirstOffset = last.FirstOffset }
            && last.LastOffset + 1 == next.FirstOffset
        )
            batches[^1] = last with { LastOffset = next.LastOffset };
        else
            batches.Add(next);
    }
}
