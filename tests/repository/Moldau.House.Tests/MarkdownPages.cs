using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>Finds and reads the Markdown pages of the repository.</summary>
internal static partial class MarkdownPages
{
    private static readonly string[] Generated = [".git", "artifacts", "bin", "node_modules", "obj", "out", "TestResults"];

    /// <summary>Gets the paths of all pages, relative to the repository.</summary>
    public static IReadOnlyList<string> All { get; } =
    [.. In(Repository.Root).Select(static page => Path.GetRelativePath(Repository.Root, page).Replace('\\', '/'))];

    /// <summary>Returns the text of a page without its code blocks.</summary>
    public static string ReadProse(string page) => CodeBlock().Replace(Repository.Read(page), "");

    /// <summary>Returns the headings of a page.</summary>
    public static IEnumerable<string> Headings(string page) =>
        Heading().Matches(ReadProse(page)).Select(static match => match.Groups[1].Value.Trim());

    private static IEnumerable<string> In(string folder) =>
        Directory
            .EnumerateDirectories(folder)
            .Where(static child => !Generated.Contains(Path.GetFileName(child)))
            .SelectMany(In)
            .Concat(Directory.EnumerateFiles(folder, "*.md"));

    [GeneratedRegex("^ *```.*?^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex("^#+ (.*)$", RegexOptions.Multiline)]
    private static partial Regex Heading();
}
