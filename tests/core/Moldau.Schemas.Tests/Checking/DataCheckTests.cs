using System.Text;
using System.Text.Json.Nodes;
using Moldau.Schemas.Checking;

namespace Moldau.Schemas.Tests.Checking;

public sealed class DataCheckTests
{
    private const string Order = """
        {"type":"record","name":"Order","fields":[{"name":"paid","type":"boolean"},
         {"name":"address","type":["null",{"type":"record","name":"Address","fields":[{"name":"city","type":"string"}]}]}]}
        """;

    private const string Nested = """{"type":"record","name":"N","fields":[{"name":"next","type":"N"}]}""";

    [Theory]
    [InlineData(Order, "01020241", null)]
    [InlineData(Order, "0200", "paid at byte 1: a boolean is neither 0 nor 1")]
    [InlineData(Order, "0104", "address at byte 2: the union has no such branch")]
    [InlineData(Order, "01020441", "address.city at byte 3: the value ends too early")]
    [InlineData(Order, "010202FF", "address.city at byte 4: a string is not UTF-8")]
    [InlineData(Order, "010000", "byte 2: more bytes follow the value")]
    [InlineData("\"bytes\"", "68656C6C6F", null)]
    [InlineData("\"int\"", "8080808020", "more than 32 bits")]
    [InlineData("""{"type":"array","items":"int"}""", "01020200", null)]
    [InlineData("""{"type":"array","items":"int"}""", "01040200", "the size that it states")]
    [InlineData("""{"type":"array","items":"null"}""", "FEFFFFFFFFFFFFFF7F00", "steps")]
    [InlineData("""{"type":"map","values":"null"}""", "040261026200", null)]
    [InlineData("""{"type":"map","values":"null"}""", "04026102620282006100", "a key twice")]
    [InlineData(Nested, "", "nested more than")]
    public void Avro_is_checked(string schema, string hex, string? reason) =>
        Check(SchemaType.Avro, schema, Convert.FromHexString(hex), reason);

    [Theory]
    [InlineData("proto3", "string a = 1;", "0A0141", null)]
    [InlineData("proto3", "string a = 1;", "1001", null)]
    [InlineData("proto3", "string a = 1;", "0A01FF", "the string M.a is not UTF-8")]
    [InlineData("proto2", "optional string a = 1;", "0A01FF", null)]
    [InlineData("proto2", "required int32 a = 1;", "1001", "the required field M.a is missing")]
    [InlineData("proto3", "repeated fixed32 a = 1;", "0A03010203", "only 3 are left")]
    [InlineData("proto3", "M a = 1;", "0A020A05", "expected 5 bytes")]
    [InlineData("proto3", "map<string, M> a = 1;", "0A030A01FF", "is not UTF-8")]
    public void Protobuf_is_checked(string syntax, string field, string hex, string? reason) =>
        Check(SchemaType.Protobuf, $"syntax = \"{syntax}\"; message M {{ {field} }}", Convert.FromHexString(hex), reason);

    [Theory]
    [InlineData("""{"a":1,"b":2} """, null)]
    [InlineData("oops, not JSON", "it is not JSON")]
    [InlineData("", "it is not JSON")]
    [InlineData("""{"a":1,"b":2}{}""", "it is not JSON")]
    [InlineData("""{"a":1,"a":2}""", "$ lacks the required property b")]
    [InlineData("""{"a":"x","b":2}""", "$.a does not have the type integer")]
    [InlineData("""{"a":"x","b":2,"a":1}""", "$.a does not have the type integer")]
    [InlineData("""{"a":1,"b":2,"a":"x"}""", "$.a does not have the type integer")]
    [InlineData("""{"a":1,"b":2,"\ud800":3}""", "surrogate")]
    public void JSON_is_checked(string json, string? reason) =>
        Check(SchemaType.Json, """{"properties":{"a":{"type":"integer"}},"required":["a","b"]}""", Encoding.UTF8.GetBytes(json), reason);

