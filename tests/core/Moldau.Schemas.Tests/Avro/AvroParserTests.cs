using Moldau.Schemas.Avro;

namespace Moldau.Schemas.Tests.Avro;

public sealed class AvroParserTests
{
    [Theory]
    [InlineData("""{"type":"org.shop.Address"}""", "\"Address\"")]
    [InlineData("""{"type":"Address","doc":"ignored","logicalType":"x"}""", "\"Address\"")]
    [InlineData("""["null",{"type":"Order"}]""", """["null","Order"]""")]
    [InlineData("""{"type":"array","items":{"type":"Address"}}""", """{"type":"array","items":"Address"}""")]
    [InlineData("""{"type":"Later"}""", "\"Later\"")]
    public void A_reference_to_a_named_type_can_be_an_object(string reference, string usual)
    {
        static string Parse(string type) =>
            ParsedSchema
                .Parse(
                    SchemaType.Avro,
                    $$$"""{"type":"record","name":"org.shop.Order","fields":[{"name":"a","type":{{{type}}}},{"name":"b","type":{"type":"fixed","name":"Later","size":1}}]}""",
                    [new ReferencedSchema("org.shop.Address", """{"type":"record","name":"org.shop.Address","fields":[]}""")]
                )
                .Text;
        Assert.Equal(Parse(usual), Parse(reference));
    }

    [Theory]
    [InlineData("", "/: ", "no valid JSON at line 1, column 1")]
    [InlineData("{\n  \"type\": }", "", "no valid JSON at line 2, column 11")]
    [InlineData("5", "/: ", "expected a schema")]
    [InlineData("""{"type":"record","fields":[]}""", "/: ", "'name' is missing")]
    [InlineData("""{"type":"record","name":"R"}""", "/: ", "the record 'R' needs 'fields'")]
    [InlineData(
        """{"type":"record","name":"R","fields":[{"name":"f","type":"Order"}]}""",
        "/fields/0/type: ",
        "the type 'Order' is not defined"
    )]
    [InlineData("""{"type":"record","name":"R","fields":[{"name":"1f","type":"int"}]}""", "/fields/0: ", "illegal character at position 1")]
    [InlineData(
        """{"type":"record","name":"R","fields":[{"name":"f","type":"int"},{"name":"f","type":"int"}]}""",
        "/fields/1: ",
        "the field 'f' twice"
    )]
    [InlineData(
        """{"type":"record","name":"R","fields":[{"name":"f","type":"int","default":"x"}]}""",
        "/: ",
        "the default \"x\" of the field 'f'"
    )]
    [InlineData("""["int",["null"]]""", "/: ", "another union")]
    [InlineData("""["int","int"]""", "/: ", "'int' twice")]
    [InlineData("""{"type":"enum","name":"E","symbols":["A","A"]}""", "/: ", "the symbol 'A' twice")]
    [InlineData("""{"type":"enum","name":"E","symbols":["A"],"default":"B"}""", "/: ", "none of its symbols")]
    [InlineData("""{"type":"fixed","name":"F","size":-1}""", "/: ", "needs 'size'")]
    [InlineData("""{"type":"list","items":"int"}""", "/: ", "the type 'list' is none of Avro's")]
    [InlineData("\"\\ud800\"", "", "no valid Unicode")]
    public void A_message_says_what_is_wrong_and_where(string text, string place, string reason)
    {
        SchemaException error = Assert.Throws<SchemaException>(() => AvroSchema.Parse(text));
        Assert.StartsWith(place.Length > 3 || text.Length > 0 ? place : "", error.Message);
        Assert.Contains(reason, error.Message);
    }

    [Fact]
    public void Byte_order_marks_comments_and_blanks_are_allowed() =>
        Assert.Equal("\"int\"", AvroSchema.Parse("\uFEFF  /* a number */ \r\n { \"type\" : \"int\" } ").ToString());

    [Fact]
    public void A_type_can_be_used_before_its_definition() =>
        Assert.Equal(
            """{"type":"record","name":"A","fields":[{"name":"b","type":{"type":"fixed","name":"B","size":1}},{"name":"c","type":"B"}]}""",
            AvroSchema
                .Parse(
                    """{"type":"record","name":"A","fields":[{"name":"b","type":"B"},{"name":"c","type":{"type":"fixed","name":"B","size":1}}]}"""
                )
                .ToString()
        );

