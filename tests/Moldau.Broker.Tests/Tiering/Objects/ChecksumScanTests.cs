using Moldau.Broker.Tiering.Objects;
using Moldau.Protocol.Batches;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Tiering.Objects;

public sealed class ChecksumScanTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    [InlineData(4096)]
    public void Damage_anywhere_in_a_batch_is_found_whatever_the_pieces(int pieceBytes)
    {
        var sample = SampleSegment.Create(new SeededRandom(1), new SampleShape(3, 10));
        Scan(sample, pieceBytes);
        SampleBatch batch = sample.Batches[1];
        // Nothing protects the leader epoch, nor an offset that still lies within the segment.
        foreach (
            int at in Enumerable
                .Range(0, batch.Size)
                .Where(static at => at is not (7 or (>= RecordBatchLayout.LeaderEpoch and < RecordBatchLayout.Magic)))
        )
        {
            sample.Log[batch.Position + at] ^= 0x40;
            Assert.Throws<InvalidDataException>(() => Scan(sample, pieceBytes));
            sample.Log[batch.Position + at] ^= 0x40;
        }
    }

    private static void Scan(SampleSegment sample, int pieceBytes)
    {
        var scan = new ChecksumScan(sample.Segment);
        foreach (byte[] piece in sample.Log.Chunk(pieceBytes))
            scan.Add(piece);
    }
}
