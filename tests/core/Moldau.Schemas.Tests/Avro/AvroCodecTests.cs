using System.Buffers;
using Moldau.Schemas.Avro;

namespace Moldau.Schemas.Tests.Avro;

public sealed class AvroCodecTests
{
    [Theory]
    [InlineData("\"long\"", "9007199254740993")]
    [InlineData("\"long\"", "-9223372036854775808")]
    [InlineData("""{"type":"bytes","logicalType":"decimal","precision":30,"scale":3}""", "-12345678901234567890123.450")]
    [InlineData("""{"type":"fixed","name":"F","size":8,"logicalType":"decimal","precision":5,"scale":2}""", "-0.05")]
    [InlineData("""{"type":"bytes","logicalType":"big-decimal"}""", "12.3400")]
    [InlineData("""{"type":"int","logicalType":"date"}""", "\"1969-12-31\"")]
    [InlineData("""{"type":"int","logicalType":"time-millis"}""", "\"23:59:59.999\"")]
    [InlineData("""{"type":"long","logicalType":"time-micros"}""", "\"00:00:00.000001\"")]
    [InlineData("""{"type":"long","logicalType":"timestamp-millis"}""", "\"1969-12-31T23:59:59.999Z\"")]
    [InlineData("""{"type":"long","logicalType":"timestamp-micros"}""", "\"9999-12-31T23:59:59.999999Z\"")]
    [InlineData("""{"type":"long","logicalType":"timestamp-nanos"}""", "\"2026-01-02T03:04:05.123456789Z\"")]
    [InlineData("""{"type":"long","logicalType":"local-timestamp-millis"}""", "\"2026-01-02T03:04:05.000\"")]
    [InlineData("""{"type":"string","logicalType":"uuid"}""", "\"8e5a1f0c-0000-4000-8000-000000000001\"")]
    [InlineData("""{"type":"fixed","name":"F","size":16,"logicalType":"uuid"}""", "\"8e5a1f0c-0000-4000-8000-000000000001\"")]
    [InlineData("""{"type":"fixed","name":"F","size":12,"logicalType":"duration"}""", "\"P1M2DT3.004S\"")]
    [InlineData("""["null","string"]""", "\"x\"")]
    [InlineData("""{"type":"map","values":["null","double"]}""", """{"a":0.1,"b":null}""")]
    [InlineData("\"double\"", "\"NaN\"")]
    public void Values_are_read_and_written_as_people_write_them(string schema, string json)
    {
        AvroSchema parsed = AvroSchema.Parse(schema);
        Assert.Equal(json, new AvroDecoder(parsed).DecodeToJson(Encode(parsed, json)));
    }

    [Fact]
    public void Times_outside_their_range_are_written_as_numbers()
    {
        AvroSchema date = AvroSchema.Parse("""{"type":"long","logicalType":"timestamp-millis"}""");
        Assert.Equal("9223372036854775807", new AvroDecoder(date).DecodeToJson(Encode(date, "9223372036854775807")));
    }

    [Fact]
    public void The_JSON_encoding_of_Avro_names_the_types_of_unions()
    {
        AvroSchema schema = AvroSchema.Parse("""{"type":"map","values":["null","int","long","string"]}""");
        const string Json = """{"a":{"long":1},"b":{"int":1},"c":null,"d":{"string":"ü"}}""";
        Assert.Equal(Json, new AvroDecoder(schema).DecodeToJson(Encode(schema, Json), AvroJsonStyle.Avro));
    }

    [Fact]
    public void Data_of_an_earlier_schema_gets_names_defaults_and_types_of_the_reader()
    {
        AvroSchema writer = AvroSchema.Parse(
            """{"type":"record","name":"R","fields":[{"name":"gone","type":"string"},{"name":"a","type":"int"},{"name":"e","type":{"type":"enum","name":"E","symbols":["NEW"]}}]}"""
        );
        AvroSchema reader = AvroSchema.Parse(
            """{"type":"record","name":"R","fields":[{"name":"list","type":{"type":"array","items":"int"},"default":[1,2]},{"name":"b","aliases":["a"],"type":["null","double"]},{"name":"e","type":{"type":"enum","name":"E","symbols":["OTHER"],"default":"OTHER"}}]}"""
        );
        AvroDecoder decoder = new(writer, reader);
        Assert.Equal("""{"list":[1,2],"b":7,"e":"OTHER"}""", decoder.DecodeToJson(Encode(writer, """{"gone":"x","a":7,"e":"NEW"}""")));
    }

