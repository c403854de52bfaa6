using Moldau.Web.Schemas;

namespace Moldau.Cli.Tests;

public sealed class LineChangesTests
{
    [Theory]
    [InlineData("a b c", "a b c", "a b c")]
    [InlineData("a b c", "a x c", "a -b +x c")]
    [InlineData("a b c d", "b x d e", "-a b -c +x d +e")]
    [InlineData("", "a", "- +a")]
    [InlineData("a a a", "a a", "a a -a")]
    public void Changes_keep_the_common_lines(string earlier, string later, string expected) =>
        Assert.Equal(expected, Join(LineChanges.Find(earlier.Split(' '), later.Split(' '))));

    [Fact]
    public void Long_texts_are_compared_as_a_whole()
    {
        string[] earlier = [.. Enumerable.Range(0, 100_000).Select(static i => $"{i}")],
            later = [.. earlier.Reverse()];
        (string Sign, string Line)[] changes = [.. LineChanges.Find(earlier, later)];
        Assert.Equal(earlier, changes.Where(static each => each.Sign != LineChanges.Added).Select(static each => each.Line));
        Assert.Equal(later, changes.Where(static each => each.Sign != LineChanges.Removed).Select(static each => each.Line));
    }

    private static string Join(IEnumerable<(string Sign, string Line)> changes) =>
        string.Join(' ', changes.Select(static each => each.Sign.Trim() + each.Line));
}
