using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Tests.Sequences;

/// <summary>
/// A partition's log that checks sequence numbers as Kafka's ProducerStateManager does: five remembered batches, and any number from a
/// producer it does not know.
/// </summary>
internal sealed class SequencedLog
{
    private const int RememberedBatches = 5;

    private readonly Dictionary<ProducerId, Producer> producers = [];

    /// <summary>Gets the values in the order of their offsets.</summary>
    public List<string> Values { get; } = [];

    /// <summary>Gets the values of the last batch's headers, by their keys.</summary>
    public Dictionary<string, string> LastHeaders { get; } = [];

    /// <summary>Appends a batch, or returns the offset of the one it repeats.</summary>
    public (ErrorCode Error, long BaseOffset) Append(ReadOnlyMemory<byte> bytes)
    {
        var header = new RecordBatchHeader(bytes.Span);
        RecordBatch.EnsureValid(bytes.Span);
        if (!header.HasProducerId)
            return (ErrorCode.None, Write(bytes));
        producers.TryGetValue(header.ProducerId, out Producer? known);
        if (known is not null)
        {
            if (header.ProducerEpoch < known.Epoch)
                return (ErrorCode.InvalidProducerEpoch, -1);
            if (header.ProducerEpoch > known.Epoch)
            {
                if (header.BaseSequence != 0)
                    return (ErrorCode.OutOfOrderSequenceNumber, -1);
                known = null;
            }
        }

        if (known is not null)
        {
            (int first, int last) = (header.BaseSequence, header.LastSequence);
            if (known.Batches.Find(batch => batch.First == first && batch.Last == last) is { } repeated)
                return (ErrorCode.None, repeated.Offset);
            if (first != RecordBatch.Sequence(known.Batches[^1].Last, 1))
                return (ErrorCode.OutOfOrderSequenceNumber, -1);
        }

        known ??= producers[header.ProducerId] = new Producer(header.ProducerEpoch);
        var written = new Batch(header.BaseSequence, header.LastSequence, Write(bytes));
        known.Batches.Add(written);
        if (known.Batches.Count > RememberedBatches)
            known.Batches.RemoveAt(0);
        return (ErrorCode.None, written.Offset);
    }

    public static List<string> Read(ReadOnlyMemory<byte> bytes)
    {
        List<string> values = [];
        using RecordReader reader = RecordReader.Open(bytes);
        while (reader.MoveNext())
            values.Add(Encoding.ASCII.GetString(reader.Current.Value.Span));
        return values;
    }

    private int Write(ReadOnlyMemory<byte> bytes)
    {
        int offset = Values.Count;
        Values.AddRange(Read(bytes));
        LastHeaders.Clear();
        using RecordReader reader = RecordReader.Open(bytes);
        while (reader.MoveNext())
        {
            foreach (RecordHeader header in reader.Current.Headers)
                LastHeaders[header.KeyText] = Encoding.ASCII.GetString(header.Value.Span);
        }

        return offset;
    }

    private sealed record Batch(int First, int Last, int Offset);

    private sealed record Producer(short Epoch)
    {
        public List<Batch> Batches { get; } = [];
    }
}
