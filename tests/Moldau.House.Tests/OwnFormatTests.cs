using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>Checks that the manual lists what Moldau adds to Kafka's formats.</summary>
public sealed partial class OwnFormatTests
{
    private static readonly string Page = Repository.Read("docs/reference/files-and-tags.md");

    [Fact]
    public void Each_tagged_field_is_listed() =>
        AssertListed(Field().Matches(Repository.Read("src/Moldau.Protocol/Messages/OwnTags.cs")), "| ${tag} | `${name}` |");

    [Theory]
    [InlineData("src/Moldau.Storage/Checkpoints/MarkerFile.cs")]
    [InlineData("src/Moldau.Storage/LogStore.cs")]
    public void Each_marker_file_is_listed(string source) => AssertListed(Marker().Matches(Repository.Read(source)), "| `${name}");

    private static void AssertListed(MatchCollection found, string row)
    {
        Assert.NotEmpty(found);
        Assert.All(found.Select(match => match.Result(row)), static expected => Assert.Contains(expected, Page, StringComparison.Ordinal));
    }

    [GeneratedRegex(@"OwnField (?<name>\w+) = new\((?<tag>\w+)\)")]
    private static partial Regex Field();

    [GeneratedRegex("(MarkerFile|MarkedReplicas) .* = new\\(\"(?<name>[^\"]+)\"\\)")]
    private static partial Regex Marker();
}
