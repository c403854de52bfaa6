using System.Buffers;
using System.Text.Json;
using CsCheck;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Moldau.Schemas.Protobuf;
using Moldau.Schemas.Tests.Protobuf.Protos;

namespace Moldau.Schemas.Tests.Protobuf;

/// <summary>Google's library for .NET writes the same messages as the same JSON.</summary>
public sealed class ProtoDecoderTests
{
    private static readonly JsonFormatter Google = new(JsonFormatter.Settings.Default.WithFormatDefaultValues(true));

    internal static readonly ParsedProtoSchema Schema = (ParsedProtoSchema)
        ParsedSchema.Parse(
            SchemaType.Protobuf,
            OrderReflection.Descriptor.SerializedData.ToBase64(),
            [new ReferencedSchema("address.proto", AddressReflection.Descriptor.SerializedData.ToBase64())]
        );

    private static readonly ProtoDecoder Decoder = new(Schema);

    [Fact]
    public void Messages_are_read_as_Google_writes_them() =>
        Gen.Int[0, int.MaxValue]
            .Sample(
                static seed =>
                {
                    Order order = Order(new Random(seed));
                    string json = Decoder.DecodeToJson(order.ToByteArray(), "shop.Order");
                    Assert.True(
                        JsonElement.DeepEquals(JsonElement.Parse(Google.Format(order)), JsonElement.Parse(json)),
                        $"{Google.Format(order)}\n{json}"
                    );
                },
                iter: 300
            );

    [Theory]
    [InlineData("00", "shop.Order")]
    [InlineData("0200", "shop.Order")]
    [InlineData("040000", "shop.Order.Line")]
    public void The_place_before_the_message_tells_its_type(string place, string type)
    {
        ReadOnlySpan<byte> data = Convert.FromHexString(place + "1205");
        IReadOnlyList<int> indexes = ProtoDecoder.ReadIndexes(ref data);
        Assert.Equal(type, Schema.FindMessage(indexes));
        Assert.Equal(indexes, Schema.FindIndexes(type));
        Assert.Equal(2, data.Length);
        ArrayBufferWriter<byte> written = new();
        ProtoDecoder.WriteIndexes(indexes, written);
        Assert.Equal(place == "0200" ? "00" : place, Convert.ToHexString(written.WrittenSpan));
    }

    [Theory]
    [InlineData("00120A01", "expected 10 bytes, but only 1 are left")]
    [InlineData("0007", "7 is no tag")]
    [InlineData("000B", "expected 1 more bytes")]
    [InlineData("00FFFFFFFFFFFFFFFFFFFF01", "more than 10 bytes")]
    [InlineData("0214", "no message at the position 10")]
    [InlineData("01", "position of the message type")]
    public void Damaged_data_is_refused(string hex, string reason) =>
        Assert.Contains(reason, Assert.Throws<SchemaDataException>(() => Decoder.DecodeToJson(Convert.FromHexString(hex))).Message);

    [Fact]
    public void Messages_inside_each_other_without_end_are_refused()
    {
        ProtoDecoder decoder = new((ParsedProtoSchema)ParsedSchema.Parse(SchemaType.Protobuf, "message M { optional M m = 1; }"));
        byte[] data = [];
        for (int i = 0; i < 200; i++)
            data = [0x0a, .. Varint(data.Length), .. data];
        Assert.Contains("nested more than", Assert.Throws<SchemaDataException>(() => decoder.DecodeToJson(data, "M")).Message);
    }

    private static byte[] Varint(int value) => value < 128 ? [(byte)value] : [(byte)(value | 128), (byte)(value >> 7)];

    internal static Order Order(Random random)
    {
        Order order = new()
        {
            Number = random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(64),
            State = (Order.Types.State)random.Next(4),
            Price = random.Next(3) == 0 ? double.NaN : random.NextDouble(),
            Code = (uint)random.Next(),
            Stamp = ByteString.CopyFromUtf8("ä"),
        };
        for (int i = random.Next(3); i > 0; i--)
        {
            order.Lines.Add(new Order.Types.Line { Article = "Käse", Count = random.Next(-2, 2) });
            order.Points[$"p{i}"] = random.Next(2);
            order.Deltas.Add(random.NextInt64(long.MinValue, long.MaxValue));
        }

        if (random.Next(2) == 0)
            order.Card = "";
        else if (random.Next(2) == 0)
            order.Cash = true;
        if (random.Next(2) == 0)
            order.Address = new Address { City = random.Next(2) == 0 ? "" : "Iași" };
        if (random.Next(2) == 0)
            order.PlacedAt = new Timestamp
            {
                Seconds = random.NextInt64(-62135596800, 253402300799),
                Nanos = random.Next(3) * 1000 * random.Next(2),
            };
        if (random.Next(2) == 0)
            order.Note = "";
        return order;
    }
}
