using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>Pages that explain the code name only what exists.</summary>
public sealed partial class DocumentationTests
{
    [Fact]
    public void Files_types_and_links_in_the_pages_for_developers_exist()
    {
        string[] sources = [.. Repository.SourceFiles("src", "tests", "bench")];
        HashSet<string> words = [.. sources.SelectMany(file => Word().Matches(Repository.Read(file)).Select(match => match.Value))];
        words.UnionWith(
            Directory
                .EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.csproj", SearchOption.AllDirectories)
                .SelectMany(file => Word().Matches(File.ReadAllText(file)).Select(match => match.Value))
        );
        string[] pages =
        [
            "ARCHITECTURE.md",
            "CONTRIBUTING.md",
            "src/RECIPES.md",
            "src/README.md",
            .. SourceProject.All.Select(static project => $"{project.Folder}/README.md").Where(NamesNoGeneratedCode),
        ];
        string[] broken =
        [
            .. pages.SelectMany(page =>
                Code()
                    .Matches(Repository.Read(page))
                    .Select(match => match.Groups[1].Value)
                    .Where(name => !Exists(name, sources, words))
                    .Select(name => $"{page}: {name}")
            ),
        ];
        Assert.True(broken.Length == 0, string.Join(Environment.NewLine, broken));
    }

    [Fact]
    public void The_client_guide_starts_with_the_example_that_the_package_tests_run()
    {
        Assert.Equal(FirstExample("src/client/Moldau.Client/README.md"), FirstExample("docs/dotnet/producer-consumer.md"));

        static string FirstExample(string page) => Repository.Read(page).Split("```csharp")[1].Split("```")[0];
    }

    [Fact]
    public void The_example_of_exactly_once_processing_is_the_one_that_the_tests_of_the_client_run() =>
        Assert.Contains(
            Repository.Read("tests/client/Moldau.Client.Tests/Transactions/CopyJob.cs").Trim(),
            Repository.Read("docs/dotnet/transactions.md"),
            StringComparison.Ordinal
        );

    [Fact]
    public void The_example_of_a_simulated_test_is_one_that_runs() =>
        Assert.Contains(
            Repository
                .Read("tests/testing/Moldau.Testing.Tests/Simulated/BillingTests.cs")
                .Replace("[Collection(nameof(Simulations))]\n", "", StringComparison.Ordinal)
                .Trim(),
            Repository.Read("docs/dotnet/testing.md"),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("README")]
    [InlineData("operators")]
    [InlineData("testing")]
    public void The_examples_of_stream_processing_are_ones_that_run(string page)
    {
        string tests = Unindented(Repository.Read("tests/client/Moldau.Streams.Tests/ManualTests.cs"));
        string[] examples = Repository.Read($"docs/dotnet/streams/{page}.md").Split("```csharp")[1..];
        Assert.NotEmpty(examples);
        Assert.All(examples, example => Assert.Contains(Unindented(example.Split("```")[0]), tests, StringComparison.Ordinal));

        static string Unindented(string code) => string.Join('\n', code.Split('\n', StringSplitOptions.TrimEntries));
    }

    [Fact]
    public void The_test_in_the_README_is_one_that_runs()
    {
        string test = string.Join(
            '\n',
            Repository
                .Read("examples/Shop.XUnit/OrderTests.cs")
                .Split('\n')
                .SkipWhile(static line => !line.Contains("StartAsync(nodes: 3)", StringComparison.Ordinal))
                .TakeWhile(static line => line.Trim() != "}")
                .Select(static line => line.Trim())
        );
        Assert.Contains($"```csharp\n{test}\n```", Repository.Read("README.md"), StringComparison.Ordinal);
    }

    private static bool NamesNoGeneratedCode(string page) => page != "src/core/Moldau.Protocol.Generator/README.md";

    private static bool Exists(string name, string[] sources, HashSet<string> words) =>
        name.EndsWith(".cs", StringComparison.Ordinal)
            ? sources.Any(file => file.EndsWith(name, StringComparison.Ordinal))
            : name.Split('.', '<', '>', ',', ' ').Where(IsTypeOrMember).All(words.Contains);

    // Not the T of a generic type, nor a keyword such as the byte of ReadOnlyMemory<byte>.
    private static bool IsTypeOrMember(string part) => part.Length > 1 && char.IsAsciiLetterUpper(part[0]);

    // Files and names of types and members; commands, keys and values are written otherwise.
    [GeneratedRegex(@"`([\w/]+\.cs|[A-Z][a-z]+[A-Z]\w*(?:\.[A-Z]\w+)*(?:<[\w, ]+>)?)`")]
    private static partial Regex Code();

    [GeneratedRegex(@"\b[A-Z]\w+\b")]
    private static partial Regex Word();
}
