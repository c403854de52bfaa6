namespace Moldau.House.Tests;

/// <summary>Checks that each package is either one for users or says that it is internal.</summary>
public sealed class PackageRuleTests
{
    private const string InternalNotice = "This package is internal to Moldau";

    [Fact]
    public void The_manual_lists_exactly_the_packages_for_users()
    {
        string section = Repository.Read("docs/start/install.md").Split("\n## Packages\n")[1].Split("\n## ")[0];
        Assert.Equal(
            SourceProject.All.Where(static project => project.IsUserPackage).Select(static project => project.PackageId).Order(),
            section
                .Split('\n')
                .Where(static line => line.StartsWith("| [`", StringComparison.Ordinal))
                .Select(static line => line.Split('`')[1])
                .Order()
        );
    }

    [Fact]
    public void Exactly_the_internal_packages_say_so_in_their_README() =>
        Assert.All(SourceProject.All, static project =>
            Assert.True(
                project.IsInternalPackage
                    == Repository.Read($"{project.Folder}/README.md").Contains(InternalNotice, StringComparison.Ordinal),
                $"The README of {project.Name} must {(project.IsInternalPackage ? "" : "not ")}say: {InternalNotice}"
            )
        );

    [Fact]
    public void Every_library_for_users_has_the_public_API_analyzer() =>
        Assert.Empty(
            from project in SourceProject.All
            where project.IsUserLibrary && !project.UsesPackage("Microsoft.CodeAnalysis.PublicApiAnalyzers")
            select project.Name
        );
}
