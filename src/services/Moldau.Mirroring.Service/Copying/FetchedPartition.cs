using Moldau.Protocol.Batches;

namespace Moldau.Mirroring.Service.Copying;

/// <summary>Represents the source's answer for a partition.</summary>
/// <param name="SourceEpoch">The epoch of the leader that was asked.</param>
/// <param name="FetchOffset">The offset that was asked for.</param>
/// <param name="Records">The bytes, which are changed in place.</param>
/// <param name="Start">The log start offset of the source.</param>
/// <param name="End">Its high watermark.</param>
/// <param name="SentMs">When the request was sent.</param>
internal readonly record struct FetchedPartition(int SourceEpoch, long FetchOffset, Memory<byte> Records, long Start, long End, long SentMs)
{
    /// <summary>Gets whether the schemas that the records may use could not be copied before them.</summary>
    public bool LacksSchemas { get; init; }

    /// <summary>Returns whether a whole batch reaches an offset.</summary>
    public bool Reaches(long offset)
    {
        for (var walk = new RecordBatchEnumerator(Records.Span); walk.MoveNext(); )
        {
            if (walk.Current.LastOffset >= offset)
                return true;
        }

        return false;
    }
}
