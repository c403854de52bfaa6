using Moldau.Protocol;
using Moldau.Storage.Extracts;

namespace Moldau.Broker.Tiering.Objects;

/// <summary>Contains what is uploaded for a segment. The indexes have the format of Kafka's files.</summary>
/// <param name="Log">The log file, which the caller holds until the upload has ended.</param>
/// <param name="OffsetIndex">The offset index.</param>
/// <param name="TimeIndex">The time index.</param>
/// <param name="ProducerSnapshot">The producers at the end of the segment; empty if they are not known.</param>
/// <param name="LeaderEpochs">The leader epochs up to the end of the segment.</param>
/// <param name="TransactionIndex">The aborted transactions; null if there are none.</param>
internal sealed record SegmentContent(
    IRegionFile Log,
    byte[] OffsetIndex,
    byte[] TimeIndex,
    byte[] ProducerSnapshot,
    byte[] LeaderEpochs,
    byte[]? TransactionIndex
) : ISegmentContent;
