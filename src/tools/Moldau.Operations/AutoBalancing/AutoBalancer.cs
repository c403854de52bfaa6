using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Health;
using Moldau.Operations.Moving;

namespace Moldau.Operations.AutoBalancing;

/// <summary>
/// Decides when to do what <c>cluster rebalance</c> does: when a broker is idle or load stays uneven
/// (docs/design/services.md#doctor-and-balancer). It also takes back what a balancer that has stopped has left. Not thread-safe.
/// </summary>
/// <param name="cluster">The cluster, as a node.</param>
/// <param name="node">The id of this broker.</param>
/// <param name="report">Records an event.</param>
internal sealed class AutoBalancer(IClusterAccess cluster, int node, Action<Occurrence> report)
{
    // A broker that has joined need not wait as long as a difference in traffic, which may pass.
    private const int IdleDelayDivisor = 10;

    private static readonly TimeSpan PauseAfterCancellation = TimeSpan.FromHours(1);

    private string clusterId = "";
    private long? unevenSince,
        cancelledAt;
    private string? obstacle;
    private BalanceRun? run;

    // Whether the stored claim is that of a run of this instance, whose moves may go on.
    private bool hasEndedRun;

    /// <summary>Gets whether moves of this balancer are in progress.</summary>
    public bool IsMoving => run is not null;

    /// <summary>Returns whether a broker has automatic balancing turned on.</summary>
    public static async Task<bool> IsEnabledAsync(IClusterAccess cluster, int broker)
    {
        IReadOnlyList<ConfigEntry> entries = await BrokerSettings.EntriesAsync(cluster, broker);
        return entries.Any(static each => each.Name == AutoBalanceOptions.EnableKey && bool.TryParse(each.Value, out bool isOn) && isOn);
    }

    /// <summary>
    /// Looks at the cluster, and begins, continues or ends a run. A failure becomes an event, and the next call tries again.
    /// </summary>
    /// <param name="options">The settings; null if balancing was turned off, which takes back the moves in progress.</param>
    public async Task StepAsync(AutoBalanceOptions? options)
    {
        try
        {
            if (run is not null)
                await ContinueAsync(run, options);
            else
                await WatchAsync(options);
        }
        catch (KafkaException e)
        {
            Postpone(e.Message);
        }
    }

    private async Task WatchAsync(AutoBalanceOptions? options)
    {
        ClusterDescription described = await cluster.Admin.Cluster.DescribeAsync(cluster.Cancellation);
        clusterId = described.ClusterId;
        int[] alive = [.. described.Brokers.Select(static each => each.Id)];
        BalanceClaim? claim = await BalanceClaim.ReadAsync(cluster, node);
        hasEndedRun &= claim is not null;
        if (claim is not null && (claim.Node == node || !alive.Contains(claim.Node)))
            await CleanUpAsync(claim, options);
        if (options is not null && await LowestId.IsInChargeAsync(node, alive, other => IsEnabledAsync(cluster, other)))
            await ConsiderAsync(options, isClaimed: claim is not null);
        else
            unevenSince = null;
    }

    // Limits must not slow down replicas that catch up after a failure. Several brokers may do this at once.
    private async Task CleanUpAsync(BalanceClaim claim, AutoBalanceOptions? options)
    {
        string? reason =
            !hasEndedRun ? $"broker {claim.Node}, which began them, has stopped"
            : options is null ? "it was turned off"
            : (await ClusterStatus.ReadAsync(cluster)).Faults is [var problem, ..] ? $"the cluster is not healthy: {problem}"
            : null;
        PartitionReassignment[] left = reason is null
            ? []
            : [.. (await cluster.Admin.Replicas.ListReassignmentsAsync(cluster.Cancellation)).Where(claim.Owns)];
        if (left.Length > 0)
        {
            await MoveExecutor.CancelAsync(cluster, left.Select(static move => move.Partition));
            report(EventCatalog.BalanceEnded.Of(clusterId).With(EventField.Reason, BalanceClaim.ExplainCancellation(reason!)));
        }

        await claim.ReleaseAsync(cluster, new ReplicationThrottle(cluster));
    }

