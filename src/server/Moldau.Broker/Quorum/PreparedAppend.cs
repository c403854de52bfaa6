using Moldau.Metadata;

namespace Moldau.Broker.Quorum;

/// <summary>
/// Represents records of the controller that are encoded and have offsets, but are not yet appended to the metadata log. The controller
/// replays them first, so that a record that cannot be replayed never reaches the log.
/// </summary>
internal sealed record PreparedAppend(int Epoch, IReadOnlyList<MetadataRecord> Records, IReadOnlyList<EncodedBatch> Batches)
{
    /// <summary>Gets the offset of the first record.</summary>
    public long BaseOffset => Batches[0].BaseOffset;

    /// <summary>Gets the offset of the last record.</summary>
    public long LastOffset => BaseOffset + Records.Count - 1;

    /// <summary>Gets the total size of the batches.</summary>
    public long SizeInBytes => Batches.Sum(static batch => (long)batch.Bytes.Length);

    /// <summary>Returns the records of each batch with its base offset.</summary>
    public IEnumerable<(long BaseOffset, IReadOnlyList<MetadataRecord> Records)> ByBatch()
    {
        int start = 0;
        foreach (EncodedBatch batch in Batches)
        {
            yield return (batch.BaseOffset, Batches.Count == 1 ? Records : [.. Records.Skip(start).Take(batch.Count)]);
            start += batch.Count;
        }
    }
}