    [Theory]
    [InlineData("\"string\"", "0A", "byte 1: expected 5 bytes, but only 0 are left")]
    [InlineData("\"string\"", "01", "byte 1: expected -1 bytes")]
    [InlineData("\"int\"", "8080808080808080808001", "more than 10 bytes")]
    [InlineData("\"int\"", "FFFFFFFFFFFFFFFFFF01", "no 32-bit integer")]
    [InlineData("\"boolean\"", "02", "expected a boolean")]
    [InlineData("""{"type":"array","items":"null"}""", "FEFFFFFFFFFFFFFFFF01", "far more parts than bytes")]
    [InlineData("""{"type":"array","items":"null"}""", "FFFFFFFFFFFFFFFFFF0100", "far more parts than bytes")]
    [InlineData("""{"type":"fixed","name":"F","size":2147483647}""", "00", "only 1 are left")]
    [InlineData("""["null","int"]""", "04", "no type of the union")]
    [InlineData("""{"type":"enum","name":"E","symbols":["A"]}""", "02", "no symbol of 'E'")]
    [InlineData("""{"type":"record","name":"R","fields":[{"name":"f","type":{"type":"array","items":"int"}}]}""", "0202", "f.[] at byte 2")]
    public void Damaged_data_is_refused_at_its_place(string schema, string hex, string reason)
    {
        AvroDecoder decoder = new(AvroSchema.Parse(schema));
        Assert.Contains(reason, Assert.Throws<SchemaDataException>(() => decoder.Decode(Convert.FromHexString(hex))).Message);
    }

    [Fact]
    public void Data_that_becomes_too_much_text_by_the_names_in_its_schema_is_refused()
    {
        string name = new('n', 1000);
        AvroSchema schema = AvroSchema.Parse(
            $$$"""{"type":"array","items":{"type":"record","name":"R","fields":[{"name":"{{{name}}}","type":"int"}]}}"""
        );
        byte[] data = Encode(schema, $"[{string.Join(',', Enumerable.Repeat($$"""{"{{name}}":1}""", 2000))}]");
        Assert.True(new AvroDecoder(schema).DecodeToJson(data).Length > 2_000_000);
        AvroDecoder decoder = new(schema) { JsonBytesMax = 1_000_000 };
        Assert.Contains("more than 1000000 bytes", Assert.Throws<SchemaDataException>(() => decoder.DecodeToJson(data)).Message);
    }

    [Fact]
    public void A_list_in_itself_of_any_length_is_refused()
    {
        AvroDecoder decoder = new(AvroSchema.Parse("""{"type":"record","name":"R","fields":[{"name":"next","type":["null","R"]}]}"""));
        Assert.Contains(
            "nested more than",
            Assert.Throws<SchemaDataException>(() => decoder.Decode(Enumerable.Repeat((byte)2, 100_000).ToArray())).Message
        );
    }

    [Theory]
    [InlineData("\"int\"", "2147483648", "expected int instead of 2147483648")]
    [InlineData(
        """{"type":"record","name":"R","fields":[{"name":"f","type":"int"}]}""",
        "{}",
        "R.f: the field is missing and has no default"
    )]
    [InlineData("""{"type":"record","name":"R","fields":[]}""", """{"x":1}""", "'R' has no field 'x'")]
    [InlineData("""["null","int"]""", "\"x\"", "none of the types of the union: null, int")]
    [InlineData("\"bytes\"", "\"€\"", "U+0000 to U+00FF")]
    [InlineData("\"int\"", "{", "no valid JSON")]
    public void JSON_that_is_no_value_of_the_schema_is_refused(string schema, string json, string reason) =>
        Assert.Contains(reason, Assert.Throws<SchemaDataException>(() => Encode(AvroSchema.Parse(schema), json)).Message);

    private static byte[] Encode(AvroSchema schema, string json)
    {
        ArrayBufferWriter<byte> buffer = new();
        AvroEncoder.EncodeJson(schema, json, buffer);
        return buffer.WrittenSpan.ToArray();
    }
}
