using System.Text.Json.Nodes;
using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Metadata.Configuration;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Restore;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Commands.Stores;

/// <summary>Prints what a restore has made, and how to go on.</summary>
internal static class RestoreOutput
{
    /// <summary>Writes JSON if the plan is given as such. Otherwise leaves out the warnings that the plan has shown.</summary>
    public static void Write(RestoreReport report, RestorePlan plan, RestoreOptions options, RestoreNodes nodes, JsonObject? planJson)
    {
        Listing topics = List(report, planJson is not null);
        if (planJson is not null)
        {
            JsonText.Write(ToJson(report, options, topics, planJson));
            return;
        }

        topics.Write(json: false);
        foreach (string line in Lines(report, options).Concat(StartLines(report, options, nodes)))
            Console.Out.WriteLine(Terminal.Printable(line));
        foreach (string warning in report.Warnings.Except(plan.Notes))
            Terminal.Warning(warning);
    }

    private static JsonObject ToJson(RestoreReport report, RestoreOptions options, Listing topics, JsonObject plan) =>
        new()
        {
            ["clusterId"] = report.ClusterId,
            ["originClusterId"] = report.OriginClusterId,
            ["completeUpTo"] = report is { HasTimes: true, Coverage.UnsavedPartitions: 0 } ? Time(report.Coverage.CompleteAtMs) : null,
            ["metadataUpTo"] = report.HasTimes ? Time(report.Coverage.NewestAtMs) : null,
            ["restorePoint"] = report.Point?.ToString(),
            ["consistent"] = report.IsConsistent,
            ["tookOver"] = options.TakesOver,
            ["clampedOffsets"] = report.ClampedOffsets,
            ["secrets"] = report.Secrets,
            ["directories"] = new JsonArray([.. options.Nodes.Select(static node => (JsonNode)node.Directory)]),
            ["resumedBytes"] = report.ResumedBytes,
            ["secured"] = report.Required != Protections.None,
            ["gaps"] = new JsonArray([.. report.Damage.Where(static each => each.From < each.To).Select(GapOf)]),
            ["newer"] = new JsonArray([.. report.Newer.Select(static each => RangeOf(each.Partition, each.From, each.To))]),
            ["topics"] = topics.ToJson(),
            ["warnings"] = JsonArrays.Of(report.Warnings),
            ["plan"] = plan,
        };

    private static JsonObject RangeOf(RemotePartition partition, long from, long to) =>
        new()
        {
            ["topic"] = partition.Topic,
            ["partition"] = partition.Partition,
            ["firstOffset"] = from,
            ["lastOffset"] = to - 1,
        };

    private static JsonObject GapOf(RestoreDamage gap)
    {
        JsonObject range = RangeOf(gap.Partition, gap.From, gap.To);
        range["reason"] = gap.Reason;
        return range;
    }

    private static Listing List(RestoreReport report, bool json)
    {
        var listing = new Listing(
            new("Topic", "topic"),
            new("Partitions", "partitions", true),
            new("Replicas", "replicas", true),
            new("Offsets", "offsets", true),
            new("On the disk", "diskBytes", true),
            new("In the object store", "storeBytes", true),
            new("Up to", "upTo")
        );
        JsonNode Size(long bytes) => json ? (JsonNode)bytes : (JsonNode)ByteSize.Text(bytes);
        foreach (RestoredTopic topic in report.Topics)
            listing.Add(
                topic.Name,
                topic.Partitions,
                topic.Replicas,
                topic.Offsets,
                Size(topic.DiskBytes),
                Size(topic.StoreBytes),
                topic.SavedAtMs > 0 ? Time(topic.SavedAtMs) : null
            );
        return listing;
    }

    private static IEnumerable<string> Lines(RestoreReport report, RestoreOptions options)
    {
        string others =
            report.Coverage.UnsavedPartitions > 0 || report.Damage.Count > 0 ? ", except in the partitions named in the plan or below" : "";
        yield return "";
        if (report.ResumedBytes > 0)
            yield return $"Resumed an interrupted restore, which had downloaded {ByteSize.Text(report.ResumedBytes)}.";
        yield return $"Restored the cluster {report.OriginClusterId} as "
            + $"{report.ClusterId}{(report.Point is null ? "" : $", from its restore point {report.Point}")}.";
        yield return report.HasTimes
            ? $"It has everything up to {Time(report.Coverage.CompleteAtMs)}{others}. "
                + $"Topics, users, permissions and settings are those of {Time(report.Coverage.NewestAtMs)}."
            : "It is not known up to when it is complete, because a clock was wrong. See the note in the plan.";
        yield return $"Open transactions aborted: {report.Topics.Sum(static topic => topic.AbortedTransactions)}. Committed offsets "
            + $"moved back to the end of their partition: {report.ClampedOffsets}. Secrets restored: {report.Secrets}.";
        yield return report.IsConsistent
            ? "Each transaction is whole or absent, together with its offsets."
            : "A transaction over several partitions that ended at about that time may be cut: committed in some, and missing in others.";
        yield return options.TakesOver
            ? $"The new cluster owns {options.Store.Address} now, and continues the backup. The old one can no longer write there."
        : report.Settings.Count > 0
            ? $"The new cluster reads old records from {options.Store.Address}, and never writes there. It has no backup."
        : "The new cluster needs nothing more from the object store. It has no backup.";
    }

    private static IEnumerable<string> StartLines(RestoreReport report, RestoreOptions options, RestoreNodes nodes)
    {
        bool isSecured = report.Required != Protections.None;
        if (isSecured)
            yield return $"The old cluster had {NodeProtections.Describe(report.Required)}. "
                + "The new brokers start only with a file that has them too.";
        yield return options.Nodes.Count == 1
            ? "Start it with:"
            : "Copy each directory to the machine of its node, and start the nodes with:";
        foreach (ShellCommand command in nodes.StartCommands(needsFiles: isSecured))
            yield return $"  {command}";
        if (options.TakesOver && options.Secret is not null && !nodes.HaveSecret)
            yield return $"The nodes need {BackupConfigKeys.Secret.Name} too: "
                + "without it their backup saves no changes of users and other secrets.";
    }

    private static string Time(long ms) => PointName.Format(ms);
}
