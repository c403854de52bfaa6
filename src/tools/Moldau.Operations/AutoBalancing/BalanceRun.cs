using Moldau.Client.Admin;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Health;
using Moldau.Operations.Moving;
using Moldau.Protocol;

namespace Moldau.Operations.AutoBalancing;

/// <summary>
/// Lets a <see cref="MoveExecutor"/> carry out one plan of automatic balancing. It records its moves in a claim, gives way to operators,
/// and takes its moves back when the cluster is not healthy. Not thread-safe.
/// </summary>
internal sealed class BalanceRun
{
    private readonly IClusterAccess cluster;
    private readonly long begun;
    private readonly MoveExecutor executor;
    private BalanceClaim claim;
    private int elected;
    private bool wasUnhealthy;

    /// <summary>Initializes a run.</summary>
    /// <param name="cluster">The cluster, as a node.</param>
    /// <param name="node">The id of this broker.</param>
    /// <param name="plan">The plan.</param>
    public BalanceRun(IClusterAccess cluster, int node, BalancePlan plan)
    {
        this.cluster = cluster;
        begun = cluster.Time.GetTimestamp();
        claim = new BalanceClaim(node, [], []);
        executor = new MoveExecutor(cluster, plan, []) { BeforeStart = moves => ClaimAsync(moves, executor!.Rate!.Value) };
    }

    /// <summary>Gets the time since the run began.</summary>
    public TimeSpan Duration => cluster.Time.GetElapsedTime(begun);

    /// <summary>Gets whether somebody has cancelled its moves.</summary>
    public bool IsCancelled => executor.IsCancelled;

    /// <summary>
    /// Starts further moves when others have ended. Returns what was done and why the run is over; null while it goes on.
    /// </summary>
    /// <param name="options">The settings; null if balancing was turned off.</param>
    public async Task<string?> StepAsync(AutoBalanceOptions? options) =>
        await DecideAsync(options) is { } reason ? $"{executor.Ledger.Tally()}; {reason}" : null;

    /// <summary>Throttles the moves, and starts the next ones. Returns whether the run is over.</summary>
    public async Task<bool> MoveAsync(long bytesPerSecond)
    {
        if (executor.Rate != bytesPerSecond)
        {
            await ClaimAsync(executor.Ledger.Running, bytesPerSecond);
            await executor.ThrottleAsync(bytesPerSecond);
        }

        bool isOver = await executor.StepAsync();
        // A preferred leader that cannot lead now is elected by the controller later.
        if (executor.Ledger.Arrived.Skip(elected).Select(static move => move.Partition).Distinct().ToArray() is [_, ..] arrived)
            await cluster.Admin.Replicas.ElectLeadersAsync(ElectionType.Preferred, arrived, cluster.Cancellation);
        elected = executor.Ledger.Arrived.Count;
        return isOver;
    }

    /// <inheritdoc cref="BalanceClaim.ReleaseAsync"/>
    public Task ReleaseAsync() => claim.ReleaseAsync(cluster, executor.Throttle);

    private async Task<string?> DecideAsync(AutoBalanceOptions? options)
    {
        if (options is null)
            return await CancelAsync("it was turned off");
        ClusterStatus status = await ClusterStatus.ReadAsync(cluster);
        // For a moment, a move that has just ended looks like a replica that is missing.
        if (status.Faults.Count > 0 && wasUnhealthy)
            return await CancelAsync($"the cluster is not healthy: {status.Faults[0]}");
        wasUnhealthy = status.Faults.Count > 0;
        if (wasUnhealthy)
            return null;
        // A broker can restart with other settings between two steps.
        if (status.View.Differences.FirstOrDefault(each => each.IsProblem && Gains(each.Broker)) is { } difference)
            return await CancelAsync($"{difference}");
        IReadOnlyList<PartitionReassignment> moving = await cluster.Admin.Replicas.ListReassignmentsAsync(cluster.Cancellation);
        // The moves that have begun go on: the plan of an operator counts on them.
        if (!moving.All(claim.Owns) || !claim.Owns(await executor.Throttle.RatesAsync()))
        {
            await executor.SettleAsync();
            return "it starts no further move, because somebody else moves partitions or limits replication";
        }

        return await MoveAsync(options.BytesPerSecond) ? executor.Interruption ?? Outcome() : null;
    }

    private string Outcome() =>
        executor.Ledger.Refused is [var first, ..] refused
            ? $"{Numbers.Of(refused.Count, "move")} refused, such as that of {first.Partition}: {first.Message ?? first.Error.KafkaName()}"
            : "no move is left";

    private async Task<string> CancelAsync(string reason)
    {
        await executor.CancelAsync(reason);
        await executor.SettleAsync();
        return BalanceClaim.ExplainCancellation(reason);
    }

    private bool Gains(int broker) =>
        executor
            .Ledger.Running.Concat(executor.Ledger.Waiting)
            .Any(move => move.Added.Contains(broker) || (move.To[0] == broker && move.From[0] != broker));

    private Task ClaimAsync(IEnumerable<PlannedMove> moves, long bytesPerSecond)
    {
        claim = claim.For(moves, bytesPerSecond);
        return claim.StoreAsync(cluster);
    }
}
