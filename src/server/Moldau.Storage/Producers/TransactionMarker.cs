using Moldau.Protocol.Batches;

namespace Moldau.Storage.Producers;

/// <summary>
/// Represents the end of a transaction: the control record that the coordinator writes to each of its partitions (KIP-98).
/// </summary>
/// <param name="Commit">Whether the transaction was committed; otherwise it was aborted.</param>
/// <param name="CoordinatorEpoch">The epoch of the coordinator.</param>
internal readonly record struct TransactionMarker(bool Commit, int CoordinatorEpoch)
{
    /// <summary>Reads the marker of a control batch. Returns null if its first record has another type, or if it has none.</summary>
    /// <exception cref="RecordFormatException">The record is damaged.</exception>
    public static TransactionMarker? Read(ReadOnlyMemory<byte> batch)
    {
        using RecordReader records = RecordReader.Open(batch, buffer: null, Limits.ControlBatchBytesMax);
        if (!records.MoveNext())
            return null;
        Record record = records.Current;
        if (record.ControlType is not (ControlRecordType.Abort or ControlRecordType.Commit))
            return null;
        return new TransactionMarker(record.ControlType == ControlRecordType.Commit, ControlBatch.CoordinatorEpoch(record.Value.Span));
    }
}
