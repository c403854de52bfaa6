using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Moldau.Cli.Tests.Manual;

/// <summary>Checks the table of the doctor's rules against their comments. With MOLDAU_WRITE_DOCS=1 the test updates the table.</summary>
public sealed partial class DoctorRulePageTests
{
    private const string Head = "| rule | finds | notes |\n|---|---|---|\n";

    [Fact]
    public Task The_table_of_rules_is_up_to_date()
    {
        string source = ManualPage.Read("src/tools/Moldau.Operations/Diagnosing/RuleNames.cs");
        string rows = string.Concat(GroupOrRule().Matches(source).Select(RowOf));
        return GeneratedTable.CheckAsync("docs/reference/doctor-rules.md", Head, rows, typeof(DoctorRulePageTests));
    }

    private static string RowOf(Match match)
    {
        if (match.Groups["group"].Success)
            return $"| **{match.Groups["group"].Value}** | | |\n";

        string id = match.Groups["id"].Value;
        string xml = string.Join(' ', match.Groups["line"].Captures.Select(static line => line.Value));
        XElement comment = XElement.Parse($"<doc>{xml}</doc>", LoadOptions.PreserveWhitespace);
        string summary = CellOf(comment.Element("summary"));
        Assert.True(summary.Length > 0, $"Give the rule {id} a summary in RuleNames.");
        return $"| `{id}` | {summary} | {CellOf(comment.Element("remarks"))} |\n";
    }

    private static string CellOf(XElement? element) => element is null ? "" : string.Concat(element.Nodes().Select(MarkdownOf)).Trim();

    private static string MarkdownOf(XNode node) =>
        node switch
        {
            XText text => text.Value,
            XElement { Name.LocalName: "c" } code => $"`{code.Value}`",
            XElement link when link.Attribute("href") is { } target => $"[{CellOf(link)}]({target.Value})",
            _ => throw new InvalidOperationException($"The comment of a rule may have only <c> and <see href>, not {node}"),
        };

    [GeneratedRegex(@"^ +// (?<group>.+)|^(?: +/// (?<line>.*)\n)* +public const string \w+ = ""(?<id>.+)"";", RegexOptions.Multiline)]
    private static partial Regex GroupOrRule();
}
