using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>The part of the house style that a program can check.</summary>
public sealed partial class TidyTests
{
    private const int MethodLinesMax = 90;

    [Fact]
    public void Methods_of_the_product_are_short()
    {
        string[] longMethods =
        [
            .. from file in Repository.SourceFiles("src")
            from method in MethodBody().Matches(Repository.Read(file))
            let lines = method.Groups["line"].Captures.Count
            where lines > MethodLinesMax
            select $"{file}: {method.Groups["head"].Value.Trim()}: {lines} lines",
        ];
        Assert.Empty(longMethods);
    }

    [Fact]
    public void Sources_contain_no_TODO_comments()
    {
        string[] marks = Repository
            .SourceFiles("src", "tests", "bench")
            .Where(file => !file.EndsWith("TidyTests.cs", StringComparison.Ordinal))
            .SelectMany(file => Repository.Read(file).Split('\n').Select((line, index) => (file, line, index)))
            .Where(entry => Promise().IsMatch(entry.line))
            .Select(entry => $"{entry.file}:{entry.index + 1}: {entry.line.Trim()}")
            .ToArray();
        Assert.Empty(marks);
    }

    [Fact]
    public void No_type_is_named_Manager_Helper_Util_or_Impl()
    {
        string[] named = Repository
            .SourceFiles("src", "tests", "bench")
            .SelectMany(file => VagueType().Matches(Repository.Read(file)).Select(match => $"{file}: {match.Value.Trim()}"))
            .ToArray();
        Assert.Empty(named);
    }

    /// <summary>Two names that differ by one letter are two jobs of which one has no name.</summary>
    [Fact]
    public void No_two_types_of_a_project_differ_by_a_final_s()
    {
        // Released as parts of the client's public API.
        string[] released = ["RecordHeaders"];
        var types = Repository
            .SourceFiles("src", "tests", "bench")
            .SelectMany(file =>
                TypeName().Matches(Repository.Read(file)).Select(match => (Project: ProjectOf(file), Name: match.Groups["name"].Value))
            )
            .ToHashSet();
        Assert.Empty(types.Where(type => types.Contains((type.Project, type.Name + "s"))).Select(type => type.Name + "s").Except(released));

        static string ProjectOf(string file) => string.Join('/', file.Split('/').Take(char.IsLower(file.Split('/')[1][0]) ? 3 : 2));
    }

    [Fact]
    public void Every_project_in_src_has_a_readme() =>
        Assert.DoesNotContain(Repository.Projects("src").Values, static folder =>
            !File.Exists(Path.Combine(Repository.Root, folder, "README.md"))
        );

    // The formatter puts the braces of the members of a type, and only those, behind four blanks.
    [GeneratedRegex(@"^(?<head>.*)\n    \{\n(?:(?<line>(?:     .*)?)\n)*?    \}$", RegexOptions.Multiline)]
    private static partial Regex MethodBody();

    [GeneratedRegex(@"\b(TODO|FIXME|HACK|XXX)\b|NotImplementedException")]
    private static partial Regex Promise();

    [GeneratedRegex(@"^(?! *//).*\b(class|struct|record|enum|interface) (?<name>[A-Z]\w+)", RegexOptions.Multiline)]
    private static partial Regex TypeName();

    [GeneratedRegex(@"\b(class|struct|record|interface) \w*(Manager|Helpers?|Utils?|Impl)\b")]
    private static partial Regex VagueType();
}
