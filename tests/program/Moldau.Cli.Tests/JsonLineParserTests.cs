using System.Text;
using Moldau.Client.Producing;
using Moldau.Commands.Records;
using Moldau.Protocol.Batches;

namespace Moldau.Cli.Tests;

public sealed class JsonLineParserTests
{
    private static readonly ProducerRecord Defaults = new("t", NullableBytes.Null);

    private readonly List<string> warnings = [];

    [Theory]
    [InlineData("{\"value\":\"\\ud800\"}", "not valid Unicode")]
    [InlineData("{\"value\":\"\u00ff\"}", "not valid Unicode")]
    [InlineData("""[{"value":1},{"value":2}]""", "jq -c '.[]'")]
    [InlineData(" [\r", "this is a JSON array")]
    [InlineData("{", "this JSON object has several lines")]
    [InlineData("{\"valueBase64\":1}", "\"valueBase64\" must be a string")]
    [InlineData("{\"valueBase64\":\"?\"}", "Base64")]
    [InlineData("""{"value":1,"timestamp":true}""", "is neither a number of milliseconds nor a time")]
    [InlineData("""{"value":1,"timestamp":"04.03.2026"}""", "2026-03-04 (4 March) or 2026-04-03 (3 April)")]
    [InlineData("""{"value":1,"timestamp":1767225600.123}""", "For 2026-01-01 00:00:00.123 UTC, add --timestamp-unit s")]
    [InlineData("""{"value":1,"timestamp":1767225600123456}""", "For 2026-01-01 00:00:00.123 UTC, add --timestamp-unit us")]
    [InlineData("""{"value":1,"timestamp":1767225600123456789}""", "--timestamp-unit ns")]
    [InlineData("""{"value":1,"timestamp":1e300}""", "outside the years 1970 to 9999")]
    [InlineData("""{"value":1,"timestamp":-2}""", "outside the years 1970 to 9999")]
    public void A_malformed_line_is_rejected_with_the_reason(string line, string reason) =>
        Assert.Contains(reason, Assert.Throws<InvalidLineException>(() => Parse(line)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("null", null, null, false)]
    [InlineData("-1", null, null, true)]
    [InlineData("0", null, 0L, false)]
    [InlineData("1767225600123.0", null, 1767225600123, false)]
    [InlineData("1.767225600123e12", null, 1767225600123, false)]
    [InlineData("\"1767225600123\"", null, 1767225600123, false)]
    [InlineData("\"2026-01-01T01:00:00.123+01:00\"", null, 1767225600123, false)]
    [InlineData("1767225600123.9", null, 1767225600123, true)]
    [InlineData("1767225600", null, 1767225600L, true)]
    [InlineData("1767225600", "ms", 1767225600L, false)]
    [InlineData("1767225600.123", "s", 1767225600123, false)]
    [InlineData("1767225600123000", "us", 1767225600123, false)]
    [InlineData("1767225600123456789", "ns", 1767225600123, true)]
    public void A_timestamp_is_exact_or_gets_a_warning(string timestamp, string? unit, long? expected, bool warns)
    {
        Assert.Equal(expected, Parse($$"""{"value":1,"timestamp":{{timestamp}}}""", unit).Timestamp?.ToUnixTimeMilliseconds());
        Assert.Equal(warns, warnings.Count > 0);
    }

    [Theory]
    [InlineData("""{"sensor":"s1","value":21.5}""", "the field \"sensor\" is ignored")]
    [InlineData("""{"value":1,"value":2}""", "the field \"value\" is given twice")]
    [InlineData("""{"value":1,"valueBase64":"AA=="}""", "\"valueBase64\" is ignored")]
    [InlineData("""{"value":1,"headers":[{"key":"a","val":"b"}]}""", "the field \"val\" of a header is ignored")]
    [InlineData("""{"value":1,"partition":0}""", "--keep-partitions")]
    [InlineData("""{"topic":"a","partition":2,"offset":0,"value":1}""", "--keep-partitions")]
    [InlineData("""{"value":1,"topic":"other"}""", "all records go to t")]
    public void An_ignored_field_gets_a_warning(string line, string warning)
    {
        Parse(line);
        Assert.Contains(warning, Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Base64_beside_null_is_the_data()
    {
        ProducerRecord record = Parse(
            """{"key":null,"keyBase64":"AQ==","value":null,"valueBase64":"Ag==","headers":[{"key":"h","value":null,"valueBase64":"Aw=="}]}"""
        );
        Assert.Equal([1, 2, 3], (byte[])[.. record.Key.Span, .. record.Value.Span, .. record.Headers.Span[0].Value.Span]);
        Assert.Empty(warnings);
    }

    [Fact]
    public void Warnings_are_not_repeated_and_are_bounded()
    {
        var parser = new JsonLineParser(Defaults, new InputWarnings(warnings.Add));
        for (int i = 0; i < 200; i++)
            parser.Parse(Encoding.UTF8.GetBytes($$"""{"value":1,"field{{i / 2}}":1}"""));
        Assert.Equal(21, warnings.Count);
        Assert.Distinct(warnings);
    }

    private ProducerRecord Parse(string line, string? unit = null) =>
        new JsonLineParser(Defaults, new InputWarnings(warnings.Add), unit).Parse(Encoding.Latin1.GetBytes(line));
}
