using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>Checks the links and the navigation of the documentation, without the time that building its site takes.</summary>
public sealed partial class NavigationTests
{
    // A link to a folder would break on the site, which has no folder listings.
    [Fact]
    public void Links_lead_to_files_and_headings_that_exist()
    {
        string[] broken =
        [
            .. from page in MarkdownPages.All
            from Match link in Link().Matches(MarkdownPages.ReadProse(page))
            where !Exists(page, link.Groups["file"].Value, link.Groups["anchor"].Value)
            select $"{page}: {link.Value}",
        ];
        Assert.True(broken.Length == 0, string.Join(Environment.NewLine, broken));
    }

    [Fact]
    public void Comments_name_design_pages_and_headings_that_exist()
    {
        (string File, Match Link)[] links =
        [
            .. from file in Repository.SourceFiles("src", "tests", "bench")
            from Match link in DesignLink().Matches(Repository.Read(file))
            select (file, link),
        ];
        string[] broken =
        [
            .. from entry in links
            where !Exists("README.md", entry.Link.Groups["file"].Value, entry.Link.Groups["anchor"].Value)
            select $"{entry.File}: {entry.Link.Value}",
        ];
        Assert.NotEmpty(links);
        Assert.True(broken.Length == 0, string.Join(Environment.NewLine, broken));
    }

    [Fact]
    public void Every_page_of_the_manual_is_in_the_table_of_contents()
    {
        string contents = Repository.Read("docs/toc.yml").ReplaceLineEndings("\n");
        string[] pages = [.. MarkdownPages.All.Where(static page => ManualPage().IsMatch(page) && !IsPointer(page))];
        Assert.NotEmpty(pages);
        Assert.All(pages, page =>
            Assert.True(contents.Contains($" href: {page["docs/".Length..]}\n", StringComparison.Ordinal), "docs/toc.yml lacks the page")
        );
    }

    // Released messages, alerts and configuration files name these pages, so they stay and link to their successors.
    private static bool IsPointer(string page) => Repository.Read(page).StartsWith("# Moved", StringComparison.Ordinal);

    private static bool Exists(string page, string file, string anchor)
    {
        string target = file.Length == 0 ? page : Path.Join(Path.GetDirectoryName(page), file);
        return File.Exists(Path.Join(Repository.Root, target))
            && (anchor.Length == 0 || MarkdownPages.Headings(target).Select(AnchorOf).Contains(anchor));
    }

    private static string AnchorOf(string heading) => Punctuation().Replace(heading, "").Replace(' ', '-').ToLowerInvariant();

    [GeneratedRegex(@"\]\((?!https?:)(?<file>[^)#\s]*)(?:#(?<anchor>[^)]*))?\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"(?<file>docs/design/[\w-]+(?:\.md)?)(?:#(?<anchor>[\w-]+))?")]
    private static partial Regex DesignLink();

    [GeneratedRegex("^docs/(?!site/)")]
    private static partial Regex ManualPage();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex Punctuation();
}
