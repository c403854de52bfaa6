using System.Text;
using Moldau.Protocol.Compression;
using Moldau.Tiering.Objects;

namespace Moldau.Tiering.Tests.Objects;

public sealed class SegmentManifestTests
{
    [Theory]
    [InlineData("\"version\":\"1\"", "\"version\":\"2\"", "version")]
    [InlineData("\"compression\":false", "\"compression\":false,\"encryption\":{}", "encrypted")]
    [InlineData("\"compression\":false", "\"compression\":true", "\"type\"")]
    [InlineData("\"compression\":false,", "", "\"compression\"")]
    [InlineData("\"originalChunkSize\":4096", "\"originalChunkSize\":0", "chunks of 0 bytes")]
    [InlineData("\"originalFileSize\":30385", "\"originalFileSize\":-1", "\"originalFileSize\"")]
    [InlineData("\"transformedChunkSize\":4096", "\"transformedChunkSize\":4124", "other sizes")]
    [InlineData("\"size\":88", "\"size\":4294967296", "\"size\"")]
    [InlineData("\"transaction\":", "\"other\":", "\"transaction\"")]
    [InlineData("}}", "", "not JSON")]
    [InlineData("34}", "34},\"\\ud800 and more\":0", "not JSON")]
    public void A_damaged_manifest_is_refused_with_the_cause(string part, string replacement, string cause) =>
        Assert.Contains(cause, Assert.Throws<InvalidDataException>(() => Parse(GoldenManifests.Plain.Replace(part, replacement))).Message);

    [Theory]
    [InlineData("7FFFFFFF00000001010000000001")] // more sizes than bytes
    [InlineData("00000004000000010000000001")] // a width of 0
    [InlineData("0000000100000010")] // fewer chunks than the log has
    [InlineData("000000047FFFFF000100000000000001")] // larger than any compressed chunk
    [InlineData("00000004FFFFFFFF0100000000000001")] // negative
    [InlineData("00")]
    public void Impossible_sizes_of_chunks_are_refused(string hex) =>
        Assert.Throws<InvalidDataException>(() => Parse(WithSizes(Convert.FromHexString(hex))));

    [Fact]
    public void Sizes_that_decompress_beyond_the_limit_are_refused() =>
        Assert.Contains("exceed", Assert.Throws<InvalidDataException>(() => Parse(WithSizes(new byte[11 << 20]))).Message);

    [Fact]
    public void A_compressed_chunk_that_would_not_fit_into_memory_is_refused() =>
        Assert.Throws<InvalidDataException>(() => ChunkIndex.Compressed(1 << 30, 1 << 30, [100]));

    [Fact]
    public void Any_changed_byte_gives_a_manifest_or_a_clear_error()
    {
        int refused = 0;
        byte[] golden = Encoding.UTF8.GetBytes(GoldenManifests.Compressed);
        for (int i = 0; i < golden.Length; i++)
        {
            foreach (byte other in new byte[] { 0xFF, (byte)'9', (byte)'-' })
            {
                byte[] changed = [.. golden];
                changed[i] = other;
                Exception? failure = Record.Exception(() => SegmentManifest.Parse(changed));
                Assert.True(failure is null or InvalidDataException, $"byte {i}: {failure}");
                refused += failure is null ? 0 : 1;
            }
        }

        Assert.True(refused > golden.Length);
    }

    [Theory]
    [InlineData(GoldenManifests.Plain)]
    [InlineData(GoldenManifests.Compressed)]
    [InlineData(GoldenManifests.OneCompressedChunk)]
    [InlineData(GoldenManifests.OneLargeChunk)]
    public void A_manifest_is_written_as_the_plugin_writes_it(string golden) =>
        Assert.Equal(golden, Encoding.UTF8.GetString(Parse(golden).ToJson()));

    [Fact]
    public void A_manifest_of_the_plugin_tells_chunks_indexes_and_segment()
    {
        SegmentManifest manifest = Parse(GoldenManifests.Compressed);
        Assert.Equal((4, 25746L, 6061), (manifest.Chunks.Count, manifest.Chunks.StoredBytes, manifest.Chunks.SizeOf(3)));
        Assert.Equal(new IndexRange(252, 148), manifest.Find(SegmentIndexKind.ProducerSnapshot));
        Assert.Null(manifest.Find(SegmentIndexKind.Transaction));
        Assert.Equal("events-hpwdWMiYSw-nMRwxEONv8A/0/00000000000000000851-VTYd-j6hQCyewI7vCaeM2g", SegmentKey.Of(manifest.Segment!).Path);
        Assert.Equal(new SegmentEpoch(2, 851), Assert.Single(manifest.Segment!.Epochs));
    }

    [Fact]
    public void The_description_of_the_segment_is_not_needed() =>
        Assert.Null(Parse(GoldenManifests.Plain.Replace("\"startOffset\":21", "\"startOffset\":[]")).Segment);

    [Theory]
    [InlineData(0, 1)]
    [InlineData(255, 1)]
    [InlineData(256, 2)]
    [InlineData(65_536, 3)]
    [InlineData(1 << 24, 4)]
    public void Sizes_of_chunks_take_the_fewest_bytes(int spread, int width)
    {
        int[] sizes = [1000 + spread, 1000, 7];
        byte[] frame = ChunkSizes.Encode(sizes);
        using var plain = new PooledBuffer();
        RecordCompression.Decompress(CompressionType.Zstd, frame, 100, plain);
        Assert.Equal(13 + (2 * width), plain.Length);
        Assert.Equal(sizes, ChunkSizes.Decode(frame));
    }

    private static SegmentManifest Parse(string json) => SegmentManifest.Parse(Encoding.UTF8.GetBytes(json));

    private static string WithSizes(byte[] encoded)
    {
        using var frame = new PooledBuffer();
        RecordCompression.Compress(CompressionType.Zstd, 1, encoded, frame);
        return GoldenManifests.Compressed.Replace("KLUv/SATmQAAAAAABAAAFKECAAAE5wtpAAAWXw==", Convert.ToBase64String(frame.Span));
    }
}
