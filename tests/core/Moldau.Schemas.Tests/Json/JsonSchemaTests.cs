using Moldau.Schemas.Compatibility;

namespace Moldau.Schemas.Tests.Json;

public sealed class JsonSchemaTests
{
    [Theory]
    [InlineData("""{"type":"object"}""", """{"type":"array"}""", "TYPE_CHANGED #/")]
    [InlineData("""{"type":"number"}""", """{"type":"integer"}""", "TYPE_NARROWED #/")]
    [InlineData("""{"type":"integer"}""", """{"type":"number"}""", "")]
    [InlineData("""{"type":"string","maxLength":5}""", """{"type":"string","maxLength":4}""", "MAX_LENGTH_DECREASED #/maxLength")]
    [InlineData("""{"type":"string"}""", """{"type":"string","pattern":"a"}""", "PATTERN_ADDED #/pattern")]
    [InlineData("""{"type":"string"}""", """{"type":["string","null"]}""", "")]
    [InlineData("""{"type":["string","null"]}""", """{"type":"string"}""", "TYPE_CHANGED #/")]
    [InlineData("""{"type":["string","null"]}""", """{"type":["string"]}""", "SUM_TYPE_NARROWED #/")]
    [InlineData("""{"enum":[1,2]}""", """{"enum":[2,1,3]}""", "")]
    [InlineData("""{"enum":[1,2]}""", """{"enum":[1]}""", "ENUM_ARRAY_NARROWED #/enum")]
    [InlineData("""{"type":"number","multipleOf":2}""", """{"type":"number","multipleOf":1}""", "")]
    [InlineData("""{"type":"number","multipleOf":2}""", """{"type":"number","multipleOf":3}""", "MULTIPLE_OF_CHANGED #/multipleOf")]
    [InlineData("""{"type":"object"}""", """{"type":"object","properties":{"a":{}}}""", "")]
    [InlineData(
        """{"type":"object"}""",
        """{"type":"object","properties":{"a":{"type":"string"}}}""",
        "OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL #/properties/a"
    )]
    [InlineData(
        """{"type":"object","additionalProperties":false}""",
        """{"type":"object","additionalProperties":false,"properties":{"a":{"type":"string"}}}""",
        ""
    )]
    [InlineData(
        """{"type":"object","additionalProperties":false,"properties":{"a":{"type":"string"}}}""",
        """{"type":"object","additionalProperties":false}""",
        "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL #/properties/a"
    )]
    [InlineData(
        """{"properties":{"a":{"type":"string"}}}""",
        """{"properties":{"a":{"type":"string"}},"required":["a"]}""",
        "REQUIRED_ATTRIBUTE_ADDED #/required/a"
    )]
    [InlineData("""{"not":{"type":"string"}}""", """{"not":{"type":["string","null"]}}""", "NOT_TYPE_EXTENDED #/not")]
    [InlineData("""{"items":{"type":"string"}}""", """{"items":{"type":"number"}}""", "TYPE_CHANGED #/items")]
    [InlineData("""{"$ref":"#/definitions/a","definitions":{"a":{"type":"string"}}}""", """{"type":"string"}""", "")]
    public void Differences_are_those_of_Confluents_registry(string old, string changed, string difference) =>
        Assert.Equal(difference, Differences(old, changed));

    [Theory]
    [InlineData("http://json-schema.org/draft-07/schema#", "items", "additionalItems")]
    [InlineData("https://json-schema.org/draft/2020-12/schema", "prefixItems", "items")]
    public void Drafts_name_the_items_of_a_tuple_differently(string draft, string first, string others)
    {
        string old = $$"""{"$schema":"{{draft}}","type":"array","{{first}}":[{"type":"string"}],"{{others}}":false}""";
        string changed = old.Replace("""[{"type":"string"}]""", """[{"type":"string"},{"type":"number"}]""");
        Assert.Equal("", Differences(old, changed));
        Assert.Equal("ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL #/items/1", Differences(changed, old));
    }

