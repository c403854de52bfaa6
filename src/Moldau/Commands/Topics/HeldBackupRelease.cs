using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Formats;
using Moldau.Operations.Insight;
using Moldau.Operations.Integrity;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic accept-gap --backup</c>.</summary>
internal static class HeldBackupRelease
{
    /// <summary>Shows what only the backup has of some partitions, and has their leaders give it up. Returns the exit code.</summary>
    public static async Task<int> RunAsync(Session session, ClusterDescription cluster, IReadOnlyCollection<TopicPartition> partitions)
    {
        ClusterInsight insight = await InsightReader.ReadAsync(session, cluster, InsightParts.Tier, session.Timeout);
        (int Node, HeldBackup Held)[] all =
        [
            .. from report in insight.Reports
            from held in report.Backup?.Held ?? []
            where partitions.Contains(new TopicPartition(held.Topic, held.Partition))
            orderby held.Partition
            select (report.Node, held),
        ];
        string loss = string.Join(
            "; ",
            all.Select(static each => $"{BrokerDamage.Offsets(each.Held.From, each.Held.To)} of {each.Held.Topic}-{each.Held.Partition}")
        );
        // Without the report of each broker, it is unknown whether there is anything to give up.
        List<string> failures = all.Length > 0 ? [] : [.. insight.Silent.Select(static each => ClusterIntegrity.Explain(each, "Describe"))];
        bool isAsked = all.Length > 0 && !DryRun.IsRequested(session);
        if (isAsked && !await Confirmation.AskAsync(session.Parsed, $"Give up {loss} for good?", session.Cancellation))
            return ExitCode.Failure;
        foreach ((int node, HeldBackup held) in isAsked ? all : [])
        {
            if (await GiveUpAsync(session, cluster, node, held) is { } failure)
                failures.Add($"{held.Topic}-{held.Partition}: {failure}");
        }

        if (session.Json)
            JsonText.Write(ToJson(all.Select(static each => each.Held), isAsked && failures.Count == 0, failures));
        else if (failures.Count == 0 && all.Length == 0)
            Console.Error.WriteLine("The backup has no records there that their leader has lost. Nothing was changed.");
        else if (failures.Count == 0)
            Console.Error.WriteLine(isAsked ? $"Gave up {loss}. The new records are being saved." : $"Would give up {loss}.");
        failures.ForEach(Terminal.Error);
        return failures.Count == 0 ? ExitCode.Success : ExitCode.Failure;
    }

    // Returns why the broker still keeps the records; null if it does not.
    private static async Task<string?> GiveUpAsync(Session session, ClusterDescription cluster, int node, HeldBackup held)
    {
        var leader = new ClusterDescription(cluster.ClusterId, -1, [.. cluster.Brokers.Where(each => each.Id == node)]);
        var order = new IntegrityOrder { Gap = new GapOrder(held.Topic, held.Partition, held.From, held.To) { IsInBackup = true } };
        ClusterInsight after = await InsightReader.ReadAsync(session, leader, InsightParts.Tier, session.Timeout, order);
        if (after.Silent is [var silent, ..])
            return ClusterIntegrity.Explain(silent, "Alter");
        return after
            .Reports.SelectMany(static report => report.Backup?.Held ?? [])
            .Any(each => (each.Topic, each.Partition) == (held.Topic, held.Partition))
            ? $"broker {node} keeps other offsets now: run the command again"
            : null;
    }

    private static JsonObject ToJson(IEnumerable<HeldBackup> all, bool isAccepted, List<string> failures) =>
        new()
        {
            ["accepted"] = isAccepted,
            ["backup"] = JsonArrays.Of(all, static held => new JsonObject
            {
                ["topic"] = held.Topic,
                ["partition"] = held.Partition,
                ["firstOffset"] = held.From,
                ["lastOffset"] = held.To - 1,
            }),
            ["errors"] = JsonArrays.Of(failures),
        };
}
