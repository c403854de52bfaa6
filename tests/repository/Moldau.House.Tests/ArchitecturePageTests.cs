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

        Assert.Equal(SourceProject.All.Select(static project => project.Name), listed.Order(StringComparer.Ordinal));
        Assert.Empty(
            from project in SourceProject.All
            from reference in project.References
            where listed.IndexOf(reference.Name) > listed.IndexOf(project.Name)
            select $"{project.Name} is listed above {reference.Name}"
        );
    }

    // Only the first column, which may name several projects.
    [GeneratedRegex(@"(?<=^\| [^|]*)`(Moldau[\w.]*)`", RegexOptions.Multiline)]
    private static partial Regex ListedProject();
}
