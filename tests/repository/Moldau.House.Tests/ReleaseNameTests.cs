using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>Checks that the manual describes today's product, and leaves earlier releases to the upgrade notes.</summary>
public sealed partial class ReleaseNameTests
{
    private const string UpgradeNotes = "docs/reference/upgrade-notes.md";

    [Fact]
    public void Only_the_upgrade_notes_name_earlier_releases()
    {
        Assert.Matches(NamedRelease(), Repository.Read(UpgradeNotes));
        AssertNoPageHas(NamedRelease(), except: [UpgradeNotes]);
    }

    // Each release changes what "an earlier release" means. The pages for developers give rules for future releases.
    // The versions in the reference of commands are those of schemas.
    [Fact]
    public void No_page_refers_to_a_release_without_its_name() =>
        AssertNoPageHas(UnnamedRelease(), except: ["ARCHITECTURE.md", "CONTRIBUTING.md", "docs/reference/commands.md"]);

    [Theory]
    [InlineData("Apache Kafka or Moldau up to 8fcaf312", true)]
    [InlineData("a follower on Moldau before manifests", true)]
    [InlineData("as in 0.1.0.", true)]
    [InlineData("the address 10.1.0.7", false)]
    [InlineData("stop Moldau before you start Kafka", false)]
    public void Named_releases_are_recognized(string text, bool isNamed) => Assert.Equal(isNamed, NamedRelease().IsMatch(text));

    [Theory]
    [InlineData("Apache Kafka or an earlier release", true)]
    [InlineData("Tables of the first release", true)]
    [InlineData("Earlier versions stored keys", true)]
    [InlineData("brokers of earlier versions of Moldau", true)]
    [InlineData("all nodes on this version", true)]
    [InlineData("older nodes ignore it", true)]
    [InlineData("a release without restore points", true)]
    [InlineData("Apache Kafka or Moldau up to 8fcaf312", false)]
    [InlineData("an earlier version of the segment", false)]
    public void Unnamed_releases_are_recognized(string text, bool isUnnamed) => Assert.Equal(isUnnamed, UnnamedRelease().IsMatch(text));

    private static void AssertNoPageHas(Regex release, string[] except)
    {
        string[] found =
        [
            .. from page in MarkdownPages.All.Except(except)
            from Match match in release.Matches(MarkdownPages.ReadProse(page))
            select $"{page}: instead of \"{match.Value}\", say which feature a node lacks, and name the release in {UpgradeNotes}",
        ];
        Assert.True(found.Length == 0, string.Join(Environment.NewLine, found));
    }

    [GeneratedRegex(@"\b(2dbd053|61ca94c|8fcaf31|7739db3|308f20e|50399a6|0\.1\.0\b|Moldau (before|up to) (?!you))")]
    private static partial Regex NamedRelease();

    // Schemas, segments and other products have versions too, so a version "of" something other than Moldau is no release.
    [GeneratedRegex(
        @"\b((earlier|older|newer|previous|former|first|last|this|current) (Moldau )?releases?"
            + @"|(earlier|older|previous|this) (Moldau )?versions?(?! of (?!Moldau))"
            + @"|(earlier|older) (`?Moldau|charts?|nodes?|brokers?|controllers?|workers?|tools?)"
            + @"|(releases?|Moldau versions?) without)\b",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex UnnamedRelease();
}
