using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Tiers;

/// <summary>Represents a record or the marker of a transaction, with what its batch says about it.</summary>
/// <param name="Offset">The offset.</param>
/// <param name="Epoch">The leader epoch.</param>
/// <param name="TimestampMs">The timestamp.</param>
/// <param name="Producer">The producer id.</param>
/// <param name="Value">The value; null for a marker.</param>
/// <param name="Bytes">The size of the batch for its last record, otherwise 0.</param>
internal readonly record struct FetchedRecord(long Offset, int Epoch, long TimestampMs, long Producer, string? Value, int Bytes)
{
    /// <summary>Gets the key; null for a marker.</summary>
    public string? Key { get; init; }

    /// <summary>Returns the records of an answer from an offset on, and whether the answer lists each as aborted.</summary>
    public static List<(FetchedRecord Record, bool IsAborted)> Of(Partition partition, FetchResponse.PartitionData data, long from)
    {
        try
        {
            return [.. Parse(data).Where(each => each.Record.Offset >= from)];
        }
        catch (RecordFormatException damaged)
        {
            throw new BrokenPromiseException($"{partition} has no whole batches at offset {from}: {damaged.Message}", damaged);
        }
    }

    public override string ToString() => $"{Value ?? "a marker"} of epoch {Epoch} and time {TimestampMs}";

    private static List<(FetchedRecord Record, bool IsAborted)> Parse(FetchResponse.PartitionData data)
    {
        List<(FetchedRecord, bool)> records = [];
        List<FetchResponse.AbortedTransaction> aborted = [.. data.AbortedTransactions ?? []];
        ReadOnlyMemory<byte> bytes = data.Records.ToMemory();
        RecordBatchEnumerator batches = new(bytes.Span);
        // The last batch may be cut off at the limit of the fetch.
        while (batches.MoveNext())
        {
            RecordBatch.EnsureValid(batches.CurrentBytes);
            RecordBatchHeader batch = batches.Current;
            (long producer, long last) = (batch.ProducerId.Value, batch.LastOffset.Value);
            bool HasBegun(FetchResponse.AbortedTransaction each) => each.ProducerId == producer && each.FirstOffset <= last;
            using RecordReader reader = RecordReader.Open(bytes.Slice(batches.Position, batch.SizeInBytes));
            foreach (Moldau.Protocol.Batches.Record record in reader)
            {
                string? value = batch.IsControl ? null : Encoding.UTF8.GetString(record.Value.Span);
                int size = record.Offset.Value == last ? batch.SizeInBytes : 0;
                var fetched = new FetchedRecord(record.Offset.Value, batch.LeaderEpoch.Value, record.TimestampMs, producer, value, size)
                {
                    Key = batch.IsControl ? null : Encoding.UTF8.GetString(record.Key.Span),
                };
                records.Add((fetched, aborted.Exists(HasBegun)));
                if (batch.IsControl && record.ControlType == ControlRecordType.Abort)
                    aborted.RemoveAll(HasBegun);
            }
        }

        return records;
    }
}
