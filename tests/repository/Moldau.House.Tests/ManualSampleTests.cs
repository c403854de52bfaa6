using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>Checks that the C# samples of the manual are compiled, so that a change of the API cannot break them unnoticed.</summary>
public sealed partial class ManualSampleTests
{
    /// <summary>Pages whose first sample is in no source file, because a test extracts it from the page, builds it and runs it.</summary>
    private static readonly string[] FirstSampleIsExtracted =
    [
        "docs/dotnet/outbox.md", // PackageTests of Moldau.Cli.Tests
        "docs/start/confluent-kafka.md", // SampleTests of Moldau.Compat
    ];

    [Fact]
    public void Every_CSharp_sample_of_the_manual_is_in_a_compiled_file()
    {
        string[] projects = [.. Repository.Projects("tests").Values, .. Repository.Projects("examples").Values];
        ILookup<string?, string> folders = Repository
            .SourceFiles("tests", "examples")
            .Where(file => projects.Any(project => file.StartsWith($"{project}/", StringComparison.Ordinal)))
            .ToLookup(Path.GetDirectoryName, static file => Normalize(Repository.Read(file)));
        (string Page, string Code)[] samples =
        [
            .. from page in MarkdownPages.All.Where(IsManual)
            from sample in Sample().Matches(Repository.Read(page)).Skip(FirstSampleIsExtracted.Contains(page) ? 1 : 0)
            select (page, sample.Groups[1].Value),
        ];
        Assert.NotEmpty(samples);

        string[] missing = [.. from sample in samples where !IsInOneFolder(sample.Code, folders) select $"{sample.Page}:\n{sample.Code}"];
        Assert.True(
            missing.Length == 0,
            string.Join('\n', ["Copy these samples to tests/repository/Moldau.Api.Tests/Manual:", .. missing])
        );
    }

    private static bool IsManual(string page) => page == "README.md" || page.StartsWith("docs/", StringComparison.Ordinal);

    /// <summary>
    /// Returns whether one file has the directives and the statements of a sample. The types and attributes that follow the statements
    /// may be in other files of the same folder, because several samples declare the same types.
    /// </summary>
    private static bool IsInOneFolder(string sample, ILookup<string?, string> folders)
    {
        string[] directives = [.. Directive().Matches(sample).Select(static directive => Normalize(directive.Value))];
        string[] parts = [.. DeclarationStart().Split(Directive().Replace(sample, "")).Select(Normalize)];
        return folders.Any(files =>
            files.Any(file => directives.All(file.Contains) && file.Contains(parts[0]))
            && parts[1..].All(declaration => files.Any(file => file.Contains(declaration)))
        );
    }

    private static string Normalize(string code) => Layout().Replace(code, "");

    [GeneratedRegex("```csharp\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Sample();

    [GeneratedRegex(@"^(using|namespace) [\w.]+;$", RegexOptions.Multiline)]
    private static partial Regex Directive();

    [GeneratedRegex(@"^(?=internal |\[)", RegexOptions.Multiline)]
    private static partial Regex DeclarationStart();

    // The formatter changes white space, and adds a trailing comma to an initializer that it breaks into lines.
    [GeneratedRegex(@"\s+|,(?=\s*\})")]
    private static partial Regex Layout();
}
