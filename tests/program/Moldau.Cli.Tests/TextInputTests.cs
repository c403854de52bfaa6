using System.Text;
using Moldau.Commands.Records;
using Moldau.Operations.Formats;

namespace Moldau.Cli.Tests;

/// <summary>Tests which input is taken for UTF-16, and which values for sizes.</summary>
public sealed class TextInputTests
{
    private static readonly byte[] Mark = [0xFF, 0xFE];

    // An odd number of bytes, a surrogate without its other half in the middle, and one at the end.
    public static TheoryData<byte[]> OtherBytes =>
        new()
        {
            new byte[] { 0xFF, 0xFE, 0x61 },
            new byte[] { 0xFF, 0xFE, 0x00, 0xD8, 0x61, 0x00 },
            new byte[] { 0xFF, 0xFE, 0x61, 0x00, 0x00, 0xD8 },
        };

    [Theory]
    [MemberData(nameof(OtherBytes))]
    public async Task Bytes_that_only_begin_like_UTF_16_stay_as_they_are(byte[] bytes) =>
        Assert.Equal(bytes, await ReadAsync(new MemoryStream(bytes)));

    [Fact]
    public async Task A_pipe_is_checked_as_far_as_it_has_arrived()
    {
        byte[] other = [.. Mark, 0x00, 0xD8, 0x61, 0x00],
            text = [.. Mark, .. Encoding.Unicode.GetBytes("žluť\n")];
        Assert.Equal(other, await ReadAsync(new Pipe(other)));
        Assert.Equal("žluť\n"u8.ToArray(), await ReadAsync(new Pipe(text)));
        // The first bytes arrive alone.
        await Assert.ThrowsAsync<DecoderFallbackException>(() => ReadAsync(new Pipe([.. Mark, 0x61, 0x00], [0x00, 0xD8, 0x61, 0x00])));
    }

    [Theory]
    [InlineData("segment.bytes=20M", "20971520")]
    [InlineData("max.message.bytes=1KiB", "1024")]
    [InlineData("log.cleaner.dedupe.buffer.size=128M", "134217728")]
    [InlineData("leader.replication.throttled.rate=50M", "52428800")]
    [InlineData("retention.bytes=-1", "-1")]
    [InlineData("retention.ms=20M", "20M")]
    [InlineData("cleanup.policy=compact", "compact")]
    public void Sizes_of_configuration_keys_take_units(string given, string expected) =>
        Assert.Equal(expected, Assert.Single(KeyValueParser.ParseConfigs("--config", [given])).Value);

    [Fact]
    public void Sizes_of_start_and_dev_take_units_too() =>
        Assert.Equal(
            ["log.segment.bytes=20971520", "listeners=PLAINTEXT://:1", "log.retention.ms=20M", "nothing"],
            KeyValueParser.ForNode(["log.segment.bytes=20M", "listeners=PLAINTEXT://:1", "log.retention.ms=20M", "nothing"])
        );

    private static async Task<byte[]> ReadAsync(Stream source)
    {
        await using Stream text = await TextInput.OpenAsync(source, TestContext.Current.CancellationToken);
        using var all = new MemoryStream();
        await text.CopyToAsync(all, TestContext.Current.CancellationToken);
        return all.ToArray();
    }

    /// <summary>A stream that cannot be read again, and returns what was written at once in pieces.</summary>
    private sealed class Pipe(params byte[][] writes) : Stream
    {
        private readonly Queue<byte> current = new();
        private int next;

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override int Read(byte[] buffer, int offset, int count)
        {
            if (current.Count == 0 && next < writes.Length)
            {
                foreach (byte one in writes[next++])
                    current.Enqueue(one);
            }

            int read = Math.Min(count, current.Count);
            for (int i = 0; i < read; i++)
                buffer[offset + i] = current.Dequeue();
            return read;
        }

        public override void Flush() { }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
