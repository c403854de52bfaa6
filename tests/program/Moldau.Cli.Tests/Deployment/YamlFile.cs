using Moldau.Processes;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Moldau.Cli.Tests.Deployment;

/// <summary>Reads the YAML files in the folder <c>deploy</c>.</summary>
internal static class YamlFile
{
    /// <summary>Returns the documents of a file.</summary>
    public static IReadOnlyList<YamlNode> Read(params string[] path) =>
        Parse(File.ReadAllText(Path.Combine([RepositoryFolder.Root, "deploy", .. path])));

    /// <summary>Returns the documents of a text.</summary>
    public static IReadOnlyList<YamlNode> Parse(string text)
    {
        var stream = new YamlStream();
        stream.Load(new MergingParser(new Parser(new StringReader(text))));
        return [.. stream.Documents.Select(static document => document.RootNode)];
    }

    /// <summary>Returns the texts of a list.</summary>
    public static IReadOnlyList<string> Texts(this YamlNode list) => [.. ((YamlSequenceNode)list).Select(static each => each.ToString())];
}
