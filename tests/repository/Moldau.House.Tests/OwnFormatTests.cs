using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>Checks that what Moldau adds to Kafka's formats is declared in one place.</summary>
public sealed partial class OwnFormatTests
{
    private const string Catalog = "src/core/Moldau.Protocol/OwnState";

    [Fact]
    public void Code_takes_the_names_of_files_objects_and_keys_from_the_catalog()
    {
        ILookup<bool, (string Path, string Text)> sources = Sources()
            .ToLookup(static each => each.Path.StartsWith(Catalog, StringComparison.Ordinal));
        HashSet<string> names =
        [
            .. sources[true].SelectMany(static each => Constant().Matches(each.Text)).Select(static each => each.Value),
        ];
        Assert.Contains("\"moldau.promises\"", names);
        Assert.Empty(
            from source in sources[false]
            from Match literal in Literal().Matches(source.Text)
            where names.Contains(literal.Value)
            select $"{source.Path}: {literal.Value}"
        );
    }

    [Fact]
    public void Only_generated_code_encodes_tagged_fields() =>
        Assert.Empty(
            from source in Sources()
            where !source.Path.StartsWith("src/core/Moldau.Protocol", StringComparison.Ordinal) && RawTag().IsMatch(source.Text)
            select source.Path
        );

    private static IEnumerable<(string Path, string Text)> Sources() =>
        from file in Directory.EnumerateFiles(Path.Join(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
        let path = Path.GetRelativePath(Repository.Root, file).Replace('\\', '/')
        where !path.Contains("/obj/", StringComparison.Ordinal)
        select (path, File.ReadAllText(file));

    [GeneratedRegex("(?<= = )\"[^\"]+\"(?=;)")]
    private static partial Regex Constant();

    [GeneratedRegex("\"[^\"\\s]+\"")]
    private static partial Regex Literal();

    [GeneratedRegex(@"\bUnknownTags?\b(?! = null)")]
    private static partial Regex RawTag();
}
