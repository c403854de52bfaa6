using System.Text.RegularExpressions;
using CsCheck;
using Moldau.Coordinators.Patterns;

namespace Moldau.Coordinators.Tests.Patterns;

public sealed class RegularExpressionTests
{
    /// <summary>
    /// A pattern, texts that match and texts that do not, as re2j 1.8 sees them.
    /// ∅: no texts, ε: the empty text, ␊: a new line, ␠: a blank, Ⓚ: the Kelvin sign.
    /// </summary>
    private const string Matches = """
        a  a  ε b aa ab
        a|ab  a ab  b abb
        |a  ε a  b
        a|  ε a  b
        (a|b)*c  c abac  ab cc
        orders-.*  orders- orders-eu  order my-orders-eu
        orders\.(eu|us)\.v[0-9]+  orders.eu.v12  orders-eu.v1 orders.eu.v
        ^a$  a  aa a␊
        \Aa\z  a  aa
        (?m)^a$␊^b$  a␊b  a
        (?m:^)a  a  ␊a
        .  x 😀 é  ␊ ε
        (?s).  x ␊  ε
        (?s:.).  ␊x  ␊␊ x␊
        (?s)a(?-s).  ab  a␊
        a*  ε aaa  b
        a+  a aa  ε
        a?  ε a  aa
        a*?b  b aab  a
        a{2}  aa  a aaa
        a{2,}  aa aaaa  a
        a{2,3}  aa aaa  a aaaa
        a{0}  ε  a
        a{0,1}?b  b ab  aab
        a{,2}  a{,2}  aa a
        a{02}  a{02}  aa
        a{  a{  a
        {  {  ε
        {a}  {a}  a
        (ab){2}  abab  ab
        (a|ab)(c|bcd)(d*)  abcd  ab
        ((a*)*)*  ε aaa  b
        (|a)+  ε aaa  b
        (a?){3}  ε a aa aaa  aaaa
        ()  ε  a
        ()*  ε  a
        ^*  ε  a
        (?:)  ε  a
        (?i)aBc  abc ABC AbC  abd
        (?i:a)b  ab Ab  AB
        a(?i)b  ab aB  Ab
        (a(?i)b)c  abc aBc  aBC
        a(?i)b|c  ab aB c C  A
        (?i)a(?-i)b  Ab  AB
        (?i)k  k K Ⓚ  x
        (?i)straße  STRAßE straẞe ſtraße  strasse
        (?i)[a-c]  B b  d D
        (?i)[^k]  a  k K Ⓚ
        (?i)[[:upper:]]  a A ſ  1
        (?i)\w  a Ⓚ ſ  - ß
        (?i)\W  - ß  a Ⓚ ſ
        (?i)ς  σ ς Σ  s
        (?i)ı  ı  i I İ
        (?i)İ  İ  i I ı
        (?i)\p{Lu}  a A  1
        (?U)a+b  aab  b
        (?imsU-ims:A)  A  a
        (?P<name>a)(?P<name2>b)  ab  a
        (?<name>a)  a  b
        [abc]  a b c  d
        [a-cx-z]  b y  d
        [^a-c]  d ␊ é  a
        []a]  ] a  b
        [^]a]  b  ] a
        [a-]  a -  b
        [-a]  a -  b
        [a\-z]  a - z  b
        [.*]  . *  a
        [[a]  [ a  b
        [[:alpha:]-]+  a-B  1
        [[:^alpha:]]  1 -  a
        [^[:alpha:]]  1 -  a
        [[:alnum:]_]+  aZ9_  -
        [[:ascii:]]  a  é
        [[:blank:]]  ␠  a ␊
        [[:cntrl:]]  ␊  a ␠
        [[:graph:]]  a ~  ␠
        [[:print:]]  a ␠  ␊
        [[:punct:]]+  !"#$%&'()*+,-./:;<=>?@[\]^_`{|}~  a
        [[:space:]]  ␠ ␊  a
        [[:word:]]+  a_9  -
        [[:xdigit:]]+  09afAF  g
        [:alpha:]  : a l p h  b
        [\d.]+  1.5  a
        [^\D]  1  a
        [^\S]  ␠  a
        [\pL\d]+  é9  -
        \d+  0123456789  ٣ a
        \D  a ٣  1
        \s  ␠ ␊  a
        \S  a  ␠
        \w+  aZ_09  é -
        \W  é -  a _
        \pN+  12 ٣ ½  a
        \PN+  ab  1
        \p{Lu}  A É Я  a
        \p{^Lu}  a 1  A
        \P{^Lu}  A  a
        \pZ  ␠  a
        \p{Any}  a ␊ 😀  ε
        \p{Greek}+  αβΩ  a
        \p{Latin}+  aéZ  α
        \P{Greek}  a  α
        \p{Han}  漢  a
        \bfoo\b  foo  foob
        a\b-\bb  a-b  a
        a\Bb  ab  a
        \Ba\B  ∅  a
        \b  ∅  ε a
        \B  ε  a
        \bé\b  ∅  é
        \Qa.b\E+  a.b a.bb  axb a.ba.b
        \Q.*  .*  a
        \Q\E  ε  a
        \x41\x{1F600}  A😀  a
        \101\07?\12?  A A␊  a
        \t?\n\r?\f?\v?\a?  ␊  n
        \.\*\_\-\\\é  .*_-\é  a
        """;

