using System.Text;
using Moldau.Tables.Decoding;

namespace Moldau.Tables.Tests;

public sealed class JsonSkimmerTests
{
    [Theory]
    [InlineData("""{}""")]
    [InlineData("""{"a":null,"b":{"c":"}","d":"[\"1\",\"2\"]","e":[{"f":"\\"},[]]},"g":"\\\"{","h":-1.5}""")]
    [InlineData(""" { "a\"b" :  [ "]" , { } ] , "" : "" ,"op": true } """)]
    public void Skimming_finds_the_properties_that_parsing_finds_and_ends_at_any_cut(string text)
    {
        (byte[] json, List<string> parsed) = (Encoding.UTF8.GetBytes(text), []);
        for (var parts = new JsonParts(json); parts.MoveNext(); )
            parsed.Add(Show(parts.Name, parts.Value));
        Assert.Equal(parsed, Skim(json));
        for (int length = 0; length < json.Length; length++)
        {
            List<string> found = Skim(json.AsSpan(0, length));
            Assert.Equal(parsed.Take(found.Count), found);
        }
    }

    private static List<string> Skim(ReadOnlySpan<byte> json)
    {
        List<string> found = [];
        for (var parts = new JsonSkimmer(json); parts.MoveNext(); )
            found.Add(Show(parts.Name, parts.Value));
        return found;
    }

    private static string Show(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) =>
        $"{Encoding.UTF8.GetString(name)}={Encoding.UTF8.GetString(value).TrimEnd()}";
}
