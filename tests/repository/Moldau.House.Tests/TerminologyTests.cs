using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>Checks that the manual, the help texts, the messages and the console use the terms that Kafka's users search for.</summary>
public sealed partial class TerminologyTests
{
    private static readonly (string Paraphrase, string Term)[] Paraphrases =
    [
        ("logins", "authentication (SASL), or credentials"),
        ("clients with certificates", "mutual TLS (mTLS)"),
        ("(?<!certificate )authorit(y|ies)", "CA"),
        ("metadata quorum", "KRaft quorum"),
        (@"how far (a group is|(the )?(groups|consumers) are) behind|(?-i:Records behind|Behind by)", "consumer lag"),
        ("offsets of groups", "committed offsets"),
        ("keys of the tier", "tiered storage configs"),
        ("empty a broker", "decommission"),
        ("stops in order", "graceful shutdown"),
        ("the node ends", "the node exits"),
        ("going back to Apache Kafka", "rolling back"),
        ("S3 and what is like it", "S3-compatible"),
        ("after a loss(?! of)", "disaster recovery"),
        ("allowed places?", "warehouse location"),
        ("upkeep", "table maintenance"),
        ("latest row of each key", "upsert"),
        ("Debezium's changes", "change data capture (CDC)"),
        ("foreign clients?", "third-party clients"),
        ("processor time", "CPU time"),
        ("mend(s|ed)?", "fix"),
        ("anew", "again"),
    ];

    // Streams has state stores, and TLS has key stores. Other releases compare the values of TierWork.
    private const string OtherStores = @"Streams|streams/|internals/(libraries|performance)|KafkaProperties|TierWork|examples/";

    private static readonly (string Paraphrase, string Term)[] StorageParaphrases =
    [
        ("(the|its|a|no) store(?![-_])", "object store"),
        ("the tier(?![-_])", "tiered storage"),
    ];

    // CONTRIBUTING.md is not for users.
    [Fact]
    public void The_manual_has_no_paraphrases() =>
        AssertNoParaphrases(
            from page in MarkdownPages.All
            where page is not "CONTRIBUTING.md"
            select (page, CodeAndTargets().Replace(MarkdownPages.ReadProse(page), ""))
        );

    [Fact]
    public void Commands_messages_and_the_console_have_no_paraphrases() =>
        AssertNoParaphrases(
            from file in Repository.SourceFiles("src")
            from Match literal in StringLiteral().Matches(Comment().Replace(Repository.Read(file), ""))
            select (file, Interpolation().Replace(literal.Value, ""))
        );

    [Theory]
    [InlineData("Authentication (SASL)", "docs/security/authentication.md")]
    [InlineData("Authorization (ACLs)", "docs/security/authorization.md")]
    [InlineData("mTLS", "docs/security/tls.md")]
    [InlineData("KRaft quorum", "docs/deploy/clusters.md")]
    [InlineData("decommission", "docs/deploy/clusters.md")]
    [InlineData("JBOD", "docs/reference/disks.md")]
    [InlineData("consumer lag", "docs/monitoring/README.md")]
    [InlineData("committed offsets", "docs/tasks/command-line.md")]
    [InlineData("tiered storage configs", "docs/reference/tiered-storage-settings.md")]
    [InlineData("graceful shutdown", "docs/deploy/containers.md")]
    [InlineData("rolling back to Apache Kafka", "docs/runbooks/rolling-back.md")]
    [InlineData("object storage", "docs/reference/object-stores.md")]
    [InlineData("disaster recovery", "docs/runbooks/backups.md")]
    [InlineData("table maintenance", "docs/reference/tables.md")]
    [InlineData("upsert", "docs/integrations/tables.md")]
    [InlineData("change data capture (CDC)", "docs/integrations/tables.md")]
    public void A_term_is_in_a_heading_of_its_page(string term, string page) =>
        Assert.Contains(MarkdownPages.Headings(page), heading => heading.Contains(term, StringComparison.OrdinalIgnoreCase));

    [Theory]
    [InlineData("bench/RESULTS.md")]
    [InlineData("bench/README.md")]
    [InlineData("docs/internals/performance.md")]
    [InlineData("docs/internals/scale.md")]
    public void Results_name_no_targets(string page) => Assert.DoesNotMatch(Verdict(), Repository.Read(page));

    private static void AssertNoParaphrases(IEnumerable<(string File, string Text)> texts)
    {
        (string File, string Text)[] all = [.. texts];
        string[] found =
        [
            .. from entry in Paraphrases.Concat(StorageParaphrases)
            let pattern = new Regex($@"\b({entry.Paraphrase})(?!\w)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)
            from text in all
            where !StorageParaphrases.Contains(entry) || !Regex.IsMatch(text.File, OtherStores)
            from Match match in pattern.Matches(text.Text)
            select $"{text.File}: instead of \"{match.Value}\", write {entry.Term}",
        ];
        Assert.NotEmpty(all);
        Assert.True(found.Length == 0, string.Join(Environment.NewLine, found));
    }

    [GeneratedRegex(@"`[^`\n]*`|\]\([^)]*\)")]
    private static partial Regex CodeAndTargets();

    [GeneratedRegex("^ *//.*$", RegexOptions.Multiline)]
    private static partial Regex Comment();

    [GeneratedRegex("\"\"\"(?s:.*?)\"\"\"|\"(?:[^\"\\\\\\n]|\\\\.)*\"")]
    private static partial Regex StringLiteral();

    [GeneratedRegex(@"\{[^}]*\}?")]
    private static partial Regex Interpolation();

    [GeneratedRegex(@"\b(met|missed|aims?|targets?)\b|does not count:")]
    private static partial Regex Verdict();
}