    [Fact]
    public void A_reference_stays_a_reference()
    {
        ReferencedSchema address = new("shop.Address", """{"type":"record","name":"Address","namespace":"shop","fields":[]}""");
        const string Text =
            """{"type":"record","name":"Order","namespace":"shop","fields":[{"name":"to","type":"Address"},{"name":"from","type":"shop.Address"}]}""";
        var order = (ParsedAvroSchema)ParsedSchema.Parse(SchemaType.Avro, Text, [address]);
        Assert.Equal(Text.Replace("shop.Address", "Address"), order.Text);
        Assert.Contains("""{"type":"record","name":"Address","fields":[]}""", order.ResolvedText);
        Assert.Equal("shop.Order", order.Name);
        Assert.Throws<SchemaException>(() => ParsedSchema.Parse(SchemaType.Avro, Text));
    }

    [Fact]
    public void The_text_has_the_attributes_in_the_order_of_Java()
    {
        const string Text = """
            {"z": 1e2, "aliases":["Old","other.X"], "fields":[
              {"order":"descending","default":1,"aliases":["q"],"doc":"Größe\n","type":{"logicalType":"decimal","scale":2,"type":"bytes","precision":4},"name":"f","x":{"b":1,"a":[true,null]}},
              {"name":"g","type":["null",{"type":"enum","name":"E","namespace":"","symbols":["A"],"default":"A","doc":""}],"default":null}
            ], "doc":"", "name":"shop.R", "type":"record"}
            """;
        ParsedSchema schema = ParsedSchema.Parse(SchemaType.Avro, Text, isNew: false);
        Assert.Equal(
            """{"type":"record","name":"R","namespace":"shop","doc":"","fields":[{"name":"f","type":{"type":"bytes","logicalType":"decimal","scale":2,"precision":4},"doc":"Größe\n","default":1,"order":"descending","aliases":["q"],"x":{"b":1,"a":[true,null]}},{"name":"g","type":["null",{"type":"enum","name":"E","namespace":"","doc":"","symbols":["A"],"default":"A"}],"default":null}],"z":100.0,"aliases":["Old","other.X"]}""",
            schema.Text
        );
        Assert.Equal(
            """{"type":"record","name":"R","namespace":"shop","fields":[{"name":"f","type":{"type":"bytes","logicalType":"decimal","precision":4,"scale":2},"doc":"Größe\n","default":1,"order":"descending","aliases":["q"],"x":{"a":[true,null],"b":1}},{"name":"g","type":["null",{"type":"enum","name":"E","namespace":"","symbols":["A"],"default":"A"}],"default":null}],"z":100.0,"aliases":["other.X","Old"]}""",
            schema.Normalize().Text
        );
    }

    [Theory]
    [InlineData(1e7, "1.0E7")]
    [InlineData(123456.5, "123456.5")]
    [InlineData(-0.0001, "-1.0E-4")]
    [InlineData(1.7976931348623157e308, "1.7976931348623157E308")]
    [InlineData(100, "100.0")]
    public void Numbers_are_written_as_in_Java(double value, string text) =>
        Assert.Equal(text, Moldau.Schemas.Text.JsonText.NumberOf(value));

    [Fact]
    public void Deep_nesting_is_refused()
    {
        string deep = string.Concat(Enumerable.Repeat("""{"type":"array","items":""", 100_000));
        Assert.Throws<SchemaException>(() => AvroSchema.Parse(deep + "\"int\"" + new string('}', 100_000)));
        // Each type is defined after the one that uses it, at no depth in the text.
        IEnumerable<string> chain = Enumerable
            .Range(0, 50_000)
            .Select(static i => $$"""{"type":"record","name":"R{{i}}","fields":[{"name":"f","type":"R{{i + 1}}"}]}""");
        Assert.Throws<SchemaException>(() => AvroSchema.Parse($"[{string.Join(',', chain)}]"));
    }
}
