using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Tests.Batches;

namespace Moldau.Protocol.Tests.Compression;

/// <summary>
/// The decoder depends on the system of a node. Both must have the properties that <see cref="RecordCompressionTests"/> checks for the
/// available one.
/// </summary>
public sealed class ZstdDecoderTests
{
    private const int Bound = 1 << 20;

    private static readonly byte[] Text =
    [
        .. Enumerable
            .Range(0, 3000)
            .SelectMany(static number => System.Text.Encoding.ASCII.GetBytes($"GET /item/{number * 7919 % 1000} 200\n")),
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Frames_are_decompressed_and_corrupt_ones_refused(bool bySystem)
    {
        Assert.SkipWhen(bySystem && !SystemZstdDecoder.IsAvailable, "the system has no libzstd");
        using ZstdDecoder decoder = bySystem ? new SystemZstdDecoder() : new ManagedZstdDecoder();
        byte[] frame = RecordCompressionTests.Compress(CompressionType.Zstd, 3, Text);
        Assert.Equal(Text, Unfold(decoder, frame, Bound));
        Assert.Equal([.. Text, .. Text], Unfold(decoder, [.. frame, .. frame], Bound));
        Refused(RecordFormatError.Compression, []);
        Refused(RecordFormatError.Compression, frame[..^1]);
        Refused(RecordFormatError.Compression, [.. frame, 1]);
        Refused(RecordFormatError.TooLarge, frame, Text.Length - 1);
        foreach (byte[] changed in SampleBatches.OneByteChanged(frame))
        {
            try
            {
                Assert.InRange(Unfold(decoder, changed, Bound).Length, 0, Bound);
            }
            catch (RecordFormatException)
            {
                // Any other exception fails the test.
            }
        }

        Assert.Equal(Text, Unfold(decoder, frame, Bound));

        void Refused(RecordFormatError error, byte[] source, int bytesMax = Bound) =>
            Assert.Equal(error, Assert.Throws<RecordFormatException>(() => Unfold(decoder, source, bytesMax)).Error);
    }

    private static byte[] Unfold(ZstdDecoder decoder, byte[] source, int bytesMax)
    {
        using PooledBuffer target = new();
        ZstdCodec.Decompress(decoder, source, bytesMax, target);
        return target.Span.ToArray();
    }
}
