using Moldau.Schemas.Json;

namespace Moldau.Schemas.Tests.Json;

public sealed class JsonPatternTests
{
    // Java's Matcher.find gives these results.
    [Theory]
    [InlineData(@"^a\_b$", "a_b", "ab")]
    [InlineData(@"^[\w\-\_\@]+$", "a-_@", "ü")]
    [InlineData(@"^\p{Upper}\p{Lower}+\p{Digit}\p{Punct}$", "Ab1_", "Äb1_")]
    [InlineData(@"^[\p{Alnum}\p{Blank}]+\P{XDigit}$", "a 1g", "a 1f")]
    [InlineData(@"(?U)^\p{Upper}\w$", "Äü", "äü")]
    [InlineData(@"^\p{javaUpperCase}\p{javaJavaIdentifierPart}\p{IsAlphabetic}$", "Ä$ž", "Ä-ž")]
    [InlineData(@"^\pL\p{IsLu}\p{gc=Nd}$", "aB1", "ab1")]
    [InlineData(@"^\p{IsLatin}\p{InGreek}\p{script=Cyrillic}\p{IsHan}$", "éαж漢", "éaж漢")]
    [InlineData(@"^\Qa.b[\E+$", "a.b[[", "axb[")]
    [InlineData(@"^[\Q^-]\E]\Q*", "]*", "a*")]
    [InlineData(@"^a++b?+c*+d{1,2}+$", "aabdd", "aaddd")]
    [InlineData(@"^(?:a*+a|b)", "b", "aa")]
    [InlineData(@"^(?>a|ab)c", "ac", "abc")]
    [InlineData(@"^(?>a+?)a$", "aa", "aaa")]
    [InlineData(@"^\h\H\v\V\R$", "\ta\nb\r\n", "aa\nb\n")]
    [InlineData(@"^[a-z&&[^aeiou]]+$", "xyz", "xaz")]
    [InlineData(@"^[a-c[x-z]]+$", "ay", "a]")]
    [InlineData(@"^[^a-c[x-z]]$", "d", "y")]
    [InlineData(@"^[]a-]+$", "]-a", "b")]
    [InlineData(@"^(?<first>.)(.)\2\k<first>$", "abba", "abab")]
    [InlineData(@"^\x{1F600}\uD83D\uDE00.\0101\cA\e$", "😀😀😀A\u0001\u001B", "😀😀abA\u0001\u001B")]
    [InlineData(@"^(?i)a[b-c](?-i:d)(?u)ü$", "ACdÜ", "ACDÜ")]
    [InlineData("(?x) ^a b # c\n $", "ab", "a b")]
    [InlineData(@"(?d)\Aa(?=b)(?<!c)\Bb\b\z", "ab", "abc")]
    [InlineData(@"^(?!x-)(?:[a-z]{2}){2,}$", "abcdef", "abcde")]
    [InlineData(@"^(a*)*b$", "aab", "aaaaaaaaaaaaaaaaaaaaaaaa")]
    public void A_pattern_means_what_it_means_in_Java(string pattern, string matching, string other)
    {
        JsonPattern parsed = new(pattern, SchemaBudget.ForComparison());
        Assert.True(parsed.IsMatch(matching));
        Assert.False(parsed.IsMatch(other));
    }

    [Fact]
    public void A_pattern_that_only_dotnet_compiles_is_used() =>
        Assert.True(new JsonPattern("^{a}$", SchemaBudget.ForComparison()).IsMatch("{a}"));

    [Theory]
    [InlineData("(a")]
    [InlineData("[a")]
    [InlineData(@"a\")]
    [InlineData(@"\p{Nothing}")]
    public void An_invalid_pattern_is_named(string pattern) =>
        Assert.Contains(pattern, Assert.Throws<SchemaException>(() => new JsonPattern(pattern, SchemaBudget.ForComparison())).Message);

    [Theory]
    [InlineData(@"^x\\_")]
    [InlineData(@"^\\p{Upper}++$")]
    [InlineData("^(?!p)")]
    public void Many_properties_can_be_added_beside_a_pattern(string pattern)
    {
        ParsedSchema With(int count) =>
            ParsedSchema.Parse(
                SchemaType.Json,
                $$"""{"patternProperties":{"{{pattern}}":false},"properties":{ {{string.Join(',', Enumerable.Range(0, count).Select(static i => $"\"p{i}\":true"))}} } }"""
            );
        Assert.Empty(With(500).FindDifferences(With(1)));
    }
}