    private async Task ConsiderAsync(AutoBalanceOptions options, bool isClaimed)
    {
        ClusterStatus status = await ClusterStatus.ReadAsync(cluster);
        if (await ObstacleAsync(status, isClaimed) is { } reason)
        {
            Postpone(reason);
            return;
        }

        obstacle = null;
        ClusterView view = status.View with { Traffic = await TrafficReader.ReadAsync(cluster, status.View) };
        BalancePlan plan = BalancePlanner.Rebalance(view.ToPlan(), view.PartitionsToPlan());
        if (Imbalance.Of(plan) is not { } imbalance)
        {
            unevenSince = null;
            return;
        }

        unevenSince ??= cluster.Time.GetTimestamp();
        if (cluster.Time.GetElapsedTime(unevenSince.Value) < options.Delay / (imbalance.Kind == ImbalanceKind.Idle ? IdleDelayDivisor : 1))
            return;
        unevenSince = null;
        // Only now, because these read the settings of all topics.
        if (await new ReplicationThrottle(cluster).IsSetAsync())
            Postpone("somebody has limited replication; 'moldau cluster rebalance --cancel' removes the limits");
        else if (
            (await PlanReview.ReadAsync(cluster, view, plan.Moves)).FindingsOf(plan.Moves) is [{ Severity: > Severity.Notice } worst, ..]
        )
            Postpone($"its moves would cause a finding ({worst.Rule}), which 'moldau cluster rebalance --dry-run' shows");
        else
            await BeginAsync(plan, imbalance, options);
    }

    private async Task<string?> ObstacleAsync(ClusterStatus status, bool isClaimed) =>
        status.Faults.Count > 0 ? "the cluster is not healthy"
        : status.View.Hidden is { } hidden ? hidden.Message
        : cancelledAt is { } at && cluster.Time.GetElapsedTime(at) < PauseAfterCancellation
            ? $"for an hour after somebody has cancelled its moves. To end it for good, set {AutoBalanceOptions.EnableKey}=false"
        // The status does not tell if the controller has not listed the moves.
        : (await cluster.Admin.Replicas.ListReassignmentsAsync(cluster.Cancellation)).Count > 0 ? "partitions are being moved"
        : isClaimed ? "its last run is ending"
        : null;

    private async Task BeginAsync(BalancePlan plan, Imbalance imbalance, AutoBalanceOptions options)
    {
        run = new BalanceRun(cluster, node, plan);
        report(
            EventCatalog
                .BalanceStarted.Of(clusterId)
                .With(EventField.Reason, imbalance.Text)
                .With(EventField.Partitions, Phrases.Topics(plan.Moves.Select(static move => move.Partition)))
                .With(EventField.Bytes, plan.CopiedBytes)
                .With(EventField.Limit, options.BytesPerSecond)
        );
        await run.MoveAsync(options.BytesPerSecond);
    }

    private async Task ContinueAsync(BalanceRun current, AutoBalanceOptions? options)
    {
        if (await current.StepAsync(options) is not { } outcome)
            return;
        // If the release fails, the claim leads to another attempt.
        (run, hasEndedRun) = (null, true);
        if (current.IsCancelled)
            cancelledAt = cluster.Time.GetTimestamp();
        report(
            EventCatalog
                .BalanceEnded.Of(clusterId)
                .With(EventField.DurationMs, (long)current.Duration.TotalMilliseconds)
                .With(EventField.Reason, outcome)
        );
        await current.ReleaseAsync();
    }

    private void Postpone(string reason)
    {
        unevenSince = null;
        if (reason != obstacle)
            report(EventCatalog.BalancePostponed.Of(clusterId).With(EventField.Reason, reason));
        obstacle = reason;
    }
}
