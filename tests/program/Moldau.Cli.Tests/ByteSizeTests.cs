using Moldau.Operations.Formats;

namespace Moldau.Cli.Tests;

public sealed class ByteSizeTests
{
    [Theory]
    [InlineData("1000", 1000)]
    [InlineData("500K", 512_000)]
    [InlineData("50m", 52_428_800)]
    [InlineData("1.5GiB", 1_610_612_736)]
    [InlineData("10 MB", 10_485_760)]
    [InlineData("7B", 7)]
    public void Units_are_binary(string text, long expected)
    {
        Assert.True(ByteSize.TryParse(text, out long bytes));
        Assert.Equal(expected, bytes);
    }

    [Theory]
    [InlineData("")]
    [InlineData("M")]
    [InlineData("-5M")]
    [InlineData("fast")]
    [InlineData("1X")]
    [InlineData("NaN")]
    [InlineData("1,5G")]
    [InlineData("99999999P")]
    public void Other_values_are_rejected(string text) => Assert.False(ByteSize.TryParse(text, out _));

    [Theory]
    [InlineData(1000, "1000 bytes")]
    [InlineData(1536, "1.5 KiB")]
    [InlineData(52_428_800, "50 MiB")]
    public void A_size_is_written_with_the_largest_unit(long bytes, string expected) => Assert.Equal(expected, ByteSize.Text(bytes));
}
