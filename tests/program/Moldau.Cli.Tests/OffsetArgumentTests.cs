using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Formats;

namespace Moldau.Cli.Tests;

public sealed class OffsetArgumentTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 31, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("-1h", "2026-01-31T11:00:00Z")]
    [InlineData("-1h30m", "2026-01-31T10:30:00Z")]
    [InlineData("-90s", "2026-01-31T11:58:30Z")]
    [InlineData("-2d", "2026-01-29T12:00:00Z")]
    [InlineData("-1w", "2026-01-24T12:00:00Z")]
    [InlineData("PT1H30M", "2026-01-31T10:30:00Z")]
    [InlineData("2026-01-31T10:00:00", "2026-01-31T10:00:00Z")]
    [InlineData("2026-01-31T10:00:00+02:00", "2026-01-31T08:00:00Z")]
    [InlineData(" 31.01.2026 10:00 ", "2026-01-31T10:00:00Z")]
    [InlineData("14:00+01:00", "2026-01-30T13:00:00Z")]
    public void Times_and_ages_are_parsed_in_UTC(string text, string expected) =>
        Assert.Equal(OffsetSpec.At(DateTimeOffset.Parse(expected, null)), OffsetArgument.Parse("--from", text, new Clock()).Spec);

    [Theory]
    [InlineData("-")]
    [InlineData("-1")]
    [InlineData("-h")]
    [InlineData("-1h3")]
    [InlineData("-1y")]
    [InlineData("P1")]
    [InlineData("P99999999999Y")]
    [InlineData("-99999999999999999999d")]
    [InlineData("yesterday")]
    [InlineData("")]
    public void Other_texts_are_rejected(string text) =>
        Assert.Throws<UsageException>(() => OffsetArgument.Parse("--from", text, new Clock()));

    [Theory]
    [InlineData("12-01-2025", "--before 12-01-2025 can mean 2025-01-12 (12 January) or 2025-12-01 (1 December)")]
    [InlineData("09:55", "needs a date or a zone")]
    public void A_time_with_several_readings_is_rejected_with_them(string text, string reason) =>
        Assert.Contains(
            reason,
            Assert.Throws<UsageException>(() => OffsetArgument.Parse("--before", text, new Clock())).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void A_timestamp_given_as_an_offset_is_rejected_with_the_correct_syntax()
    {
        UsageException exception = Assert.Throws<UsageException>(() =>
            OffsetArgument.ThrowIfBeyondEnd("--to", 1797778085000, new("t", 0), 5)
        );
        Assert.Contains("2026-12-20T14:48:05Z", exception.Message, StringComparison.Ordinal);
    }

    private sealed class Clock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => Now;
    }
}
