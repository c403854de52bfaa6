using System.Buffers;
using System.Text;
using System.Text.Json;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Protobuf;

namespace Moldau.Schemas.Tests;

public sealed class TextTests
{
    private const string Text = "😀 👩‍👩‍👧 🇨🇿 𠮷 žluť\u00A0\uE000<&>";

    [Theory]
    [InlineData(
        SchemaType.Protobuf,
        "// one\nsyntax = \"proto3\"; // two\nmessage A { /* three\n */\n  string a = 1; // four\n}\nmessage B {}\n"
    )]
    [InlineData(SchemaType.Avro, "// one\n{\"type\":\"fixed\", // two\n\"name\":\"F\",\n\"size\":1}\n")]
    [InlineData(SchemaType.Json, "// one\n{\"type\":\"string\", // two\n\"title\":\"T\"}\n")]
    public void Line_ends_and_a_byte_order_mark_change_neither_a_schema_nor_the_line_of_an_error(SchemaType type, string text)
    {
        string damaged = text.Replace("}", "?}");
        foreach (string end in (string[])["\r", "\r\n", "\n"])
        {
            Assert.Equal(ParsedSchema.Parse(type, text).Text, ParsedSchema.Parse(type, "\uFEFF" + text.Replace("\n", end)).Text);
            Assert.Equal(
                Assert.Throws<SchemaException>(() => ParsedSchema.Parse(type, damaged)).Message,
                Assert.Throws<SchemaException>(() => ParsedSchema.Parse(type, "\uFEFF" + damaged.Replace("\n", end))).Message
            );
        }
    }

    [Fact]
    public void Decoded_Avro_is_not_escaped()
    {
        AvroSchema schema = AvroSchema.Parse("""{"type":"map","values":"string"}""");
        string json = $$"""{"{{Text}}":"\"{{Text}}\n{{Text}}"}""";
        ArrayBufferWriter<byte> data = new();
        AvroEncoder.EncodeJson(schema, json, data);
        Assert.Equal(json, new AvroDecoder(schema).DecodeToJson(data.WrittenSpan));
    }

    [Fact]
    public void Decoded_Protobuf_is_not_escaped()
    {
        var schema = (ParsedProtoSchema)ParsedSchema.Parse(SchemaType.Protobuf, "message M { optional string s = 1; }");
        byte[] text = Encoding.UTF8.GetBytes($"\t{Text}");
        Assert.Equal($$"""{"s":"\t{{Text}}"}""", new ProtoDecoder(schema).DecodeToJson([10, (byte)text.Length, .. text], "M"));
    }

    [Fact]
    public void Copied_JSON_keeps_only_the_escapes_that_it_needs()
    {
        ArrayBufferWriter<byte> target = new();
        using (Utf8JsonWriter writer = new(target, new JsonWriterOptions { Encoder = ReadableJsonEncoder.Instance }))
            JsonElement.Parse("""["\ud83d\ude00","\u00fc😀\"\\\u001b\u009b\u2028😀"]""").WriteTo(writer);
        Assert.Equal("""["😀","ü😀\"\\\u001B\u009B\u2028😀"]""", Encoding.UTF8.GetString(target.WrittenSpan));
    }
}
