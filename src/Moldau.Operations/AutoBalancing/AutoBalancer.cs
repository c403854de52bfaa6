using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Operations.AutoBalancing;

/// <summary>
/// Does what <c>cluster rebalance</c> does, one step for each call, when a broker is idle or load stays uneven (docs/adr/0021). It keeps
/// nothing durable: after a restart the moves that were started end by themselves, and a new plan continues from there. Not thread-safe.
/// </summary>
/// <param name="cluster">The cluster, as a node.</param>
/// <param name="node">The id of this broker.</param>
/// <param name="report">Records an event.</param>
internal sealed class AutoBalancer(IClusterAccess cluster, int node, Action<Occurrence> report)
{
    private const int MovesAtOnce = 100;

    // A broker that has joined need not wait as long as a difference in traffic, which may pass.
    private const int IdleDelayDivisor = 10;

    private string clusterId = "";
    private long? unevenSince;
    private string? obstacle;
    private Run? run;

    /// <summary>Gets whether moves of this balancer are in progress.</summary>
    public bool IsMoving => run is not null;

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
            else if (options is not null && await IsInChargeAsync())
                await ConsiderAsync(options);
            else
                unevenSince = null;
        }
        catch (KafkaException e)
        {
            Postpone(e.Message);
        }
    }

    private async Task<bool> IsInChargeAsync()
    {
        ClusterDescription described = await cluster.Admin.Cluster.DescribeAsync(cluster.Cancellation);
        clusterId = described.ClusterId;
        return await BalancingBroker.FindAsync(cluster, described.Brokers.Select(static each => each.Id).Where(id => id < node)) is null;
    }

    private async Task ConsiderAsync(AutoBalanceOptions options)
    {
        ClusterStatus status = await ClusterStatus.ReadAsync(cluster);
        if (await ObstacleAsync(status, options) is { } reason)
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
        run = new Run(cluster, plan);
        report(
            EventCatalog
                .BalanceStarted.Of(clusterId)
                .With(EventField.Reason, imbalance.Text)
                .With(EventField.Partitions, Phrases.Topics(plan.Moves.Select(static move => move.Partition)))
                .With(EventField.Bytes, plan.CopiedBytes)
                .With(EventField.Limit, options.BytesPerSecond)
        );
        await StartMovesAsync(run, options);
    }

    // Limits with the rate of the setting are those of a run whose broker has stopped.
    private async Task<string?> ObstacleAsync(ClusterStatus status, AutoBalanceOptions options)
    {
        if (status.Problems.Count > 0)
            return "the cluster is not healthy";
        if (status.View.Moving.Count > 0)
            return "partitions are being moved";
        var throttle = new ReplicationThrottle(cluster);
        IReadOnlyList<string?> rates = await throttle.RatesAsync();
        if (rates.Any(rate => rate != $"{options.BytesPerSecond}"))
            return "somebody has limited replication; 'moldau cluster rebalance --cancel' removes the limits";
        if (rates.Count > 0)
            await throttle.ClearAsync();
        return null;
    }

    private async Task ContinueAsync(Run current, AutoBalanceOptions? options)
    {
        if (options is null)
        {
            await EndAsync(current, "it was turned off");
            return;
        }

        ClusterStatus status = await ClusterStatus.ReadAsync(cluster);
        // For a moment, a move that has just ended looks like a replica that is missing.
        bool wasUnhealthy = current.IsUnhealthy;
        current.IsUnhealthy = status.Problems.Count > 0;
        if (current.IsUnhealthy && wasUnhealthy)
            await EndAsync(current, $"the cluster is not healthy: {status.Problems[0]}");
        if (current.IsUnhealthy || status.View.Moving.Count > 0)
            return;
        await ElectAsync(current.Started);
        if (current.Waiting.Count > 0)
            await StartMovesAsync(current, options);
        else
            await EndAsync(current, null);
    }

    private async Task StartMovesAsync(Run current, AutoBalanceOptions options)
    {
        current.Started = [.. current.Waiting.Take(MovesAtOnce)];
        await current.Throttle.SetAsync(
            options.BytesPerSecond,
            new BalancePlan(current.Started, [], []),
            new Dictionary<TopicPartition, PartitionReassignment>()
        );
        await current.Starter.StartAsync(current.Started);
        current.Waiting.RemoveRange(0, current.Started.Length);
    }

    // A preferred leader that cannot lead now is elected by the controller later.
    private async Task ElectAsync(PlannedMove[] moves) =>
        await cluster.Admin.Replicas.ElectLeadersAsync(
            ElectionType.Preferred,
            [.. moves.Select(static move => move.Partition)],
            cluster.Cancellation
        );

    // The limit must not slow down replicas that catch up after a failure, so the moves end with it.
    private async Task EndAsync(Run current, string? interruption)
    {
        Dictionary<TopicPartition, IReadOnlyList<int>?> unfinished = (
            await cluster.Admin.Replicas.ListReassignmentsAsync(cluster.Cancellation)
        )
            .IntersectBy(current.Started.Select(static move => move.Partition), static move => move.Partition)
            .ToDictionary(static move => move.Partition, static _ => (IReadOnlyList<int>?)null);
        if (unfinished.Count > 0)
            await cluster.Admin.Replicas.ReassignAsync(unfinished, cancellation: cluster.Cancellation);
        await current.Throttle.ClearAsync();
        run = null;
        List<PartitionResult> refused = current.Starter.Refused;
        string outcome =
            interruption is not null ? $"the remaining moves are cancelled, because {interruption}"
            : refused.Count > 0
                ? $"{Numbers.Of(refused.Count, "move")} refused, such as that of {refused[0].Partition}: {refused[0].Message ?? refused[0].Error.KafkaName()}"
            : "no move is left";
        report(
            EventCatalog
                .BalanceEnded.Of(clusterId)
                .With(EventField.DurationMs, (long)cluster.Time.GetElapsedTime(current.Begun).TotalMilliseconds)
                .With(EventField.Reason, outcome)
        );
    }

    private void Postpone(string reason)
    {
        unevenSince = null;
        if (reason != obstacle)
            report(EventCatalog.BalancePostponed.Of(clusterId).With(EventField.Reason, reason));
        obstacle = reason;
    }

    private sealed class Run(IClusterAccess cluster, BalancePlan plan)
    {
        public long Begun { get; } = cluster.Time.GetTimestamp();

        public ReplicationThrottle Throttle { get; } = new(cluster);

        public MoveStarter Starter { get; } = new(cluster);

        public List<PlannedMove> Waiting { get; } = [.. plan.Moves];

        public PlannedMove[] Started { get; set; } = [];

        public bool IsUnhealthy { get; set; }
    }
}
