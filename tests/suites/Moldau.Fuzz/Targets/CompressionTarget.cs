using System.Text;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;

namespace Moldau.Fuzz.Targets;

/// <summary>Compressed data, including decompression bombs. It must be decompressed within the limit or refused.</summary>
internal sealed class CompressionTarget(CompressionType codec) : ByteTarget
{
    private const int DecompressedBytesMax = 64 * 1024;

    /// <summary>Memory of a codec besides the output: windows and tables, most of it at the first use of a context.</summary>
    private const int CodecBytesMax = 12 * 1024 * 1024;

    public override string Name => $"codec-{codec.KafkaName()}";

    public override int ExecutionsInCi => 4_000;

    public override void Run(byte[] input) => Accepts(input);

    public override bool Accepts(byte[] input)
    {
        bool taken = true;
        Bounded(CodecBytesMax, () =>
        {
            foreach (bool legacy in new[] { false, true })
            {
                using var target = new PooledBuffer();
                try
                {
                    RecordCompression.Decompress(codec, input, DecompressedBytesMax, target, legacy);
                }
                catch (RecordFormatException)
                {
                    taken = false;
                }

                if (target.Length > DecompressedBytesMax)
                    throw new FuzzFindingException($"decompressed to {target.Length} bytes");
            }
        });
        return taken;
    }

    protected override IReadOnlyList<byte[]> MakeGood() =>
        [
            Compressed(""u8.ToArray()),
            Compressed(Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, 500).Select(i => $"line {i % 17} of some text\n")))),
            Compressed(new byte[DecompressedBytesMax]),
        ];

    /// <summary>Returns compressed zeros, for which all codecs have a high compression ratio.</summary>
    public byte[] Bomb(int bytes) => Compressed(new byte[bytes]);

    private byte[] Compressed(byte[] plain)
    {
        using var target = new PooledBuffer();
        RecordCompression.Compress(codec, CompressionLevels.Default(codec), plain, target);
        return target.Span.ToArray();
    }
}
