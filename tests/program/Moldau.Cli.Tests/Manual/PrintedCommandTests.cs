using Moldau.Operations.Diagnosing;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Manual;

/// <summary>Parses each command line that a message, a help text, the doctor, the console or a page prints.</summary>
public sealed class PrintedCommandTests
{
    private static readonly string[] Generated = [".git", "artifacts", "bin", "node_modules", "obj", "out", "TestResults"];

    // Their literals that begin with the name of the program are parts of file formats.
    private static readonly string[] Formats = ["AvroContainer.cs", "ParquetFooter.cs", "SecretBox.cs"];

    [Fact]
    public void The_commands_in_messages_and_help_texts_parse() => AssertParse("src", "*.cs", PrintedCommand.InMessages, least: 400);

    [Fact]
    public void The_commands_that_are_built_from_words_parse() => AssertParse("src", "*.cs", PrintedCommand.Built, least: 100);

    [Fact]
    public void The_commands_of_the_doctor_parse_with_the_options_that_it_adds() =>
        AssertParse(
            "src/tools/Moldau.Operations",
            "*.cs",
            static source => PrintedCommand.Built(source).Select(AsDoctorPrints),
            least: 100
        );

    [Fact]
    public void The_commands_in_pages_parse() => AssertParse("", "*.md", PrintedCommand.InPage, least: 500);

    [Theory]
    [InlineData("*.service")]
    [InlineData("*.properties")]
    [InlineData("NOTES.txt")]
    public void The_commands_in_files_for_deployments_parse(string pattern) =>
        AssertParse("deploy", pattern, PrintedCommand.InScript, least: 1);

    [Theory]
    [InlineData("""Say("Run 'moldau topic lsit'.");""")]
    [InlineData("""Say($"Run 'moldau backup verify --from {Url("a")} " + "--bootstrap HOST:PORT'.");""")]
    [InlineData("""Say($"Run 'moldau restore --from {url}'.");""")]
    [InlineData("""Say($"It is gone{(isLate ? ". Then: moldau topic delete" : "")}");""")]
    [InlineData("""Say("<code>moldau doctor --watch long</code>");""")]
    [InlineData("""Examples("echo a | moldau produce lines --no-such-option | cat");""")]
    [InlineData("""new Remedy("", ShellCommand.Of("topic list").With("--no-such-option", Of(a, b)));""")]
    public void A_wrong_command_in_a_source_is_found(string source) =>
        Assert.NotNull(Assert.Single(PrintedCommand.InMessages(source).Concat(PrintedCommand.Built(source))).FindError());

    [Theory]
    [InlineData("Run `moldau restore --until`.")]
    [InlineData("```\n$ moldau restore \\\n  --from $(pwd) # without --data\n```")]
    public void A_wrong_command_in_a_page_is_found(string page) => Assert.NotNull(Assert.Single(PrintedCommand.InPage(page)).FindError());

    private static PrintedCommand AsDoctorPrints(PrintedCommand built)
    {
        Remedy remedy = new("", ShellCommand.Of(built.Arguments[0], []));
        Diagnosis diagnosis = new([new Finding("", Severity.Notice, Subject.Cluster, "", [remedy])], []);
        foreach (string option in (string[])["--profile", "--bootstrap", "--command-config"])
            diagnosis = diagnosis.WithOption(option, PrintedCommand.Blank);
        return built with { Arguments = [.. built.Arguments, .. diagnosis.Findings[0].Remedies[0].Command!.Arguments.Skip(1)] };
    }

    // The least number shows that the search still finds them.
    private static void AssertParse(string folder, string pattern, Func<string, IEnumerable<PrintedCommand>> find, int least)
    {
        (string File, PrintedCommand Command)[] found =
        [
            .. from file in FilesIn(Path.Join(RepositoryFolder.Root, folder), pattern)
            where !Formats.Contains(Path.GetFileName(file))
            let text = File.ReadAllText(file)
            where text.Contains("moldau ", StringComparison.Ordinal) || text.Contains(nameof(ShellCommand), StringComparison.Ordinal)
            from command in find(text.ReplaceLineEndings("\n"))
            select (Path.GetRelativePath(RepositoryFolder.Root, file), command),
        ];
        string[] wrong =
        [
            .. from each in found
            let error = each.Command.FindError()
            where error is not null
            select $"{each.File}: {each.Command}: {error}",
        ];
        Assert.True(wrong.Length == 0, string.Join(Environment.NewLine, wrong.Distinct()));
        Assert.InRange(found.Length, least, int.MaxValue);
    }

    private static IEnumerable<string> FilesIn(string folder, string pattern) =>
        Directory
            .EnumerateDirectories(folder)
            .Where(static child => !Generated.Contains(Path.GetFileName(child)))
            .SelectMany(child => FilesIn(child, pattern))
            .Concat(Directory.EnumerateFiles(folder, pattern));
}
