namespace Moldau.House.Tests;

/// <summary>Dependencies between projects point one way only; this table is the rule, and src/README.md tells it in words.</summary>
public sealed class DependencyRuleTests
{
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
    ];

    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["Moldau.Encodings"] = [],
        ["Moldau.Protocol"] = ["Moldau.Encodings", "Moldau.Protocol.Generator"],
        ["Moldau.Protocol.Generator"] = [],
        ["Moldau.Protocol.Golden"] = ["Moldau.Protocol"],
        ["Moldau.Runtime"] = ["Moldau.Protocol"],
        ["Moldau.Http"] = ["Moldau.Protocol", "Moldau.Runtime"],
        ["Moldau.Security"] = ["Moldau.Protocol"],
        ["Moldau.Schemas"] = ["Moldau.Encodings"],
        ["Moldau.Registry"] = ["Moldau.Schemas"],
        ["Moldau.Raft"] = ["Moldau.Protocol"],
        ["Moldau.Metadata"] = ["Moldau.Protocol", "Moldau.Security"],
        ["Moldau.Insight"] = ["Moldau.Protocol"],
        ["Moldau.Coordinators"] = ["Moldau.Protocol", "Moldau.Insight"],
        ["Moldau.Replication"] = ["Moldau.Protocol"],
        ["Moldau.Tiering"] = ["Moldau.Protocol"],
        ["Moldau.ObjectStores"] = ["Moldau.Runtime", "Moldau.Storage"],
        ["Moldau.ObjectStores.S3"] = ["Moldau.ObjectStores"],
        ["Moldau.ObjectStores.Azure"] = ["Moldau.ObjectStores"],
        ["Moldau.Storage"] = ["Moldau.Protocol", "Moldau.Replication", "Moldau.Runtime"],
        ["Moldau.Simulation"] = ["Moldau.Protocol", "Moldau.Runtime", "Moldau.Storage", "Moldau.ObjectStores"],
        ["Moldau.Client"] = ["Moldau.Protocol", "Moldau.Runtime", "Moldau.Security"],
        ["Moldau.Client.Hosting"] = ["Moldau.Client"],
        ["Moldau.Client.EntityFrameworkCore"] = ["Moldau.Client.Hosting"],
        ["Moldau.Client.EntityFrameworkCore.AspNetCore"] = ["Moldau.Client.EntityFrameworkCore"],
        ["Moldau.Client.Schemas"] = ["Moldau.Client", "Moldau.Schemas"],
        ["Moldau.Client.ApacheAvro"] = ["Moldau.Client.Schemas"],
        ["Moldau.Client.CloudEvents"] = ["Moldau.Client"],
        ["Moldau.Connect"] = ["Moldau.Client", "Moldau.Client.Schemas"],
        ["Moldau.Connect.Postgres"] = ["Moldau.Connect"],
        ["Moldau.Streams"] = ["Moldau.Client"],
        ["Moldau.Streams.Hosting"] = ["Moldau.Client.Hosting", "Moldau.Streams"],
        ["Moldau.Connect.Sinks"] = ["Moldau.Connect", "Moldau.ObjectStores", "Moldau.Tables"],
        ["Moldau.ServiceSupport"] = ["Moldau.Client", "Moldau.Metadata"],
        ["Moldau.Tables"] = ["Moldau.Client", "Moldau.Client.Schemas", "Moldau.ObjectStores", "Moldau.ServiceSupport"],
        ["Moldau.Registry.Store"] = ["Moldau.Client", "Moldau.Registry", "Moldau.ServiceSupport"],
        ["Moldau.Declarative"] = ["Moldau.Client", "Moldau.Metadata"],
        ["Moldau.Mirroring"] = ["Moldau.Client", "Moldau.Declarative"],
        ["Moldau.Operations"] =
        [
            "Moldau.Mirroring",
            "Moldau.Client",
            "Moldau.Client.Schemas",
            "Moldau.Declarative",
            "Moldau.Insight",
            "Moldau.Registry.Store",
            "Moldau.Tables",
        ],
        ["Moldau.Broker"] =
        [
            "Moldau.Protocol",
            "Moldau.Runtime",
            "Moldau.Security",
            "Moldau.Insight",
            "Moldau.Raft",
            "Moldau.Metadata",
            "Moldau.Coordinators",
            "Moldau.Replication",
            "Moldau.Storage",
            "Moldau.ObjectStores",
            "Moldau.Tiering",
            "Moldau.Client",
            "Moldau.ServiceSupport",
        ],
        ["Moldau.Restore"] = ["Moldau.Broker"],
        ["Moldau.Mirroring.Service"] = ["Moldau.Broker", "Moldau.Client.Schemas", "Moldau.Mirroring", "Moldau.Registry.Store"],
        ["Moldau.Aspire.Hosting"] = [],
        ["Moldau.Hosting"] = ["Moldau.Broker", "Moldau.Http", "Moldau.ObjectStores"],
        ["Moldau.Web"] = ["Moldau.Client", "Moldau.Http", "Moldau.ServiceSupport"],
        ["Moldau.Connect.Hosting"] = ["Moldau.Connect", "Moldau.ServiceSupport", "Moldau.Web"],
        ["Moldau.Web.Services"] =
        [
            "Moldau.Broker",
            "Moldau.Client",
            "Moldau.Hosting",
            "Moldau.Http",
            "Moldau.Registry",
            "Moldau.Registry.Store",
            "Moldau.Web",
        ],
        ["Moldau.Web.Console"] = ["Moldau.Broker", "Moldau.Http", "Moldau.Operations", "Moldau.Web.Services"],
        ["Moldau.Testing"] =
        [
            "Moldau.Broker",
            "Moldau.Client",
            "Moldau.Declarative",
            "Moldau.Hosting",
            "Moldau.Simulation",
            "Moldau.Web.Services",
        ],
        ["Moldau.Testing.Connect"] = ["Moldau.Connect.Hosting", "Moldau.Testing"],
        ["Moldau"] =
        [
            "Moldau.Broker",
            "Moldau.Client",
            "Moldau.Client.Schemas",
            "Moldau.Connect.Hosting",
            "Moldau.Connect.Postgres",
            "Moldau.Connect.Sinks",
            "Moldau.Declarative",
            "Moldau.Hosting",
            "Moldau.Mirroring.Service",
            "Moldau.ObjectStores.Azure",
            "Moldau.ObjectStores.S3",
            "Moldau.Operations",
            "Moldau.Protocol.Golden",
            "Moldau.Registry",
            "Moldau.Registry.Store",
            "Moldau.Restore",
            "Moldau.Tables",
            "Moldau.Web.Console",
            "Moldau.Web.Services",
        ],
    };

    [Fact]
    public void Projects_depend_only_on_projects_that_the_table_allows()
    {
        Assert.Empty(
            from project in SourceProject.All
            from reference in project.References
            where !Allowed[project.Name].Contains(reference.Name)
            select $"{project.Name} may not depend on {reference.Name}"
        );
    }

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

    private static IEnumerable<string> AllReferences(string project) =>
        SourceProject.Named(project).References.SelectMany(static reference => AllReferences(reference.Name).Prepend(reference.Name));
}
