using System.Diagnostics;
using System.IO.Compression;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Installs the packages like a user: from a folder, outside the repository, with an empty package cache.</summary>
[Trait("category", "full")]
public sealed partial class PackageTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-packages-").FullName;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Feed => Path.Combine(folder, "feed");

    [Fact]
    [Trait("category", "long")]
    public async Task The_installed_tool_serves_the_installed_client()
    {
        await PackAsync("Moldau");
        await PackAsync("Moldau.Client");
        await DotnetAsync(
            "tool",
            "install",
            "moldau",
            "--version",
            VersionOf("moldau"),
            "--add-source",
            Feed,
            "--tool-path",
            Path.Combine(folder, "tools")
        );
        string notices = Assert.Single(
            Directory.GetFiles(Path.Combine(folder, "tools"), "THIRD-PARTY-NOTICES.txt", SearchOption.AllDirectories)
        );
        Assert.Contains("Spectre.Console", await File.ReadAllTextAsync(notices, Cancellation), StringComparison.Ordinal);
        string app = await BuildReadmeAsync("Moldau.Client");

        var tool = new MoldauProgram(Path.Combine(folder, "tools", OperatingSystem.IsWindows() ? "moldau.exe" : "moldau"));
        await using NodeProcess node = await NodeProcess.StartedAsync(
            tool,
            new NodeSetup(Path.Combine(folder, "node"), FreePorts.NextPair()),
            Cancellation
        );
        using Process reader = Process.Start(ChildProcess.Describe("dotnet", [app, node.Setup.Bootstrap]))!;
        try
        {
            Assert.Equal("written to greetings-0 at offset 0", await reader.StandardOutput.ReadLineAsync(Cancellation));
            Assert.Equal("hello", await reader.StandardOutput.ReadLineAsync(Cancellation));
        }
        finally
        {
            reader.Kill();
        }
    }

    [Fact]
    [Trait("category", "long")]
    public async Task The_installed_client_does_not_compile_a_null_array_as_memory()
    {
        await PackAsync("Moldau.Client");
        string app = await WriteProjectAsync(
            "Moldau.Client",
            """
            Moldau.Client.Producing.Producer<string, ReadOnlyMemory<byte>> producer = null!;
            byte[]? tombstone = args.Length > 0 ? [1] : null;
            await producer.ProduceAsync("alice", tombstone);
            """
        );

        Finished built = await TryDotnetAsync("build", app, "-p:RunAnalyzersDuringBuild=true");

        Assert.Contains("Program.cs(3,38): error MOLDAU100", built.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("category", "long")]
    public async Task A_program_with_the_installed_testing_package_runs_a_cluster()
    {
        await PackAsync("Moldau.Testing");
        string app = await BuildReadmeAsync("Moldau.Testing");
        using Process program = Process.Start(ChildProcess.Describe("dotnet", [app]))!;
        try
        {
            Assert.Equal("Order { Id = 42 }", await program.StandardOutput.ReadLineAsync(Cancellation));
            await program.WaitForExitAsync(Cancellation);
            Assert.Equal(0, program.ExitCode);
        }
        finally
        {
            program.Kill();
        }
    }

    [Fact]
    [Trait("category", "long")]
    public async Task The_program_in_the_manual_of_the_outbox_runs_with_the_installed_package()
    {
        const string Package = "Moldau.Client.EntityFrameworkCore";
        await PackAsync(Package);
        string app = await BuildExampleAsync(
            Package,
            "docs/dotnet/outbox.md",
            """
            <PackageReference Include="Microsoft.EntityFrameworkCore.Sqlite" Version="11.0.1" />
            <PackageReference Include="Microsoft.Extensions.Hosting" Version="11.0.1" />
            <Using Include="Microsoft.Extensions.DependencyInjection;Microsoft.Extensions.Hosting;Microsoft.Extensions.Logging" />
            """
        );
        await using var broker = new TemporaryNode();
        await broker.LaunchAsync(new Dictionary<string, string>());
        ProcessStartInfo start = ChildProcess.Describe("dotnet", [app, $"--ConnectionStrings:kafka={broker.Node.Setup.Bootstrap}"]);
        start.WorkingDirectory = folder;
        using Process shop = Process.Start(start)!;
        try
        {
            string? line;
            do line = await shop.StandardOutput.ReadLineAsync(Cancellation).AsTask().WaitAsync(Timeout, Cancellation);
            while (line?.Trim() is not (null or "Billing tea"));
            Assert.NotNull(line);
        }
        finally
        {
            shop.Kill();
        }
    }

    [Fact]
    [Trait("category", "long")]
    public async Task Packages_pin_each_other_and_have_symbols_and_no_relative_links()
    {
        await PackAsync("Moldau.Client");

        string version = VersionOf("Moldau.Client");
        XElement[] dependencies =
        [
            .. Manifest("Moldau.Client", "dependency").Where(static each => IdOf(each).StartsWith("Moldau.", StringComparison.Ordinal)),
        ];
        Assert.NotEmpty(dependencies);
        Assert.All(dependencies, each => Assert.Equal($"[{version}]", (string?)each.Attribute("version")));
        foreach (string package in dependencies.Select(IdOf).Append("Moldau.Client"))
        {
            Assert.Equal(
                package != "Moldau.Client",
                Manifest(package, "description").Single().Value.StartsWith("Internal to Moldau", StringComparison.Ordinal)
            );
            Assert.DoesNotMatch(@"\]\((?!https?:)", Read(package, "README.md"));
            using ZipArchive symbols = ZipFile.OpenRead(Path.Combine(Feed, $"{package}.{version}.snupkg"));
            Assert.Contains(symbols.Entries, entry => entry.Name == $"{package}.pdb");
        }

        Assert.Contains("Moldau's packages (`README.md`)", Read("Moldau.Protocol", "README.md"), StringComparison.Ordinal);

        static string IdOf(XElement dependency) => (string)dependency.Attribute("id")!;
    }

    [Fact]
    [Trait("category", "long")]
    public async Task A_release_outranks_the_development_build_and_links_to_the_repository()
    {
        Assert.SkipUnless(Path.Exists(Path.Combine(RepositoryFolder.Root, ".git")), "not on this machine: the sources are not a Git clone");
        await PackAsync("Moldau.Schemas");
        var development = Version.Parse(VersionOf("Moldau.Schemas"));
        Directory.Delete(Feed, recursive: true);

        await PackAsync(
            "Moldau.Schemas",
            $"-p:Version={development.ToString(3)}",
            "-p:IsRelease=true",
            "-p:RepositoryUrl=https://git.example/moldau.git"
        );

        var release = Version.Parse(VersionOf("Moldau.Schemas"));
        Assert.True(release > development, $"{release} does not outrank {development}");
        Assert.Matches(@"\]\(https://git\.example/moldau/blob/\w+/README\.md#packages\)", Read("Moldau.Schemas", "README.md"));
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private string VersionOf(string package) =>
        Path.GetFileNameWithoutExtension(Directory.GetFiles(Feed, $"{package}.0*.nupkg").Single())[(package.Length + 1)..];

    private string Read(string package, string file)
    {
        using ZipArchive archive = ZipFile.OpenRead(Path.Combine(Feed, $"{package}.{VersionOf(package)}.nupkg"));
        using var reader = new StreamReader(archive.GetEntry(file)!.Open());
        return reader.ReadToEnd();
    }

    private IEnumerable<XElement> Manifest(string package, string element) =>
        XDocument.Parse(Read(package, $"{package}.nuspec")).Descendants().Where(each => each.Name.LocalName == element);

    private Task PackAsync(string project, params string[] options) =>
        DotnetAsync([
            "pack",
            Path.Combine(RepositoryFolder.Root, FolderOf(project)),
            "-c",
            RepositoryFolder.Configuration,
            "--no-build",
            "-o",
            Feed,
            .. options,
        ]);

    private Task<string> BuildReadmeAsync(string package) => BuildExampleAsync(package, $"{FolderOf(package)}/README.md");

    private static string FolderOf(string project) =>
        Path.GetRelativePath(
            RepositoryFolder.Root,
            Path.GetDirectoryName(
                Directory.GetFiles(Path.Combine(RepositoryFolder.Root, "src"), $"{project}.csproj", SearchOption.AllDirectories)[0]
            )!
        );

    /// <summary>Builds a program from the first example of a page. Its first argument replaces the address of the broker.</summary>
    private async Task<string> BuildExampleAsync(string package, string page, string items = "")
    {
        string readme = await File.ReadAllTextAsync(Path.Combine(RepositoryFolder.Root, page), Cancellation),
            code = Example().Match(readme).Groups[1].Value.Replace("\"127.0.0.1:9092\"", "args[0]", StringComparison.Ordinal),
            app = await WriteProjectAsync(package, code, items);
        await DotnetAsync("build", app, "-o", Path.Combine(app, "out"));
        return Path.Combine(app, "out", "app.dll");
    }

    private async Task<string> WriteProjectAsync(string package, string code, string items = "")
    {
        string app = Path.Combine(folder, "app");
        Directory.CreateDirectory(app);
        await File.WriteAllTextAsync(Path.Combine(app, "Program.cs"), code, Cancellation);
        await File.WriteAllTextAsync(
            Path.Combine(app, "nuget.config"),
            $"""<configuration><packageSources><add key="packed" value="{Feed}" /></packageSources></configuration>""",
            Cancellation
        );
        await File.WriteAllTextAsync(
            Path.Combine(app, "app.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net11.0</TargetFramework><Nullable>enable</Nullable><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
              <ItemGroup><PackageReference Include="{package}" Version="{VersionOf(package)}" />{items}</ItemGroup>
            </Project>
            """,
            Cancellation
        );
        return app;
    }

    private async Task DotnetAsync(params string[] arguments) => (await TryDotnetAsync(arguments)).Succeeded();

    private Task<Finished> TryDotnetAsync(params string[] arguments)
    {
        Dictionary<string, string> environment = new()
        {
            ["NUGET_PACKAGES"] = Path.Combine(folder, "packages"),
            // SDK servers that keep running would hold the folder and the pipes of this process.
            ["MSBUILDDISABLENODEREUSE"] = "1",
            ["UseSharedCompilation"] = "false",
            // In a compiler that has just started, analyzers and profiles take most of the time.
            ["RunAnalyzersDuringBuild"] = "false",
            ["DOTNET_TieredPGO"] = "0",
        };
        return ChildProcess.RunAsync("dotnet", arguments, environment: environment, timeout: Timeout, token: Cancellation);
    }

    [GeneratedRegex("```csharp\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Example();
}
