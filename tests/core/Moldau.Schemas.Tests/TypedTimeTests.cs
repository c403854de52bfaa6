using System.Globalization;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Tests;

public sealed class TypedTimeTests
{
    [Theory]
    [InlineData("04.03.2026", "can mean 2026-03-04 (4 March) or 2026-04-03 (3 April)")]
    [InlineData("04/03/2026 10:00", "can mean 2026-03-04 (4 March) or 2026-04-03 (3 April)")]
    [InlineData("12-01-2025", "can mean 2025-01-12 (12 January) or 2025-12-01 (1 December)")]
    [InlineData("04.03.26", "2026-03-04 (4 March) or 2026-04-03 (3 April) or 2004-03-26 (26 March)")]
    [InlineData("04-Mar-26", "2026-03-04 (4 March) or 2004-03-26 (26 March)")]
    [InlineData("31.12.99", "needs a year of four digits")]
    [InlineData("March 4", "has no year")]
    [InlineData("4 March 10:00", "has no year")]
    [InlineData("2026-02-29", "no date of the calendar")]
    [InlineData("2026-13-01", "no date of the calendar")]
    [InlineData("2026-03-04 24:00", "no valid time of day")]
    [InlineData("2026-03-04 13:00 AM", "no valid time of day")]
    [InlineData("2026-12-31T23:59:60Z", "no valid time of day")]
    [InlineData("2026-03-04T10:00:00.1234567891Z", "more precise than nanoseconds")]
    [InlineData("2026-03-04 10:00 CST", "needs its zone as an offset")]
    [InlineData("2026-03-04 10:00+15:00", "more than 14 hours")]
    [InlineData("Mon, 4 Mar 2026", "day of the week")]
    public void A_time_without_a_single_reading_is_refused_with_the_reason(string text, string reason)
    {
        Assert.False(TypedTime.TryParse(text, out _, out string? problem));
        Assert.Contains(reason, problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("n/a")]
    [InlineData("Z")]
    [InlineData("03-04")]
    [InlineData("19.99")]
    [InlineData("1767225600")]
    [InlineData("2026-03-04-05")]
    [InlineData("2026-03-0410:00")]
    [InlineData("2026-03-04 10.30")]
    [InlineData("2026-03-04 10:00 -2 days")]
    [InlineData("4 Foo 2026")]
    public void Other_text_is_no_time(string text) => Assert.False(TypedTime.TryParse(text, out _, out _));

    [Theory]
    [InlineData("2026-03-04", "2026-03-04T00:00:00Z")]
    [InlineData(" 2026/3/4\u00a0", "2026-03-04T00:00:00Z")]
    [InlineData("2026-03", "2026-03-01T00:00:00Z")]
    [InlineData("2026-03-04-05:00", "2026-03-04T05:00:00Z")]
    [InlineData("13.03.2026", "2026-03-13T00:00:00Z")]
    [InlineData("13. 3. 2026 9:05", "2026-03-13T09:05:00Z")]
    [InlineData("03/13/2026 12:30 AM", "2026-03-13T00:30:00Z")]
    [InlineData("03/03/2026, 3\u202fp.m.", "2026-03-03T15:00:00Z")]
    [InlineData("March 4th, 2026 at 12:30 pm", "2026-03-04T12:30:00Z")]
    [InlineData("Wed, 04 Mar 2026 10:00:00 GMT", "2026-03-04T10:00:00Z")]
    [InlineData("Wed Mar  4 10:00:00 UTC 2026", "2026-03-04T10:00:00Z")]
    [InlineData("04/Mar/2026:10:00:00 +0100", "2026-03-04T09:00:00Z")]
    [InlineData("2026-03-04 10:00:00,250", "2026-03-04T10:00:00.25Z")]
    [InlineData("2026-03-04 10:00:00 +0100 CET", "2026-03-04T09:00:00Z")]
    [InlineData("2026-03-04T10:00+01:00[Europe/Prague]", "2026-03-04T09:00:00Z")]
    [InlineData("2026-03-04t10:00z", "2026-03-04T10:00:00Z")]
    [InlineData("2026-03-04 10:00 UTC-3:30", "2026-03-04T13:30:00Z")]
    [InlineData("20260304T100000Z", "2026-03-04T10:00:00Z")]
    public void A_time_with_a_single_reading_is_parsed(string text, string expected)
    {
        Assert.True(TypedTime.TryParse(text, out TypedTime time, out string? problem), problem);
        Assert.Equal(DateTimeOffset.Parse(expected, CultureInfo.InvariantCulture), time.Instant);
    }
}
