namespace Moldau.Protocol.Tests;

public sealed class ConsentCodeTests
{
    [Fact]
    public void Codes_have_the_released_forms()
    {
        Assert.Equal("plan-0fb5fdc3958b7044", ConsentCode.Of("cluster", "", "facts"));
        Assert.Equal("e3069283", ConsentCode.OfIncident("123456789"));
    }

    [Theory]
    [InlineData("plan-1a2b", true)]
    [InlineData(" PLAN-1A2B\r\n", true)]
    [InlineData("plan-1a2", false)]
    [InlineData("", false)]
    [InlineData(null, false)]
    public void Only_the_whole_code_matches_in_any_letter_case(string? given, bool matches) =>
        Assert.Equal(matches, ConsentCode.Matches(given, "plan-1a2b"));
}
