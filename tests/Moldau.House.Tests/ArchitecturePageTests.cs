using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>Compares the table of projects in src/README.md with the project files.</summary>
public sealed partial class ArchitecturePageTests
{
    [Fact]
    public void The_table_lists_every_project_below_those_that_it_references()
    {
        string table = Repository.Read("src/README.md").Split("| project | content |")[1].Split("| folder of")[0];
        List<string> listed = [.. ListedProject().Matches(table).Select(static match => match.Groups[1].Value)];
        string[] projects =
        [
            .. Directory
                .GetDirectories(Path.Join(Repository.Root, "src"))
                .Select(static folder => Path.GetFileName(folder))
                .Where(static project => File.Exists(Path.Join(Repository.Root, "src", project, $"{project}.csproj"))),
        ];

        Assert.Equal(projects.Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
        Assert.Empty(
            from project in projects
            from Match reference in Reference().Matches(Repository.Read($"src/{project}/{project}.csproj"))
            where listed.IndexOf(reference.Groups[1].Value) > listed.IndexOf(project)
            select $"{project} is listed above {reference.Groups[1].Value}"
        );
    }

    // Only the first column, which may name several projects.
    [GeneratedRegex(@"(?<=^\| [^|]*)`(Moldau[\w.]*)`", RegexOptions.Multiline)]
    private static partial Regex ListedProject();

    [GeneratedRegex(@"<ProjectReference\s+Include=""[^""]*?([\w.]+)\.csproj""")]
    private static partial Regex Reference();
}
