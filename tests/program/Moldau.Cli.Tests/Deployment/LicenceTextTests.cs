using System.Text.Json.Nodes;
using System.Xml.Linq;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment;

/// <summary>Checks what the notices of releases and images need, which are otherwise written only by the long tests.</summary>
public sealed class LicenceTextTests
{
    [Fact]
    public void Each_licence_of_a_package_in_the_program_has_a_text()
    {
        JsonNode assets = JsonNode.Parse(
            File.ReadAllText(Path.Join(RepositoryFolder.Root, "src", "Moldau", "obj", "project.assets.json"))
        )!;
        string packages = assets["packageFolders"]!.AsObject().First().Key;
        string[] licences =
        [
            .. from library in assets["libraries"]!.AsObject()
            where (string?)library.Value!["type"] == "package"
            from file in Directory.GetFiles(Path.Join(packages, (string?)library.Value!["path"]), "*.nuspec")
            from element in XDocument.Load(file).Descendants()
            where element.Name.LocalName == "license" && (string?)element.Attribute("type") == "expression"
            select element.Value,
        ];
        IEnumerable<string?> texts = Directory
            .GetFiles(Path.Join(RepositoryFolder.Root, "deploy", "packages", "licences"))
            .Select(Path.GetFileNameWithoutExtension);

        Assert.Equal(["Apache-2.0"], licences.Except(texts));
    }
}
