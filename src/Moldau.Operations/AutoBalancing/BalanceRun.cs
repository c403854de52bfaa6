using Moldau.Client.Admin;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Operations.AutoBalancing;

/// <summary>Carries out one plan of automatic balancing, a step for each call. It gives way to operators. Not thread-safe.</summary>
/// <param name="cluster">The cluster, as a node.</param>
/// <param name="claim">What belongs to this run so far.</param>
/// <param name="moves">The moves that are still to be started.</param>
internal sealed class BalanceRun(IClusterAccess cluster, BalanceClaim claim, IEnumerable<PlannedMove> moves)
{
    private const int MovesAtOnce = 100;

    // For a moment, brokers show the old replicas of a move that has ended.
    private static readonly TimeSpan MetadataLag = TimeSpan.FromSeconds(5);

    private readonly long begun = cluster.Time.GetTimestamp();
    private readonly ReplicationThrottle throttle = new(cluster);
    private readonly MoveStarter starter = new(cluster);
    private readonly List<PlannedMove> waiting = [.. moves];
    private PlannedMove[] started = [];
    private long? undoneSince;
    private long limit;
    private bool wasUnhealthy;

    /// <summary>Gets the time since the run began.</summary>
    public TimeSpan Duration => cluster.Time.GetElapsedTime(begun);

    /// <summary>Gets whether somebody has cancelled its moves.</summary>
    public bool IsCancelled { get; private set; }

    /// <summary>Starts the next moves if the last ones have ended. Returns why the run is over; null while it goes on.</summary>
    /// <param name="options">The settings; null if balancing was turned off.</param>
    public async Task<string?> StepAsync(AutoBalanceOptions? options)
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
        if (!moving.All(claim.Owns) || !claim.Owns(await throttle.RatesAsync()))
            return "it starts no further move, because somebody else moves partitions or limits replication";
        if (moving.Count == 0)
            return await ProceedAsync(status.View, options.BytesPerSecond);
        if (started.Length > 0 && limit != options.BytesPerSecond)
            await LimitAsync(started, options.BytesPerSecond, moving);
        return null;
    }

    /// <summary>Starts the next moves.</summary>
    public async Task StartMovesAsync(long bytesPerSecond)
    {
        PlannedMove[] next = [.. waiting.Take(MovesAtOnce)];
        await LimitAsync(next, bytesPerSecond, []);
        await starter.StartAsync(next);
        waiting.RemoveRange(0, next.Length);
        started = next;
    }

    /// <summary>
    /// Removes the limits and the claim, as far as that is possible now. Limits stay while any move runs, and a broker that is down keeps
    /// its own: then the claim stays too.
    /// </summary>
    public async Task ReleaseAsync()
    {
        if (claim.Owns(await throttle.RatesAsync()))
        {
            if ((await cluster.Admin.Replicas.ListReassignmentsAsync(cluster.Cancellation)).Count > 0)
                return;
            await throttle.ClearAsync();
            if ((await cluster.Admin.Cluster.DescribeAsync(cluster.Cancellation)).Fenced.Count > 0)
                return;
        }

        await BalanceClaim.RemoveAsync(cluster);
    }

    /// <summary>Takes back the unfinished moves of this run, and no others. Returns that as the reason for its end.</summary>
    public async Task<string> CancelAsync(string reason)
    {
        Dictionary<TopicPartition, IReadOnlyList<int>?> unfinished = (
            await cluster.Admin.Replicas.ListReassignmentsAsync(cluster.Cancellation)
        )
            .Where(claim.Owns)
            .ToDictionary(static move => move.Partition, static _ => (IReadOnlyList<int>?)null);
        if (unfinished.Count > 0)
            await cluster.Admin.Replicas.ReassignAsync(unfinished, cancellation: cluster.Cancellation);
        return $"the remaining moves are cancelled, because {reason}";
    }

    private async Task<string?> ProceedAsync(ClusterView view, long bytesPerSecond)
    {
        if (!HaveArrived(view))
        {
            undoneSince ??= cluster.Time.GetTimestamp();
            IsCancelled = cluster.Time.GetElapsedTime(undoneSince.Value) >= MetadataLag;
            return IsCancelled ? "somebody has cancelled or changed its moves" : null;
        }

        undoneSince = null;
        // A preferred leader that cannot lead now is elected by the controller later.
        if (started.Length > 0)
            await cluster.Admin.Replicas.ElectLeadersAsync(
                ElectionType.Preferred,
                [.. started.Select(static move => move.Partition)],
                cluster.Cancellation
            );
        if (waiting.Count == 0)
            return starter.Refused is [var first, ..]
                ? $"{Numbers.Of(starter.Refused.Count, "move")} refused, such as that of {first.Partition}: {first.Message ?? first.Error.KafkaName()}"
                : "no move is left";
        await StartMovesAsync(bytesPerSecond);
        return null;
    }

    private bool Gains(int broker) =>
        started.Concat(waiting).Any(move => move.Added.Contains(broker) || (move.To[0] == broker && move.From[0] != broker));

    private bool HaveArrived(ClusterView view)
    {
        Dictionary<TopicPartition, IReadOnlyList<int>> targets = started
            .ExceptBy(starter.Refused.Select(static each => each.Partition), static move => move.Partition)
            .ToDictionary(static move => move.Partition, static move => move.To);
        return view.Partitions.All(each =>
            !targets.TryGetValue(each.Id, out IReadOnlyList<int>? target) || target.Order().SequenceEqual(each.State.Replicas.Order())
        );
    }

    private async Task LimitAsync(PlannedMove[] limited, long bytesPerSecond, IReadOnlyList<PartitionReassignment> moving)
    {
        claim = claim.For(limited, bytesPerSecond);
        await claim.StoreAsync(cluster);
        await throttle.SetAsync(bytesPerSecond, new BalancePlan(limited, [], []), moving.ToDictionary(static move => move.Partition));
        limit = bytesPerSecond;
    }
}
