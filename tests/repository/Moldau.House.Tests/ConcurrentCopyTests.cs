using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>
/// LINQ copies a collection by asking for its count and then for its items, which fails if another thread changes it in between. A
/// concurrent dictionary's own ToArray is atomic.
/// </summary>
public sealed partial class ConcurrentCopyTests
{
    [Fact]
    public void No_concurrent_dictionary_is_sorted_or_copied_by_LINQ()
    {
        Dictionary<string, string> sources = Repository.SourceFiles("src").ToDictionary(static file => file, Repository.Read);
        Assert.Empty(
            from source in sources
            from declared in Declaration().Matches(source.Value)
            let name = declared.Groups["name"].Value
            from user in declared.Groups["property"].Success
                ? sources.Where(each => ProjectOf(each.Key) == ProjectOf(source.Key))
                : [source]
            where Regex.IsMatch(user.Value, $@"\b{name}\s*\.(Order\w*|ToList)\(")
            select $"{user.Key}: call {name}.ToArray() first"
        );
    }

    private static string ProjectOf(string file) => file.Split('/', '\\')[1];

    [GeneratedRegex(@"ConcurrentDictionary<[^;={}]*>\?? (?<name>\w+)(?<property> \{)?|var (?<name>\w+) = new ConcurrentDictionary")]
    private static partial Regex Declaration();
}
