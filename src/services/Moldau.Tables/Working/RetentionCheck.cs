using Moldau.Client;
using Moldau.Client.Admin;

namespace Moldau.Tables.Working;

/// <summary>Checks that the configuration of the status topic keeps the accepted definitions.</summary>
internal sealed class RetentionCheck(WorkerContext context)
{
    private const string Policy = "cleanup.policy",
        Time = "retention.ms",
        Size = "retention.bytes";

    // A refusal is an error in the metrics and the audit log of a broker, so the question is repeated less often.
    private const int RefusalIntervals = 10;

    private DateTimeOffset due;

    /// <summary>Gets what is wrong with the configuration; null if nothing is, or if the worker may not read it.</summary>
    public string? Problem { get; private set; }

    /// <exception cref="KafkaException">The cluster does not answer.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        if (context.Now < due)
            return;
        IReadOnlyList<ConfigEntry>? entries = (
            await context.Client.Admin.Configs.DescribeTopicsAsync([TableAdmin.StatusTopic], [Policy, Time, Size], cancellation)
        ).GetValueOrDefault(TableAdmin.StatusTopic);
        if (entries is null)
            due = context.Now + (context.Pacing.Ledger * RefusalIntervals);
        string? problem = FindFault(entries ?? []) is { } fault
            ? $"the topic {TableAdmin.StatusTopic}, which holds the accepted definitions, {fault}. Set its {Policy} to compact"
            : null;
        if (problem is not null && problem != Problem)
            context.Logger.LedgerAtRisk(problem);
        Problem = problem;
    }

    private static string? FindFault(IReadOnlyList<ConfigEntry> entries)
    {
        if (entries.FirstOrDefault(static entry => entry.Name == Policy)?.Value is not { } policy)
            return null;
        if (!policy.Contains("compact", StringComparison.Ordinal))
            return "is not compacted";
        bool isLimited = entries.Any(static entry => entry is { Name: Time or Size, Value: not ['-', ..] });
        return isLimited && policy.Contains("delete", StringComparison.Ordinal) ? "has a finite retention" : null;
    }
}
