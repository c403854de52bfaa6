using System.Xml.Linq;

namespace Moldau.House.Tests;

/// <summary>Represents a project in <c>src</c>, as its project file describes it.</summary>
internal sealed class SourceProject(string name)
{
    private readonly XDocument file = XDocument.Parse(Repository.Read($"src/{name}/{name}.csproj"));

    public static IReadOnlyList<SourceProject> All { get; } =
    [
        .. from folder in Directory.GetDirectories(Path.Combine(Repository.Root, "src")).Order(StringComparer.Ordinal)
        let project = Path.GetFileName(folder)
        where File.Exists(Path.Combine(folder, $"{project}.csproj"))
        select new SourceProject(project),
    ];

    public string Name => name;

    public string PackageId => Property("PackageId") ?? name;

    public bool IsUserPackage => Property("IsUserPackage") == "true";

    public bool IsUserLibrary => IsUserPackage && Property("PackAsTool") != "true";

    public bool IsInternalPackage => !IsUserPackage && Property("IsPackable") != "false" && Property("IsRoslynComponent") != "true";

    public bool HasProjectReferences => file.Descendants("ProjectReference").Any();

    public bool UsesPackage(string id) => file.Descendants("PackageReference").Any(item => (string?)item.Attribute("Include") == id);

    private string? Property(string property) => file.Descendants(property).SingleOrDefault()?.Value;
}
