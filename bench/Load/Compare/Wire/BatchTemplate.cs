using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;

namespace Moldau.Load.Compare.Wire;

/// <summary>
/// One record batch, encoded once and sent again and again. A small batch of random values has variants with other values, which are sent
/// in turn: the journal would compress the repetitions of one batch to almost nothing.
/// </summary>
internal sealed class BatchTemplate
{
    // LZ4 finds repetitions within this distance.
    private const int WindowBytes = 64 * 1024;

    private readonly Dictionary<long, byte[]> byEnd;

    private BatchTemplate(List<byte[]> variants, int count)
    {
        Variants = variants;
        Count = count;
        byEnd = variants.ToDictionary(static variant => EndOf(variant));
    }

    /// <summary>Gets the first of the <see cref="Variants"/>.</summary>
    public byte[] Bytes => Variants[0];

    /// <summary>Gets the batches, which have the same size.</summary>
    public IReadOnlyList<byte[]> Variants { get; }

    /// <summary>Records in it.</summary>
    public int Count { get; }

    /// <summary>A batch of as many records as fit.</summary>
    /// <param name="batchBytes">Its size, before compression.</param>
    /// <param name="recordBytes">The size of a record's value.</param>
    /// <param name="compression">With compression, values are text that compresses well; without, bytes that do not.</param>
    public static BatchTemplate OfBytes(int batchBytes, int recordBytes, CompressionType compression = CompressionType.None) =>
        Build(recordBytes, compression, UpTo(batchBytes, recordBytes));

    /// <summary>A batch of as many records of JSON as fit, without compression.</summary>
    public static BatchTemplate OfText(int batchBytes, int recordBytes) =>
        Build(recordBytes, CompressionType.None, UpTo(batchBytes, recordBytes), isText: true);

    /// <summary>A batch of so many records.</summary>
    public static BatchTemplate OfCount(int count, int recordBytes) =>
        Build(recordBytes, CompressionType.None, builder => builder.Count < count);

    /// <summary>A batch of so many records with a key each, the same keys in every batch.</summary>
    public static BatchTemplate OfKeys(int count, int recordBytes) =>
        Build(recordBytes, CompressionType.None, builder => builder.Count < count, number => BitConverter.GetBytes(number));

    /// <summary>Returns whether a batch has the records of one of the <see cref="Variants"/>.</summary>
    public bool HasRecordsOf(ReadOnlySpan<byte> batch) =>
        byEnd.TryGetValue(EndOf(batch), out byte[]? sent)
        && batch[RecordBatchLayout.HeaderBytes..].SequenceEqual(sent.AsSpan(RecordBatchLayout.HeaderBytes));

    private static long EndOf(ReadOnlySpan<byte> batch) => BitConverter.ToInt64(batch[^sizeof(long)..]);

    private static Func<RecordBatchBuilder, bool> UpTo(int batchBytes, int recordBytes) =>
        builder => builder.Count == 0 || builder.SizeInBytes + recordBytes + 12 <= batchBytes;

    private static BatchTemplate Build(
        int recordBytes,
        CompressionType compression,
        Func<RecordBatchBuilder, bool> hasRoom,
        Func<int, byte[]>? key = null,
        bool isText = false
    )
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        bool isNoise = compression == CompressionType.None && !isText;
        // The same bytes in every run and for either broker.
        var random = new Random(recordBytes);
        (byte[] first, int count) = BuildOne();
        List<byte[]> variants = [first];
        bool varies = isNoise && recordBytes >= sizeof(long) && first.Length < WindowBytes;
        while (varies && variants.Count * first.Length < 4 * WindowBytes)
            variants.Add(BuildOne().Bytes);
        return new BatchTemplate(variants, count);

        (byte[] Bytes, int Count) BuildOne()
        {
            using var builder = new RecordBatchBuilder(new RecordBatchOptions { Compression = compression });
            while (hasRoom(builder))
            {
                byte[] value = isNoise ? Noise(random, recordBytes) : Text(random, builder.Count, recordBytes);
                builder.Append(now, key?.Invoke(builder.Count), value);
            }

            return (builder.BuildArray(), builder.Count);
        }
    }

    private static byte[] Noise(Random random, int length)
    {
        byte[] value = new byte[length];
        random.NextBytes(value);
        return value;
    }

    /// <summary>Returns a value of JSON that compresses well.</summary>
    public static byte[] Text(Random random, int number, int length)
    {
        var text = new System.Text.StringBuilder();
        while (text.Length < length)
            text.Append(
                $"{{\"id\":{number},\"user\":\"user-{random.Next(10_000)}\",\"amount\":{random.Next(100_000) / 100.0:0.00},\"currency\":\"CZK\",\"state\":\"accepted\"}}"
            );
        return System.Text.Encoding.ASCII.GetBytes(text.ToString(0, length));
    }
}
