using System.Text;
using Moldau.Commands.Records;

namespace Moldau.Cli.Tests;

public sealed class JsonLineParserTests
{
    private static readonly JsonLineParser Parser = new("t", null, []);

    [Theory]
    [InlineData("{\"value\":\"\\ud800\"}", "not valid Unicode")]
    [InlineData("{\"value\":\"\u00ff\"}", "not valid Unicode")]
    [InlineData("{\"valueBase64\":1}", "\"valueBase64\" must be a string")]
    [InlineData("{\"valueBase64\":\"?\"}", "Base64")]
    [InlineData("{\"value\":1,\"timestamp\":\"2026-01-31\"}", "\"timestamp\" must be a number of milliseconds")]
    public void A_malformed_line_is_rejected_with_the_reason(string line, string reason) =>
        Assert.Contains(
            reason,
            Assert.Throws<InvalidLineException>(() => Parser.Parse(Encoding.Latin1.GetBytes(line))).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("{\"value\":1,\"timestamp\":null}")]
    [InlineData("{\"value\":1,\"timestamp\":-1}")]
    [InlineData("{\"value\":1,\"timestamp\":1e300}")]
    [InlineData("{\"value\":1}")]
    public void A_missing_or_impossible_timestamp_becomes_null(string line) =>
        Assert.Null(Parser.Parse(Encoding.UTF8.GetBytes(line)).Timestamp);
}
