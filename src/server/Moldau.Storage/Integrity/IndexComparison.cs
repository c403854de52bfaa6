using Moldau.Protocol.Batches;
using Moldau.Storage.Indexes;
using Moldau.Storage.Inspection;

namespace Moldau.Storage.Integrity;

/// <summary>
/// Compares the entries of a segment's offset and time index with its batches, which are passed in order. Used by the scrubber and by the
/// verification of a directory.
/// </summary>
/// <param name="baseOffset">The base offset of the segment.</param>
/// <param name="offsets">The path and the entries of the offset index.</param>
/// <param name="times">The path and the entries of the time index.</param>
internal sealed class IndexComparison(
    long baseOffset,
    (string Path, IReadOnlyList<OffsetIndexEntry> Entries) offsets,
    (string Path, IReadOnlyList<TimeIndexEntry> Entries) times
)
{
    private int nextOffset,
        nextTime;
    private long largestMs = -1;

    // Whether a batch has started at the position of the next offset entry.
    private bool isPlaced;

    /// <summary>Gets the first wrong entry of the offset index, or null.</summary>
    public FileDamage? OffsetDamage { get; private set; }

    /// <summary>Gets the first wrong entry of the time index, or null.</summary>
    public FileDamage? TimeDamage { get; private set; }

    /// <summary>Compares the entries up to an intact batch.</summary>
    public void Add(in RecordBatchHeader batch, int position)
    {
        long last = batch.LastOffset;
        CompareOffsets(last, position);
        for (; nextTime < times.Entries.Count && baseOffset + times.Entries[nextTime].RelativeOffset <= last; nextTime++)
        {
            (long timestampMs, int relative) = times.Entries[nextTime];
            if (timestampMs != batch.MaxTimestamp || timestampMs < largestMs || baseOffset + relative < batch.BaseOffset)
                WrongTime(
                    $"says {timestampMs} up to offset {baseOffset + relative}, the batch there says {batch.MaxTimestamp}, those before it {largestMs}"
                );
        }

        largestMs = Math.Max(largestMs, batch.MaxTimestamp);
    }

    /// <summary>Passes over the entries of damaged batches.</summary>
    public void Skip(DamagedRange damage)
    {
        isPlaced = false;
        while (nextOffset < offsets.Entries.Count && offsets.Entries[nextOffset].Position < damage.EndPosition)
            nextOffset++;
        while (nextTime < times.Entries.Count && baseOffset + times.Entries[nextTime].RelativeOffset < damage.To)
            nextTime++;
    }

    /// <summary>Checks the entries after the last batch. A closed segment also has one for its largest timestamp.</summary>
    public void Finish(bool isClosed)
    {
        if (isPlaced)
            WrongOffset($"says offset {baseOffset + offsets.Entries[nextOffset].RelativeOffset}, after the last batch");
        else if (nextOffset < offsets.Entries.Count)
            WrongOffset($"points to byte {offsets.Entries[nextOffset].Position}, after the last batch");
        if (nextTime < times.Entries.Count)
            WrongTime($"is of offset {baseOffset + times.Entries[nextTime].RelativeOffset}, after the last batch");
        else if (isClosed && largestMs > 0 && (times.Entries is not [.., var last] || last.TimestampMs < largestMs))
            WrongTime($"for the largest timestamp {largestMs} is missing");
    }

    // Before KAFKA-806, followers and the cleaner of Apache Kafka wrote one entry for several batches: the position of the first one, and the
    // offset of the last one.
    private void CompareOffsets(long last, int position)
    {
        for (; nextOffset < offsets.Entries.Count && offsets.Entries[nextOffset].Position <= position; nextOffset++, isPlaced = false)
        {
            OffsetIndexEntry entry = offsets.Entries[nextOffset];
            long offset = baseOffset + entry.RelativeOffset;
            bool isSuperseded = nextOffset + 1 < offsets.Entries.Count && offsets.Entries[nextOffset + 1].Position <= position;
            isPlaced |= entry.Position == position;
            if (!isPlaced)
                WrongOffset($"points to byte {entry.Position}, where no batch starts");
            else if (isSuperseded && entry.Position < position)
                WrongOffset($"says offset {offset}, which is not before the next entry");
            else if (offset > last)
                return;
            else if (offset < last)
                WrongOffset($"says offset {offset}, the batch at byte {position} ends at {last}");
        }
    }

    private void WrongOffset(string problem) =>
        OffsetDamage ??= new FileDamage(offsets.Path, (long)nextOffset * OffsetIndex.EntryBytes, $"entry {nextOffset} {problem}");

    private void WrongTime(string problem) =>
        TimeDamage ??= new FileDamage(times.Path, (long)nextTime * TimeIndex.EntryBytes, $"entry {nextTime} {problem}");
}
