using System.Text;
using Moldau.Client.Producing;
using Moldau.Web.Producing;

namespace Moldau.Cli.Tests.Http;

public sealed class ProducedRecordsTests
{
    private const string Json = "application/vnd.kafka.json.v2+json",
        Binary = "application/vnd.kafka.binary.v2+json";

    [Theory]
    [InlineData("""{"records":[{"key":"k","Value":1}]}""", "record 0 has the unknown field 'Value'")]
    [InlineData("""{"records":[{"value":1},{"Key":"k","value":1}]}""", "record 1 has the unknown field 'Key'")]
    [InlineData("""{"records":[{"key":"k"}]}""", "record 0 has no value")]
    [InlineData("""{"records":[{}]}""", "record 0 has no value")]
    [InlineData("""{"records":[{"value":1,"value":null}]}""", "'value' twice")]
    [InlineData("""{"records":[{"value":1}],"partition":1}""", "the body has the unknown field 'partition'")]
    [InlineData("""{"records":[{"value":1}],"records":[]}""", "'records' twice")]
    [InlineData("""{"records":[{"value":1}],"value_schema_id":1}""", "'value_schema_id' has no effect")]
    [InlineData("""{"records":[{"value":1,"partition":-1}]}""", "is no number")]
    [InlineData("""{"records":[{"value":1,"headers":[{"name":"a"}]}]}""", "the headers of record 0")]
    [InlineData("""{"records":[{"value":1,"headers":[{"name":"a","Value":""}]}]}""", "a header of record 0 has the unknown")]
    [InlineData("""{"records":[{"value":1,"headers":[{"name":"a","value":"A"}]}]}""", "no text in Base64")]
    [InlineData("""{"records":[{"value":1,"headers":{"a":1}}]}""", "the headers of record 0")]
    [InlineData("""{"records":[null]}""", "no object")]
    [InlineData("""{"records":[]}""", "expected")]
    [InlineData("""{"records":[{"value":1}]} {}""", "no JSON")]
    [InlineData("""{"records":[{"value":1}""", "no JSON")]
    [InlineData("", "no JSON")]
    public void A_typing_error_is_refused_and_named(string body, string reason)
    {
        ProducingException refused = Assert.Throws<ProducingException>(() => Read(body));
        Assert.Equal((422, 42206), (refused.Status, refused.Code));
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_null_is_a_tombstone_and_other_values_stay_as_they_were_written()
    {
        IReadOnlyList<ProducerRecord> records = Read(
            """{"key_schema":null,"records":[{"key":null,"value":null,"headers":null},{"value":{"a": 1.50}},{"value":""}]}"""
        );
        Assert.False(records[0].Key.HasValue || records[0].Value.HasValue);
        Assert.Equal(["""{"a": 1.50}""", "\"\""], records.Skip(1).Select(static record => Encoding.UTF8.GetString(record.Value.Span)));
    }

    [Fact]
    public void Fields_for_schemas_may_have_the_defaults_of_typed_clients() =>
        Assert.Single(Read("""{"key_schema":"","key_schema_id":0,"value_schema":null,"value_schema_id":-1,"records":[{"value":1}]}"""));

    // Jackson 2.21 gives these results, except for the last one.
    [Theory]
    [InlineData("""{ "a" : 1, "b":[ ],"\u0061":2}""", """{"a":2,"b":[]}""")]
    [InlineData("""[ true , { "z": null, "a b": [1, 2] } ]""", """[true,{"z":null,"a b":[1,2]}]""")]
    [InlineData(
        """ "\u0041\/\u00e9\u001f\n\u0008<\ud83d\ude00😀 \ud800\\\"" """,
        "\"A/é\\u001F\\n\\b<\\uD83D\\uDE00\\uD83D\\uDE00 \\uD800\\\\\\\"\""
    )]
    [InlineData("\"é😀\"", "\"é\\uD83D\\uDE00\"")]
    [InlineData("[-0,-0.0,1.0,1.50,1e2,1E7,9999999.0,0.001,0.0001]", "[0,-0.0,1.0,1.5,100.0,1.0E7,9999999.0,0.001,1.0E-4]")]
    [InlineData("[1.5e300,123456789.125,12345678901234567890123,1e-999]", "[1.5E300,1.23456789125E8,12345678901234567890123,0.0]")]
    [InlineData("1e999", "1e999")]
    public void A_key_in_JSON_has_one_compact_form(string key, string expected) =>
        Assert.Equal(expected, Encoding.UTF8.GetString(Read($$"""{"records":[{"key":{{key}},"value":1}]}""")[0].Key.Span));

    [Theory]
    [InlineData("", "")]
    [InlineData("YQ==", "61")]
    [InlineData("YQ", "61")]
    [InlineData("YWI", "6162")]
    [InlineData("YWJj\\r\\nYQ", "61626361")]
    [InlineData("\\/w", "FF")]
    public void Base64_needs_no_padding(string text, string expected)
    {
        ProducerRecord record = Read($$"""{"records":[{"key":"{{text}}","value":"{{text}}"}]}""", Binary)[0];
        Assert.Equal((expected, expected), (Convert.ToHexString(record.Key.ToArray()!), Convert.ToHexString(record.Value.ToArray()!)));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void A_byte_order_mark_names_the_encoding(string name)
    {
        Encoding encoding = Encoding.GetEncoding(name);
        byte[] body = [.. encoding.Preamble, .. encoding.GetBytes("""{"records":[{"value":"ž"}]}""")];
        Assert.Equal("\"ž\""u8.ToArray(), new ProducedRecords("t", null, Json).Read(body)[0].Value.ToArray());
    }

    [Fact]
    public void Bytes_that_are_not_UTF_8_are_refused() =>
        Assert.Throws<ProducingException>(() =>
            new ProducedRecords("t", null, Json).Read(Encoding.Latin1.GetBytes("""{"records":[{"value":"é"}]}"""))
        );

    [Theory]
    [InlineData("""{"records":[""", "{}", 3_400_000, "]}", 422, 1)]
    [InlineData("""{"records":[""", """{"value":1}""", 1_000_000, "]}", 413, 64)]
    [InlineData("""{"records":[{"value":1,"headers":{""", "\"\":null", 1_400_000, "}}]}", 413, 128)]
    [InlineData("""{"records":[{"value":1,"key":[""", "0", 5_000_000, "]}]}", 413, 1)]
    [InlineData("{\"records\":[{\"value\":1,\"key\":\"", "a", 5_000_000, "\"}]}", 200, 1)]
    [InlineData("{\"records\":[{\"value\":1,\"key\":\"", "😀", 2_000_000, "\"}]}", 413, 1)]
    [InlineData("""{"records":[{"value":[""", "0", 5_000_000, "]}]}", 200, 1)]
    public void Ten_megabytes_take_bounded_memory(string start, string element, int count, string end, int status, int megabytes)
    {
        byte[] body = Encoding.UTF8.GetBytes(start + string.Join(',', Enumerable.Repeat(element, count)) + end);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Exception? refused = Record.Exception(() => new ProducedRecords("t", null, Json).Read(body));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, megabytes << 20);
        Assert.Equal(status, refused is null ? 200 : Assert.IsType<ProducingException>(refused).Status);
    }

    private static IReadOnlyList<ProducerRecord> Read(string body, string type = Json) =>
        new ProducedRecords("t", null, type).Read(Encoding.UTF8.GetBytes(body));
}
