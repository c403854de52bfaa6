using System.Xml.Linq;

namespace Moldau.House.Tests;

/// <summary>Represents a project in <c>src</c>, as its project file describes it.</summary>
internal sealed class SourceProject(string name, string folder)
{
    private readonly XDocument file = XDocument.Parse(Repository.Read($"{folder}/{name}.csproj"));

    public static IReadOnlyList<SourceProject> All { get; } =
    [.. Repository.Projects("src").Select(static project => new SourceProject(project.Key, project.Value))];

    public string Name => name;

    /// <summary>Gets the project's folder, relative to the repository.</summary>
    public string Folder => folder;

    public string PackageId => Property("PackageId") ?? name;

    public bool IsUserPackage => Property("IsUserPackage") == "true";

    public bool IsUserLibrary => IsUserPackage && Property("PackAsTool") != "true";

    public bool IsInternalPackage => !IsUserPackage && Property("IsPackable") != "false" && Property("IsRoslynComponent") != "true";

    public IEnumerable<SourceProject> References =>
        Includes("ProjectReference").Select(static path => Named(Path.GetFileNameWithoutExtension(path)));

    public static SourceProject Named(string name) => All.Single(project => project.Name == name);

    public bool UsesPackage(string id) => Includes("PackageReference").Contains(id);

    /// <summary>Returns what the items of a type include.</summary>
    public IEnumerable<string> Includes(string itemType) =>
        file.Descendants(itemType).Attributes("Include").Select(static item => item.Value);

    private string? Property(string property) => file.Descendants(property).SingleOrDefault()?.Value;
}
