using System.Buffers;
using Moldau.Encodings;

namespace Moldau.Protocol.Tests.Encodings;

public sealed class EncodingTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("QUJD", "414243")]
    [InlineData("QQ==", "41")]
    [InlineData("QR==", "41")]
    [InlineData(" QUJ= ", "4142")]
    [InlineData("QQ", null)]
    [InlineData("Q===", null)]
    [InlineData("QUJD=", null)]
    [InlineData("QQ==QQ==", null)]
    public void Base64_may_have_unused_bits_that_are_not_zero(string text, string? hex) =>
        Assert.Equal(hex is null ? null : Convert.FromHexString(hex), JavaBase64.Decode(text));

    [Theory]
    [InlineData("", 0, "expected 1 more bytes, but only 0 are left")]
    [InlineData("8080", 2, "expected 1 more bytes, but only 0 are left")]
    [InlineData("8080808080808080808001", 10, "an integer has more than 10 bytes")]
    public void The_lenient_reader_refuses_truncated_and_long_varints(string hex, int bytesRead, string reason)
    {
        int position = 0;
        Assert.False(Varint.TryReadLenient(Convert.FromHexString(hex), ref position, Varint.BytesMax64, out _));
        Assert.Equal((bytesRead, reason), (position, Varint.LenientReason(position)));
    }

    [Fact]
    public void Only_the_lenient_reader_drops_excess_bits()
    {
        byte[] bytes = Convert.FromHexString("FFFFFFFFFFFFFFFFFF7F");
        int position = 0;
        Assert.Equal(-1, Varint.TryRead(bytes, out ulong _));
        Assert.True(Varint.TryReadLenient(bytes, ref position, Varint.BytesMax64, out ulong value));
        Assert.Equal(ulong.MaxValue, value);
    }

    [Fact]
    public void Varints_of_every_length_equal_those_of_BinaryWriter()
    {
        foreach (ulong value in Enumerable.Range(0, 64).SelectMany(static bit => new[] { (1UL << bit) - 1, 1UL << bit }))
        {
            using var expected = new MemoryStream();
            using var writer = new BinaryWriter(expected);
            writer.Write7BitEncodedInt64((long)value);
            var written = new ArrayBufferWriter<byte>();
            Varint.Append(written, value);

            Assert.Equal(expected.ToArray(), written.WrittenSpan.ToArray());
            Assert.Equal(written.WrittenCount, Varint.Size(value));
            Assert.Equal(written.WrittenCount, Varint.TryRead(written.WrittenSpan, out ulong read));
            Assert.Equal(value, read);
        }
    }

    [Theory]
    [InlineData(0, 0u)]
    [InlineData(-1, 1u)]
    [InlineData(1, 2u)]
    [InlineData(int.MaxValue, uint.MaxValue - 1)]
    [InlineData(int.MinValue, uint.MaxValue)]
    public void Zigzag_is_the_same_for_32_and_64_bits(int value, uint encoded)
    {
        Assert.Equal(encoded, ZigZag.Encode(value));
        Assert.Equal(value, ZigZag.Decode32(encoded));
        Assert.Equal(value, ZigZag.Decode64(encoded));
    }

    [Fact]
    public void Protobuf_fields_have_the_bytes_of_their_wire_types()
    {
        ProtoOutput inner = new ProtoOutput().AddNumber(1, 150);
        ProtoOutput message = new ProtoOutput()
            .AddNumber(1, null)
            .AddBytes(2, "hi"u8)
            .AddPart(3, inner)
            .AddFixed(4, 1, 4)
            .AddGroup(5, inner)
            .AddNumber(16, -1);
        Assert.Equal(
            "12026869" + "1A03089601" + "2501000000" + "2B0896012C" + "8001FFFFFFFFFFFFFFFFFF01",
            Convert.ToHexString(message.Written)
        );
    }
}
