using System.Text.Json.Nodes;
using Moldau.Operations.Balancing;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Operations.Moving;
using Moldau.Output;

namespace Moldau.Commands.Clusters.Moving;

/// <summary>Shows a plan: its moves, and the load of the brokers before and after.</summary>
internal static class PlanReport
{
    // In a terminal the summary below a long list would be lost.
    private const int ShownInTerminal = 30;

    public static void Write(BalancePlan plan)
    {
        int shown = Console.IsOutputRedirected ? plan.Moves.Count : Math.Min(ShownInTerminal, plan.Moves.Count);
        if (plan.Moves.Count > 0)
            Moves(plan, shown).WriteText();
        if (shown < plan.Moves.Count)
            Console.Out.WriteLine($"… and {plan.Moves.Count - shown} more: --dry-run --json lists all.");
        if (plan.Moves.Count > 0 && plan.Brokers.Count > 0 && !Console.IsOutputRedirected)
            Brokers(plan).WriteText();
    }

    /// <summary>Returns the plan as a document.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="findings">The findings that it adds.</param>
    /// <param name="ledger">What has become of its moves; null if none was started.</param>
    /// <param name="isComplete">Whether the plan was carried out.</param>
    public static JsonObject ToJson(BalancePlan plan, IReadOnlyList<Finding> findings, MoveLedger? ledger, bool isComplete)
    {
        JsonArray moves = Moves(plan, plan.Moves.Count).ToJson();
        foreach ((JsonNode? item, PlannedMove move) in moves.Zip(plan.Moves))
            item!["state"] = (ledger?.States[move.Partition] ?? MoveState.Waiting).ToString().ToLowerInvariant();
        return new JsonObject
        {
            ["complete"] = isComplete,
            ["copiedBytes"] = plan.CopiedBytes,
            ["moves"] = moves,
            ["brokers"] = Brokers(plan).ToJson(),
            ["unmovable"] = JsonArrays.Of(plan.Unmovable.Select(static partition => $"{partition}")),
            ["findings"] = new JsonArray([.. findings.Select(ToJson)]),
        };
    }

    /// <summary>Returns a question with the size of the plan.</summary>
    public static string Summary(BalancePlan plan) =>
        plan.Moves.Any(static move => move.ChangesBrokers)
            ? $"Move {Numbers.Of(plan.Moves.Count, "partition")} and copy {ByteSize.Text(plan.CopiedBytes)}?"
            : $"Change the preferred leader of {Numbers.Of(plan.Moves.Count, "partition")}?";

    private static JsonNode ToJson(Finding finding) =>
        new JsonObject
        {
            ["rule"] = finding.Rule,
            ["severity"] = finding.Severity.ToString().ToLowerInvariant(),
            ["text"] = finding.Text,
        };

    private static Listing Moves(BalancePlan plan, int count)
    {
        var listing = new Listing(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Replicas", "from"),
            new("become", "to"),
            new("Copied bytes", "copiedBytes", true)
        );
        foreach (PlannedMove move in plan.Moves.Take(count))
            listing.Add(move.Partition.Topic, move.Partition.Partition, JsonArrays.Of(move.From), JsonArrays.Of(move.To), move.CopiedBytes);
        return listing;
    }

    private static Listing Brokers(BalancePlan plan)
    {
        var listing = new Listing(
            new("Broker", "broker", true),
            new("Replicas", "replicas", true),
            new("then", "replicasAfter", true),
            new("Leaders", "leaders", true),
            new("then", "leadersAfter", true),
            new("Bytes", "bytes", true),
            new("then", "bytesAfter", true),
            new("Bytes/s", "bytesPerSecond", true),
            new("then", "bytesPerSecondAfter", true),
            new("Disk %", "diskUsedPercent", true),
            new("then", "diskUsedPercentAfter", true)
        );
        foreach ((int id, BrokerLoad before, BrokerLoad after) in plan.Brokers)
            listing.Add(
                id,
                before.Replicas,
                after.Replicas,
                before.Leaders,
                after.Leaders,
                before.Bytes,
                after.Bytes,
                before.Traffic,
                after.Traffic,
                before.DiskUsedPercent,
                after.DiskUsedPercent
            );
        return listing;
    }
}
