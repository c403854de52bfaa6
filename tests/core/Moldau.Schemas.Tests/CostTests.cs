using System.Text;

namespace Moldau.Schemas.Tests;

/// <summary>A schema of a stranger must not occupy a registry for long. Without limits, each of these takes minutes of CPU time.</summary>
public sealed class CostTests
{
    [Fact]
    public void Defaults_of_similar_records_inside_each_other()
    {
        string value = Repeat("{\"a\":", 300, "1") + new string('}', 300);
        string text =
            """{"type":"record","name":"T","fields":[{"name":"a","type":[{"type":"record","name":"A","fields":[{"name":"a","type":["A",{"type":"record","name":"B","fields":[{"name":"a","type":["A","B"]}]}]}]},"B"],"default":"""
            + value
            + "}]}";
        AssertQuick(() => ParsedSchema.Parse(SchemaType.Avro, text));
    }

    [Fact]
    public void Enumerations_with_many_values()
    {
        string one = $$"""{"enum":[{{string.Join(',', Enumerable.Range(0, 100_000))}}]}""";
        string two = $$"""{"enum":[{{string.Join(',', Enumerable.Range(1, 100_000))}}]}""";
        AssertQuick(() => Compare(SchemaType.Json, one, two));
    }

    [Theory]
    [InlineData("aN$")]
    [InlineData("(?!x)(a+)+N$")]
    public void Patterns_for_many_properties(string pattern)
    {
        string patterns = string.Join(',', Enumerable.Range(0, 20_000).Select(i => $"\"{pattern.Replace("N", $"{i}")}\":true"));
        string names = string.Join(',', Enumerable.Range(0, 20_000).Select(static i => $"\"{new string('a', 30)}{i}b\":true"));
        AssertQuick(() => Compare(SchemaType.Json, $$$"""{"patternProperties":{{{{patterns}}}}}""", $$$"""{"properties":{{{{names}}}}}"""));
    }

    [Fact]
    public void A_oneof_that_loses_many_fields()
    {
        string fields = string.Join(' ', Enumerable.Range(1, 50_000).Select(static i => $"int32 f{i}={i};"));
        AssertQuick(() =>
            Compare(SchemaType.Protobuf, $"message M {{ oneof o {{ {fields} }} }}", "message M { oneof o { int32 x = 60000; } }")
        );
    }

    private static void Compare(SchemaType type, string old, string changed) =>
        ParsedSchema.Parse(type, changed).FindDifferences(ParsedSchema.Parse(type, old));

    private static string Repeat(string part, int times, string end) =>
        new StringBuilder(part.Length * times).Insert(0, part, times).Append(end).ToString();

    private static void AssertQuick(Action action)
    {
        Exception? error = null;
        (TimeSpan time, _) = ThreadCost.Measure(() => error = Record.Exception(action));
        // The schema may be refused.
        Assert.True(error is null or SchemaException, $"{error}");
        Assert.InRange(time, TimeSpan.Zero, TimeSpan.FromSeconds(45));
    }
}
