using Moldau.Protocol;

namespace Moldau.Storage.Extracts;

/// <summary>
/// Provides what is uploaded for a segment. The indexes have the format of Kafka's files, and are asked for after the log has been read
/// from its start to its end.
/// </summary>
public interface ISegmentContent
{
    /// <summary>Gets the batches.</summary>
    IRegionFile Log { get; }

    /// <summary>Gets the offset index.</summary>
    byte[] OffsetIndex { get; }

    /// <summary>Gets the time index.</summary>
    byte[] TimeIndex { get; }

    /// <summary>Gets the producers at the end of the segment; empty if they are not known.</summary>
    byte[] ProducerSnapshot { get; }

    /// <summary>Gets the leader epochs of the whole log up to the end of the segment.</summary>
    byte[] LeaderEpochs { get; }

    /// <summary>Gets the transaction index; null if no transaction is aborted in the segment.</summary>
    byte[]? TransactionIndex { get; }
}
