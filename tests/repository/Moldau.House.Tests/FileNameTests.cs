using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>Checks that the repository can be cloned on Windows and macOS.</summary>
public sealed partial class FileNameTests
{
    // Not part of the repository.
    private static readonly string[] Ignored =
    [
        ".git",
        ".vs",
        "bin",
        "obj",
        "out",
        "artifacts",
        "node_modules",
        "TestResults",
        "moldau-data",
    ];

    [Fact]
    public void No_two_paths_differ_in_case_only() =>
        Assert.Empty(
            PathsIn(Repository.Root)
                .GroupBy(static path => path, StringComparer.OrdinalIgnoreCase)
                .Where(static same => same.Count() > 1)
                .Select(static same => same.Key)
                .ToArray()
        );

    [Fact]
    public void No_file_has_a_name_that_Windows_forbids() =>
        Assert.Empty(PathsIn(Repository.Root).Where(static path => Forbidden().IsMatch(Path.GetFileName(path))).ToArray());

    private static IEnumerable<string> PathsIn(string folder) =>
        Directory
            .EnumerateFileSystemEntries(folder)
            .Where(static path => !Ignored.Contains(Path.GetFileName(path)))
            .SelectMany(static path => (Directory.Exists(path) ? PathsIn(path) : Enumerable.Empty<string>()).Prepend(path));

    [GeneratedRegex("""^(con|prn|aux|nul|com\d|lpt\d)(\.|$)|[<>:"\\|?*\x00-\x1f]|[. ]$""", RegexOptions.IgnoreCase)]
    private static partial Regex Forbidden();
}
