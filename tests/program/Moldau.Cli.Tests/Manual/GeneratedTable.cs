using Moldau.Processes;

namespace Moldau.Cli.Tests.Manual;

/// <summary>Checks a table with which a page of the manual ends. With MOLDAU_WRITE_DOCS=1 it updates the table instead.</summary>
internal static class GeneratedTable
{
    /// <param name="page">The path of the page in the repository.</param>
    /// <param name="head">The head of the table. The text before it is not generated.</param>
    /// <param name="rows">The rows that the table should have.</param>
    /// <param name="test">The class of the test.</param>
    public static async Task CheckAsync(string page, string head, string rows, Type test)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        string path = Path.Combine(RepositoryFolder.Root, page);
        string[] parts = (await File.ReadAllTextAsync(path, cancellation)).ReplaceLineEndings("\n").Split(head);
        Assert.Equal(2, parts.Length);
        if (Environment.GetEnvironmentVariable("MOLDAU_WRITE_DOCS") == "1")
        {
            await File.WriteAllTextAsync(path, parts[0] + head + rows, cancellation);
            return;
        }

        Assert.True(
            parts[1] == rows,
            $"{page} is out of date. Update it with: MOLDAU_WRITE_DOCS=1 dotnet run --project tests/program/Moldau.Cli.Tests -- --filter-class {test.FullName}"
        );
    }

    /// <summary>Returns plain text as the Markdown of a table cell.</summary>
    public static string Escape(string text) =>
        string.Concat(
            text.ReplaceLineEndings(" ").Select(static each => each is '\\' or '|' or '*' or '<' or '$' ? $"\\{each}" : $"{each}")
        );
}
