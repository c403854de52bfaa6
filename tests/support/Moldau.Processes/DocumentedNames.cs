using System.Text.RegularExpressions;

namespace Moldau.Processes;

/// <summary>Tells what a cluster has written beyond Kafka's names and those in files-and-tags.md, which is generated from the catalog.</summary>
public static partial class DocumentedNames
{
    private static readonly string Page = File.ReadAllText(Path.Join(RepositoryFolder.Root, "docs", "reference", "files-and-tags.md"));

    /// <summary>Returns the unknown ones among the paths of files in log directories.</summary>
    public static IEnumerable<string> UnknownFiles(IEnumerable<string> paths) =>
        Unknown(
            paths.Select(static path => Path.GetFileName(path)).Where(static name => !KafkaFile().IsMatch(name)),
            "## Files",
            @"(\.tmp)?"
        );

    /// <summary>Returns the unknown ones among the topics in an offset checkpoint.</summary>
    public static IEnumerable<string> UnknownEntries(string checkpoint) =>
        Unknown(
            checkpoint.Split('\n').Skip(2).Select(static line => line.Split(' ')[0]).Where(static topic => !Topic().IsMatch(topic)),
            "## Files"
        );

    /// <summary>Returns the unknown ones among the keys of objects.</summary>
    public static IEnumerable<string> UnknownObjects(IEnumerable<string> keys) =>
        Unknown(keys.Where(static key => !Segment().IsMatch(key)), "## Objects");

    private static IEnumerable<string> Unknown(IEnumerable<string> names, string heading, string suffix = "")
    {
        IEnumerable<string> patterns = Row()
            .Matches(Page.Split("\n" + heading)[1].Split("\n## ")[0])
            .Select(static row => Variable().Replace(Regex.Escape(row.Groups[1].Value), ".+"));
        var known = new Regex($"^({string.Join('|', patterns)}){suffix}$");
        return names.Distinct().Where(name => !known.IsMatch(name));
    }

    [GeneratedRegex(@"^\| `([^`]+)` \|", RegexOptions.Multiline)]
    private static partial Regex Row();

    [GeneratedRegex("[A-Z]+")]
    private static partial Regex Variable();

    [GeneratedRegex(
        @"^(\d{20}(\.(log|index|timeindex|txnindex|snapshot)|-\d{10}\.checkpoint)|(recovery-point|replication|log-start|cleaner)-offset-checkpoint"
            + @"|leader-epoch-checkpoint|partition\.metadata|meta\.properties|bootstrap\.checkpoint|quorum-state|\.lock|\.kafka_cleanshutdown)"
            + @"(\.(tmp|part|deleted|cleaned|swap))*$"
    )]
    private static partial Regex KafkaFile();

    [GeneratedRegex(@"^[\w.-]*$")]
    private static partial Regex Topic();

    [GeneratedRegex(@"/\d+/\d{20}-[\w-]{22}\.(log|indexes|rsm-manifest)$")]
    private static partial Regex Segment();
}
