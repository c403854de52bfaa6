using System.Collections;

namespace Moldau.Client.Producing;

/// <summary>Notes which deliveries of a batch, and of the parts into which it is split, were awaited. Thread-safe.</summary>
internal sealed class ObservedRecords
{
    private const int InlineRecords = 64;

    private readonly Lock gate = new();

    // Most batches whose records are awaited are small, and need no array.
    private ulong first;
    private BitArray? later;
    private List<(int Start, int End, UnobservedFailures.Tally Tally)>? failed;

    /// <summary>Returns whether the delivery of a record was awaited.</summary>
    public bool Contains(int index)
    {
        lock (gate)
            return Has(index);
    }

    /// <summary>Notes that the delivery of a record is awaited.</summary>
    public void Add(int index)
    {
        lock (gate)
        {
            if (Has(index))
                return;
            if (index < InlineRecords)
                first |= 1UL << index;
            else
            {
                later ??= new BitArray(2 * index);
                if (index >= later.Length)
                    later.Length = 2 * index;
                later[index] = true;
            }

            for (int i = 0; i < failed?.Count; i++)
            {
                if (index >= failed[i].Start && index < failed[i].End)
                    Interlocked.Decrement(ref failed[i].Tally.Records);
            }
        }
    }

    /// <summary>Counts the records of a range as unobserved failures, except for those that are awaited.</summary>
    public void Fail(int start, int records, KafkaException reason, UnobservedFailures failures)
    {
        lock (gate)
        {
            // A timeout and a response can fail a batch at the same time.
            if (failed?.Exists(range => range.Start == start) == true)
                return;
            int unobserved = Enumerable.Range(start, records).Count(index => !Has(index));
            if (unobserved > 0)
                (failed ??= []).Add((start, start + records, failures.Add(unobserved, reason)));
        }
    }

    private bool Has(int index) => index < InlineRecords ? (first & (1UL << index)) != 0 : index < later?.Length && later[index];
}
