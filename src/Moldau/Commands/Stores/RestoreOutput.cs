using System.Globalization;
using System.Text.Json.Nodes;
using Moldau.Broker.Backups.Restoring;
using Moldau.Metadata.Configuration;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.Stores;

/// <summary>Prints what a restore has made, and how to go on.</summary>
internal static class RestoreOutput
{
    public static void Write(RestoreReport report, RestoreOptions options, bool json)
    {
        Listing topics = List(report, json);
        if (json)
        {
            JsonText.Write(
                new JsonObject
                {
                    ["clusterId"] = report.ClusterId,
                    ["originClusterId"] = report.OriginClusterId,
                    ["completeUpTo"] = report.Coverage.UnsavedPartitions == 0 ? Time(report.Coverage.CompleteAtMs) : null,
                    ["metadataUpTo"] = Time(report.Coverage.NewestAtMs),
                    ["tookOver"] = options.TakesOver,
                    ["clampedOffsets"] = report.ClampedOffsets,
                    ["secrets"] = report.Secrets,
                    ["directories"] = new JsonArray([.. options.Nodes.Select(static node => (JsonNode)node.Directory)]),
                    ["topics"] = topics.ToJson(),
                    ["warnings"] = new JsonArray([.. report.Warnings.Select(static warning => (JsonNode)warning)]),
                }
            );
            return;
        }

        topics.Write(json: false);
        foreach (string line in Lines(report, options))
            Console.Out.WriteLine(Terminal.Printable(line));
        foreach (string warning in report.Warnings)
            Terminal.Warning(warning);
    }

    private static Listing List(RestoreReport report, bool json)
    {
        var listing = new Listing(
            new("Topic", "topic"),
            new("Partitions", "partitions", true),
            new("Replicas", "replicas", true),
            new("Offsets", "offsets", true),
            new("On the disk", "diskBytes", true),
            new("In the store", "storeBytes", true),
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
        string others = report.Coverage.UnsavedPartitions > 0 ? ", except in the partitions named below" : "";
        yield return "";
        yield return $"Restored the cluster {report.OriginClusterId} as {report.ClusterId}.";
        yield return $"It has everything up to {Time(report.Coverage.CompleteAtMs)}{others}. Topics, users, permissions and settings are those of {Time(report.Coverage.NewestAtMs)}.";
        yield return $"Open transactions aborted: {report.Topics.Sum(static topic => topic.AbortedTransactions)}. Committed offsets moved back to the end of their partition: {report.ClampedOffsets}. Secrets restored: {report.Secrets}.";
        yield return "A transaction over several partitions that ended at about that time may be cut: committed in some, and missing in others.";
        yield return options.TakesOver
            ? $"The new cluster owns {options.Store.Address} now, and continues the backup. The old one can no longer write there."
        : report.Settings.Count > 0
            ? $"The new cluster reads old records from {options.Store.Address}, and never writes there. It has no backup."
        : "The new cluster needs nothing more from the store. It has no backup.";
        yield return options.Nodes.Count == 1
            ? "Start it with:"
            : "Copy each directory to the machine of its node, and start the nodes with:";
        foreach (NewNode node in options.Nodes)
            yield return $"  {ShellCommand.Of("start").With("--data", node.Directory)}";
        if (options.TakesOver && options.Secret is not null)
            yield return $"Give the nodes {BackupConfigKeys.Secret.Name} too: without it their backup has no users and other secrets.";
    }

    private static string Time(long ms) =>
        DateTimeOffset.FromUnixTimeMilliseconds(ms).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