    [Theory]
    [InlineData(@"^\w+$", "Miller_2", true)]
    [InlineData(@"^\w+$", "Müller", false)]
    [InlineData(@"^[\w-.ü]+$", "Müller-2.", true)]
    [InlineData(@"^[\w-.]+$", "a/b", false)]
    [InlineData(@"^\d+$", "٤٢", false)]
    [InlineData(@"^[^\d]\W\D$", "٤ü٢", true)]
    [InlineData(@"^\p{Letter}+$", "Müller", true)]
    [InlineData(@"^\\d$", @"\d", true)]
    [InlineData(@"^(?!x)\w+$", "Müller", false)]
    public void Digits_and_word_characters_of_a_pattern_are_ASCII(string pattern, string text, bool matches) =>
        Check(
            SchemaType.Json,
            new JsonObject { ["pattern"] = pattern }.ToJsonString(),
            Encoding.UTF8.GetBytes(JsonValue.Create(text).ToJsonString()),
            matches ? null : "does not match the pattern"
        );

    [Fact]
    public void A_long_text_matches_a_pattern_with_a_lookahead() =>
        Check(SchemaType.Json, """{"pattern":"^(?!x).+$"}""", Encoding.UTF8.GetBytes($"\"{new string('a', 100_000)}\""), null);

    [Theory]
    [InlineData("""{"uniqueItems":true}""", "[1,1.0]", "uniqueItems")]
    [InlineData("""{"uniqueItems":true}""", """[{"a":0,"b":[]},{"b":[],"a":-0.0}]""", "uniqueItems")]
    [InlineData("""{"uniqueItems":true}""", "[0.30000000000000000001,0.3]", null)]
    [InlineData("""{"type":"integer"}""", "9007199254740993.5", "type integer")]
    [InlineData("""{"type":"integer"}""", "1e30", null)]
    public void JSON_numbers_count_by_their_exact_value(string schema, string json, string? reason) =>
        Check(SchemaType.Json, schema, Encoding.UTF8.GetBytes(json), reason);

    [Theory]
    [InlineData("""{"skus":["a"],"counts":[1]}""", null)]
    [InlineData("""{"skus":[1]}""", "$.skus[0] does not have the type string")]
    [InlineData("""{"counts":["a"]}""", "$.counts[0] does not have the type integer")]
    public void A_dynamic_reference_leads_to_the_outermost_anchor(string json, string? reason) =>
        Check(
            SchemaType.Json,
            """
            {"$schema":"https://json-schema.org/draft/2020-12/schema",
             "properties":{"skus":{"$id":"skus","$ref":"page","$defs":{"own":{"$dynamicAnchor":"entry","type":"string"}}},
                           "counts":{"$id":"counts","$ref":"page","$defs":{"own":{"$dynamicAnchor":"entry","type":"integer"}}}},
             "$defs":{"page":{"$id":"page","items":{"$dynamicRef":"#entry"},"$defs":{"any":{"$dynamicAnchor":"entry"}}}}}
            """,
            Encoding.UTF8.GetBytes(json),
            reason
        );

    [Fact]
    public void A_JSON_schema_with_exponential_work_ends_at_the_budget() =>
        Check(
            SchemaType.Json,
            """{"anyOf":[{"items":{"$ref":"#"}},{"items":{"$ref":"#"}}]}""",
            Encoding.UTF8.GetBytes(new string('[', 60) + new string(']', 60)),
            "the check of the batch takes more than"
        );

    private static void Check(SchemaType type, string schema, byte[] data, string? reason)
    {
        string? found = DataCheck.Of(ParsedSchema.Parse(type, schema), [0]).Objection(data, DataCheck.NewBudget());
        if (reason is null)
            Assert.Null(found);
        else
            Assert.Contains(reason, found, StringComparison.Ordinal);
    }
}