    [Fact]
    public void Texts_match_as_in_RE2()
    {
        List<string> wrong = [];
        foreach (string line in Matches.Split('\n'))
        {
            string[] fields = line.Split("  ");
            Assert.Equal(3, fields.Length);
            RegularExpression? expression = RegularExpression.Parse(fields[0].Replace('␊', '\n'), out string? error);
            wrong.AddRange(
                expression is null
                    ? [$"{line}: {error}"]
                    : Texts(fields[1]).Where(text => !expression.IsMatch(text)).Select(text => $"{line}: {text}")
            );
            wrong.AddRange(Texts(fields[2]).Where(text => expression?.IsMatch(text) == true).Select(text => $"{line}: not {text}"));
        }

        Assert.Empty(wrong);
    }

    [Theory]
    [InlineData(@"(a)\1", @"'\1' at character 4 is a back reference, which RE2 does not have: write out what it stands for")]
    [InlineData("a(?=b)", "'(?=' at character 2 looks around, which RE2 cannot: match the whole text, or name the topics")]
    [InlineData("a(?!b)", "'(?!' at character 2 looks around")]
    [InlineData("(?<=b)", "'(?<' at character 1 looks around")]
    [InlineData("(?<!b)", "'(?<' at character 1 looks around")]
    [InlineData("(?>b)", "'(?>' at character 1 is no group of RE2")]
    [InlineData("(?P=n)", "'(?P' at character 1 is no group of RE2")]
    [InlineData("(?i-)", "'(?i-)' at character 1 is no group of RE2")]
    [InlineData("(?i", "'(?i' at character 1 is never closed")]
    [InlineData("a*+", "'+' at character 3 repeats a repetition, and RE2 has no possessive ones: put the first one in (?: )")]
    [InlineData("a**", "'*' at character 3 repeats a repetition")]
    [InlineData("a{2}{3}", "'{3}' at character 5 repeats a repetition")]
    [InlineData("a*(?i)*", "'*' at character 7 repeats a repetition")]
    [InlineData("*", "'*' at character 1 repeats nothing")]
    [InlineData("a|*", "'*' at character 3 repeats nothing")]
    [InlineData("(+)", "'+' at character 2 repeats nothing")]
    [InlineData("a{1001}", "'{1001}' at character 2 has invalid counts: use at most 1000, the smaller one first")]
    [InlineData("a{2,1}", "'{2,1}' at character 2 has invalid counts")]
    [InlineData("a{99999999999}", "'{99999999999}' at character 2 has invalid counts")]
    [InlineData("((a{100}){100}){100}", "the pattern is too large with all repetitions written out: use smaller counts, or '*' and '+'")]
    [InlineData("((){1000}){1000}", "the pattern is too large")]
    [InlineData("(a", @"'(a' at character 1 is never closed: add ')', or write \( for the character")]
    [InlineData("a)", @"')' at character 2 closes no group: write \) for the character")]
    [InlineData("[a", @"'[a' at character 1 is never closed: add ']', or write \[ for the character")]
    [InlineData("[]", "'[]' at character 1 is never closed")]
    [InlineData("[a-", "'[a-' at character 1 is never closed")]
    [InlineData("[b-a]", "'b-a' at character 2 is no range: put the smaller character first")]
    [InlineData("[[:foo:]]", "'[:foo:]' at character 2 is no class: use one of alnum, ")]
    [InlineData(
        @"\p{Klingon}",
        @"'\p{Klingon}' at character 1 is no known class: use a general category such as \pL or \p{Lu}, or one of Arabic, "
    )]
    [InlineData(@"\p", @"'\p' at character 1 is no known class")]
    [InlineData(@"\pa", @"'\pa' at character 1 is no known class")]
    [InlineData(@"a\", @"'\' at character 2 escapes nothing: write \\ for a backslash")]
    [InlineData(@"\q", @"'\q' at character 1 is no escape of RE2: write the character without '\'")]
    [InlineData(@"\C", @"'\C' at character 1 is no escape of RE2")]
    [InlineData(@"\Z", @"'\Z' at character 1 is no escape of RE2")]
    [InlineData(@"\8", @"'\8' at character 1 is a back reference")]
    [InlineData(@"\x4", @"'\x4' at character 1 is no character: write \x41 or \x{1F600}")]
    [InlineData(@"\x{110000}", @"'\x{110000}' at character 1 is no character")]
    [InlineData(@"\x{}", @"'\x{}' at character 1 is no character")]
    [InlineData("(?P<n>a)(?P<n>b)", "'(?P<n>' at character 9 has the name of another group: choose another one")]
    [InlineData("(?P<n-x>a)", "'(?P<n-x>' at character 1 has no valid name: use letters, digits and '_' between '<' and '>'")]
    [InlineData("(?P<>a)", "'(?P<>' at character 1 has no valid name")]
    public void Invalid_patterns_are_refused_with_the_place_and_what_to_do(string pattern, string expected)
    {
        Assert.Null(RegularExpression.Parse(pattern, out string? error));
        Assert.StartsWith(expected, error);
    }

    [Fact]
    public void Deep_groups_and_large_classes_are_refused()
    {
        Assert.NotNull(RegularExpression.Parse(Nested(200), out _));
        Assert.Null(RegularExpression.Parse(Nested(201), out string? error));
        Assert.Contains("is nested too deeply: use at most 200 groups inside each other", error);
        foreach (
            string classes in (string[])[Many(@"[^\pL]"), $"[{Many(@"\PL")}]", "(?i)" + Many("[^\\pL]"), "(?i)" + Many(@"[\x{0}-\x{FFFF}]")]
        )
        {
            Assert.Null(RegularExpression.Parse(classes, out error));
            Assert.StartsWith("the pattern has too many large classes", error);
        }

        static string Many(string text) => string.Concat(Enumerable.Repeat(text, 5_000));

        static string Nested(int groups) => new string('(', groups) + "a" + string.Concat(Enumerable.Repeat("|b)*", groups));
    }

    /// <summary>A client may list its topics instead of naming what they have in common.</summary>
    [Fact]
    public void A_pattern_as_long_as_a_request_allows_is_accepted()
    {
        string[] topics = [.. Enumerable.Range(0, 3_000).Select(number => $"topic-{number}")];
        RegularExpression? expression = RegularExpression.Parse(string.Join('|', topics), out _);
        Assert.NotNull(expression);
        Assert.True(expression.IsMatch("topic-2999"));
        Assert.False(expression.IsMatch("topic-3000"));
        Assert.NotNull(RegularExpression.Parse(string.Join('|', Enumerable.Repeat("a", 16_384)), out _));
    }

    [Theory]
    [InlineData("(a*)*b")]
    [InlineData("(a|a)*b")]
    [InlineData("(a+)+b")]
    [InlineData("(.*)(.*)(.*)(.*)(.*)b")]
    [InlineData("((a?){20}a{20})*b")]
    public void Each_character_visits_each_state_at_most_once(string pattern)
    {
        PatternProgram program = RegularExpression.Parse(pattern, out _)!.Program;
        string text = new('a', 10_000);
        Assert.False(PatternMatcher.IsMatch(program, text, out long steps));
        Assert.InRange(steps, text.Length, (text.Length + 1L) * program.Instructions.Length);
        Assert.True(PatternMatcher.IsMatch(program, text + "b", out _));
    }

    [Fact]
    public void Random_patterns_match_as_in_NET()
    {
        Gen<string> atom = OneOf("a", "b", "c", "ab", ".", "[ab]", "[^a]", @"\w", @"\d", "^", @"\b", @"\B", "(?i:A)", "");
        Gen<string> pattern = Gen.Recursive<string>(
            (depth, inner) =>
                depth > 3
                    ? atom
                    : Gen.Frequency(
                        (2, atom),
                        (3, Gen.Select(inner, inner, (first, second) => first + second)),
                        (1, Gen.Select(inner, inner, (first, second) => $"(?:{first}|{second})")),
                        (2, Gen.Select(inner, OneOf("*", "+", "?", "{2}", "{1,3}", "{2,}", "*?"), (item, times) => $"(?:{item}){times}"))
                    )
        );
        Gen<string> input = OneOf("a", "b", "c", "A", "1", "-").Array[0, 8].Select(string.Concat);
        // Sample would take only its first case from the seed.
        PCG random = PCG.Parse("0000KOIPi5b3");
        for (int i = 0; i < 500; i++)
        {
            string text = pattern.Generate(random, null, out _);
            var expected = new Regex($@"\A(?:{text})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
            RegularExpression actual = RegularExpression.Parse(text, out _)!;
            foreach (string each in input.Array[8].Generate(random, null, out _))
                Assert.True(expected.IsMatch(each) == actual.IsMatch(each), $"{text} on {each}");
        }
    }

    private static Gen<string> OneOf(params string[] texts) => Gen.Int[0, texts.Length - 1].Select(index => texts[index]);

    private static IEnumerable<string> Texts(string field) =>
        field
            .Split(' ')
            .Where(text => !text.Contains('∅'))
            .Select(text => text.Replace("ε", "").Replace('␊', '\n').Replace('␠', ' ').Replace('Ⓚ', '\u212A'));
}