    [Fact]
    public void A_difference_in_a_recursive_schema_is_found()
    {
        const string Tree = """{"type":"object","properties":{"left":{"$ref":"#"},"right":{"$ref":"#"},"value":{"type":"string"}}}""";
        Assert.Equal("", Differences(Tree, Tree.Replace("{\"type\":\"object\"", "{\"title\":\"t\",\"type\":\"object\"")));
        Assert.Contains("TYPE_CHANGED #/properties/value", Differences(Tree, Tree.Replace("\"string\"", "\"number\"")));
    }

    [Fact]
    public void References_are_found_by_the_names_of_the_registry_and_never_fetched()
    {
        ReferencedSchema address = new(
            "address.json",
            """{"$id":"http://shop.example/address.json","definitions":{"city":{"type":"string"}}}"""
        );
        const string Order = """{"properties":{"to":{"$ref":"address.json#/definitions/city"}}}""";
        ParsedSchema schema = ParsedSchema.Parse(SchemaType.Json, Order, [address]);
        Assert.Empty(schema.FindDifferences(schema));
        SchemaException error = Assert.Throws<SchemaException>(() =>
            ParsedSchema.Parse(SchemaType.Json, """{"$ref":"http://shop.example/address.json"}""")
        );
        Assert.Contains("Addresses are not fetched", error.Message);
    }

    [Theory]
    [InlineData("[]", "expected a schema")]
    [InlineData("""{"type":"text"}""", "the type 'text' is none of")]
    [InlineData("""{"properties":[]}""", "'properties' must be an object")]
    [InlineData("""{"maxLength":-1}""", "'maxLength' must be a count")]
    [InlineData("""{"$ref":"#/definitions/a"}""", "leads to nothing")]
    [InlineData("""{"$ref":"#"}""", "leads back to itself")]
    public void Invalid_schemas_are_refused(string text, string reason) =>
        Assert.Contains(
            reason,
            Assert
                .Throws<SchemaException>(() =>
                {
                    ParsedSchema schema = ParsedSchema.Parse(SchemaType.Json, text);
                    schema.FindDifferences(schema);
                })
                .Message
        );

    [Fact]
    public void The_text_keeps_the_order_and_the_digits_and_the_normal_form_sorts()
    {
        ParsedSchema schema = ParsedSchema.Parse(SchemaType.Json, """{ "title" : "ü", "default" : [1.50, 1e2, {"b":1,"a":2}] }""");
        Assert.Equal("""{"title":"ü","default":[1.50,1E+2,{"b":1,"a":2}]}""", schema.Text);
        Assert.Equal("""{"default":[1.50,1E+2,{"a":2,"b":1}],"title":"ü"}""", schema.Normalize().Text);
        Assert.Equal("ü", schema.Name);
    }

    [Fact]
    public void Schemas_that_refer_to_each_other_take_no_exponential_time()
    {
        string definitions = string.Join(
            ',',
            Enumerable
                .Range(0, 60)
                .Select(static i =>
                    $$$$"""
                        "d{{{{i}}}}":{"anyOf":[{"$ref":"#/definitions/d{{{{(i + 1)
                            % 60}}}}"},{"properties":{"p":{"$ref":"#/definitions/d{{{{(i + 7) % 60}}}}"}}}]}
                        """
                )
        );
        string schema = """{"properties":{"a":{"$ref":"#/definitions/d0"}},"definitions":{""" + definitions + "}}";
        Assert.NotEmpty(Differences(schema, schema.Replace("\"p\"", "\"q\"")));
    }

    private static string Differences(string old, string changed)
    {
        IReadOnlyList<SchemaDifference> found = ParsedSchema
            .Parse(SchemaType.Json, changed)
            .FindDifferences(ParsedSchema.Parse(SchemaType.Json, old));
        return string.Join(", ", found.Select(static difference => $"{difference.Kind} {difference.Path}"));
    }
}
