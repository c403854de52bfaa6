using System.Buffers.Binary;

namespace Moldau.Protocol.Batches;

/// <summary>Builds batches with one control record.</summary>
public static class ControlBatch
{
    private const int EndTxnMarkerBytes = 6;

    /// <summary>
    /// Returns the marker that ends a transaction on a partition: a transactional control record with the epoch of the coordinator.
    /// The leader assigns offset and leader epoch.
    /// </summary>
    public static byte[] EndTxnMarker(
        ProducerId producerId,
        short producerEpoch,
        bool committed,
        int coordinatorEpoch,
        long timestampMs,
        Offset offset,
        LeaderEpoch leaderEpoch
    )
    {
        byte[] value = new byte[EndTxnMarkerBytes];
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(2), coordinatorEpoch);
        RecordBatchOptions options = new()
        {
            BaseOffset = offset,
            LeaderEpoch = leaderEpoch,
            ProducerId = producerId,
            ProducerEpoch = producerEpoch,
            IsTransactional = true,
            IsControl = true,
        };
        return Of(options, committed ? ControlRecordType.Commit : ControlRecordType.Abort, value, timestampMs);
    }

    /// <summary>
    /// Returns a control record of the metadata quorum or of a snapshot: leader change, snapshot header and footer, feature level, voters.
    /// </summary>
    /// <param name="type">Type of the record.</param>
    /// <param name="value">The message of that type: int16 version and content.</param>
    /// <param name="timestampMs">Timestamp of the record.</param>
    /// <param name="offset">Offset of the record.</param>
    /// <param name="leaderEpoch">Leader epoch of the batch.</param>
    public static byte[] OfQuorum(
        ControlRecordType type,
        ReadOnlyMemory<byte> value,
        long timestampMs,
        Offset offset,
        LeaderEpoch leaderEpoch
    ) =>
        Of(
            new()
            {
                BaseOffset = offset,
                LeaderEpoch = leaderEpoch,
                IsControl = true,
            },
            type,
            value,
            timestampMs
        );

    /// <summary>Returns the coordinator epoch in the value of an end-of-transaction marker.</summary>
    /// <exception cref="RecordFormatException">The value is too short or has a negative version.</exception>
    public static int CoordinatorEpoch(ReadOnlySpan<byte> markerValue)
    {
        if (markerValue.Length < EndTxnMarkerBytes || BinaryPrimitives.ReadInt16BigEndian(markerValue) < 0)
            throw new RecordFormatException(RecordFormatError.Record, $"invalid end-of-transaction marker of {markerValue.Length} bytes");
        return BinaryPrimitives.ReadInt32BigEndian(markerValue[2..]);
    }

    private static byte[] Of(in RecordBatchOptions options, ControlRecordType type, NullableBytes value, long timestampMs)
    {
        using RecordBatchBuilder builder = new(options);
        builder.AppendControl(timestampMs, type, value);
        return builder.BuildArray();
    }
}
