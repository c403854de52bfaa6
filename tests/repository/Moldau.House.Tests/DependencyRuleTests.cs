namespace Moldau.House.Tests;

/// <summary>Checks that dependencies between projects point one way only, as src/README.md describes it.</summary>
public sealed class DependencyRuleTests
{
    /// <summary>The folders of <c>src</c>. A project uses only its own folder and those before it.</summary>
    private static readonly string[] Layers = ["core", "client", "shared", "connect", "server", "services", "tools", "testing", "Moldau"];

    private static readonly string[] PureCores =
    [
        "Moldau.Raft",
        "Moldau.Metadata",
        "Moldau.Coordinators",
        "Moldau.Replication",
        "Moldau.Security",
        "Moldau.Schemas",
        "Moldau.Registry",
        "Moldau.Insight",
        "Moldau.Tiering",
        "Moldau.Configuration",
    ];

    [Fact]
    public void Each_project_is_in_a_layer() => Assert.DoesNotContain(SourceProject.All, static project => LayerOf(project) < 0);

    [Fact]
    public void A_folder_uses_only_the_folders_before_it() =>
        Assert.Empty(
            from project in SourceProject.All
            from reference in project.References
            where LayerOf(reference) > LayerOf(project)
            select $"{project.Folder} may not depend on {reference.Folder}"
        );

    [Fact]
    public void A_pure_core_uses_only_formats_and_other_pure_cores() =>
        Assert.Empty(
            from core in PureCores
            from reference in SourceProject.Named(core).References
            where reference.Name is not ("Moldau.Protocol" or "Moldau.Encodings") && !PureCores.Contains(reference.Name)
            select $"{core} may not depend on {reference.Name}"
        );

    /// <summary>
    /// These would bring ASP.NET, Google.Protobuf or the SDK of a cloud, whose version can conflict with the user's, or have no package.
    /// </summary>
    [Theory]
    [InlineData("Moldau.Hosting", "Moldau.Web")]
    [InlineData("Moldau.Hosting", "Moldau.Schemas")]
    [InlineData("Moldau.Testing", "Moldau.Client.Schemas")]
    [InlineData("Moldau.Testing", "Moldau.Operations")]
    [InlineData("Moldau.Testing", "Moldau.ObjectStores.S3")]
    [InlineData("Moldau.Testing", "Moldau.ObjectStores.Azure")]
    public void A_package_with_nodes_brings_nothing_that_they_do_not_need(string package, string needless) =>
        Assert.DoesNotContain(needless, AllReferences(package));

    [Fact]
    public void The_broker_neither_serves_nor_sends_HTTP()
    {
        Assert.DoesNotContain("Moldau.Http", AllReferences("Moldau.Broker"));
        // These need no reference.
        string[] types = ["HttpClient", "HttpRequestMessage", "HttpListener"];
        Assert.DoesNotContain(
            Directory.EnumerateFiles(Path.Combine(Repository.Root, "src", "server", "Moldau.Broker"), "*.cs", SearchOption.AllDirectories),
            file => types.Any(File.ReadAllText(file).Contains)
        );
    }

    [Fact]
    public void A_pure_core_uses_only_packages_without_IO_and_is_guarded_by_the_banned_symbols()
    {
        string[] withoutIO = ["System.Security.Cryptography.Pkcs"];
        string props = Repository.Read("Directory.Build.props");
        foreach (string core in PureCores)
        {
            Assert.Empty(SourceProject.Named(core).Includes("PackageReference").Except(withoutIO));
            Assert.Contains($"'{core}'", props);
        }
    }

    /// <summary>The source generator runs while the protocol is compiled, and so cannot refer to it: both compile the parser of schemas.</summary>
    [Fact]
    public void No_project_compiles_the_sources_of_another_except_the_parser_of_the_generator() =>
        Assert.Equal(
            ["../Moldau.Protocol.Generator/Schema/*.cs"],
            from project in SourceProject.All
            from path in project.Includes("Compile")
            where path is ['.', '.', ..]
            select path
        );

    [Fact]
    public void Every_project_is_in_the_solution()
    {
        string solution = Repository.Read("Moldau.slnx");
        string[] missing = new[] { "src", "tests", "bench", "examples" }
            .SelectMany(folder => Directory.EnumerateFiles(Path.Combine(Repository.Root, folder), "*.csproj", SearchOption.AllDirectories))
            .Select(path => Path.GetRelativePath(Repository.Root, path).Replace('\\', '/'))
            // Benchmarks with peers, whose packages only they restore.
            .Where(path => !solution.Contains(path) && path is not "bench/Streams/Streamiz/StreamizQueries.csproj")
            .ToArray();
        Assert.Empty(missing);
    }

    private static int LayerOf(SourceProject project) => Array.IndexOf(Layers, project.Folder.Split('/')[1]);

    private static IEnumerable<string> AllReferences(string project) =>
        SourceProject.Named(project).References.SelectMany(static reference => AllReferences(reference.Name).Prepend(reference.Name));
}
