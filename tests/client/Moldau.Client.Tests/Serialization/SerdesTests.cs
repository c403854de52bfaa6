using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Moldau.Client.Consuming;
using Moldau.Client.Serialization;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Tests.Serialization;

public sealed class SerdesTests
{
    private static readonly SerializationContext Somewhere = new("orders", RecordPart.Value);
    private static readonly SerdeSet Shop = SerdeSet.Default.WithJson(ShopJson.Default);

    [Fact]
    public void A_type_without_serializer_is_refused_with_the_line_to_add()
    {
        InvalidOperationException none = Assert.Throws<InvalidOperationException>(() => SerdeSet.Default.Get<Order>());
        Assert.Contains("SerdeSet.WithJson", none.Message, StringComparison.Ordinal);
        InvalidOperationException unlisted = Assert.Throws<InvalidOperationException>(() => Shop.Get<SerdesTests>());
        Assert.Contains("[JsonSerializable(typeof(SerdesTests))]", unlisted.Message, StringComparison.Ordinal);
        InvalidOperationException generic = Assert.Throws<InvalidOperationException>(() => Shop.Get<Dictionary<string, List<Order>[]>>());
        Assert.Contains("[JsonSerializable(typeof(Dictionary<String, List<Order>[]>))]", generic.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_type_that_JSON_writes_as_an_empty_object_is_refused_unless_fields_are_included()
    {
        var options = new JsonSerializerOptions { TypeInfoResolver = new DefaultJsonTypeInfoResolver() };
        SerdeSet plain = SerdeSet.Default.WithJson(options);
        Assert.Contains(
            "IncludeFields",
            Assert.Throws<InvalidOperationException>(plain.Get<(string, int)>).Message,
            StringComparison.Ordinal
        );
        Assert.Throws<InvalidOperationException>(plain.Get<List<(string, int)?>>);
        ISerde<(string, int)> pairs = SerdeSet
            .Default.WithJson(new JsonSerializerOptions(options) { IncludeFields = true })
            .Get<(string, int)>();
        Assert.Equal(("a", 1), pairs.Deserialize(Write(pairs, ("a", 1)), Somewhere));
    }

    [Fact]
    public void Bytes_of_another_size_are_no_integer() =>
        Assert.Throws<FormatException>(() => Serdes.Int32.Deserialize(new byte[8], Somewhere));

    [Theory, InlineData("no GUID"), InlineData("0f8fad5b-d9cb-469f-a165-70867728950e and more")]
    public void Other_text_is_no_GUID(string text) =>
        Assert.Throws<FormatException>(() => Serdes.Guid.Deserialize(Encoding.UTF8.GetBytes(text), Somewhere));

    [Fact]
    public void Text_that_is_not_Unicode_is_refused_instead_of_changed()
    {
        Assert.ThrowsAny<ArgumentException>(() => Serdes.String.Deserialize(new byte[] { 0xC3 }, Somewhere));
        Assert.ThrowsAny<ArgumentException>(() => Write(Serdes.String, "\uD800"));
    }

    [Fact]
    public void Formats_are_those_of_the_Java_client()
    {
        Assert.Equal([0x01, 0x02], Write(Serdes.Int16, (short)0x0102));
        Assert.Equal([0xFF, 0xFF, 0xFF, 0xFE], Write(Serdes.Int32, -2));
        Assert.Equal([0, 0, 0, 0, 0, 0, 1, 0], Write(Serdes.Int64, 256L));
        Assert.Equal("für"u8, Write(Serdes.String, "für"));
        Assert.Equal("0f8fad5b-d9cb-469f-a165-70867728950e"u8, Write(Serdes.Guid, new Guid("0F8FAD5B-D9CB-469F-A165-70867728950E")));
        Assert.Equal("""{"number":7,"article":"book"}"""u8, Write(Shop.Get<Order>(), new Order(7, "book")));
    }

    [Fact]
    public void Values_of_all_types_are_restored()
    {
        Restore(short.MinValue);
        Restore(int.MinValue);
        Restore(-1L);
        Restore<long?>(-1L);
        Restore("");
        Restore("für 10 €");
        Restore(Guid.Parse("0f8fad5b-d9cb-469f-a165-70867728950e"));
        Restore(new Order(7, "book"));
        Restore(new Price(7));
        Restore<Price?>(new Price(7));
    }

    [Fact]
    public void A_serializer_that_was_added_replaces_the_built_in_one()
    {
        SerdeSet set = SerdeSet.Default.With(Serdes.Json(ShopJson.Default.Order)).With<string>(new Shouting());
        Assert.Equal("HELLO"u8, Write(set.Get<string>(), "hello"));
    }

    [Fact]
    public void JSON_is_written_after_a_value_that_has_failed()
    {
        ISerde<Share> shares = Shop.Get<Share>();
        Assert.Throws<DivideByZeroException>(() => Write(shares, new Share(0)));
        Assert.Equal("""{"parts":2,"percent":50}"""u8, Write(shares, new Share(2)));
    }

    [Fact]
    public void A_record_for_a_test_has_position_value_and_headers()
    {
        var record = new ConsumedRecord<string, Order>(
            new TopicPartition("orders", 2),
            17,
            "42",
            new Order(42),
            new RecordHeader("a", "b"u8.ToArray())
        );
        Assert.Equal((new TopicPartition("orders", 2), 17, "42", 42), (record.Partition, record.Offset, record.Key, record.Value.Number));
        Assert.Equal("a", Assert.Single(record.Headers.ToArray()).KeyText);
        Assert.Null(record.Timestamp);
    }

    [Fact]
    public void The_value_of_a_tombstone_is_refused_and_names_the_record()
    {
        var record = new ConsumedRecord<string, Order>(new TopicPartition("orders", 2), 17, "42", null);
        Assert.False(record.HasValue);
        Assert.Null(record.ValueOrDefault);
        InvalidOperationException refused = Assert.Throws<InvalidOperationException>(() => record.Value);
        Assert.Contains("orders-2, offset 17", refused.Message, StringComparison.Ordinal);
    }

    private static void Restore<T>(T value)
    {
        ISerde<T> serde = Shop.Get<T>();
        Assert.Equal(value, serde.Deserialize(Write(serde, value), Somewhere));
    }

    private static byte[] Write<T>(ISerializer<T> serializer, T value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        serializer.Serialize(value, buffer, Somewhere);
        return buffer.WrittenSpan.ToArray();
    }

    private sealed class Shouting : ISerde<string>
    {
        public void Serialize(string value, IBufferWriter<byte> target, SerializationContext context) =>
            Serdes.String.Serialize(value.ToUpperInvariant(), target, context);

        public string Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => Serdes.String.Deserialize(data, context);
    }
}
