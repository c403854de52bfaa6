using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Protocol.Transport;

namespace Moldau.Commands.Clusters.Moving;

/// <summary>
/// Carries out a plan, a number of partitions at a time, and waits until the cluster has finished. The cluster itself is the only state:
/// after an interruption the moves that were started go on, and a new plan continues from there.
/// </summary>
internal sealed class MoveRun(Session session)
{
    // Enough to keep every broker busy, and few enough that an interrupted run leaves little behind.
    private const int MovesAtOnce = 100;

    // Far below the 10,000 records that the controller writes for a request.
    private const int ReordersAtOnce = 1000;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100),
        LongestPause = TimeSpan.FromSeconds(2);

    // A broker that was only restarted is usually back within this time.
    private static readonly TimeSpan RestartTime = TimeSpan.FromSeconds(30);
    private readonly MoveStarter starter = new(session);
    private long? blockedSince;

    /// <summary>Gets the partitions that were not moved, with the reason.</summary>
    public List<PartitionResult> Refused => starter.Refused;

    /// <summary>Runs the moves. Without a rate, limits that others have set stay as they are.</summary>
    /// <exception cref="OperationCanceledException">The user stopped the command. Moves that were started go on.</exception>
    /// <exception cref="KafkaException">The cluster does not answer, or none of the moves can end.</exception>
    public async Task RunAsync(
        BalancePlan plan,
        IReadOnlyDictionary<TopicPartition, PartitionReassignment> inProgress,
        long? bytesPerSecond
    )
    {
        var throttle = new ReplicationThrottle(session);
        if (bytesPerSecond is { } rate)
            await throttle.SetAsync(rate, plan, inProgress);
        else if (await throttle.DescribeAsync([.. plan.Moves.Select(static move => move.Partition.Topic).Distinct()]) is [_, ..] rates)
            Terminal.Warning(
                $"the copies are limited by {string.Join(", ", rates)}. --throttle RATE replaces these limits, and removes them at the end"
            );
        var progress = new ProgressLine("moving partitions", Terminal.IsInteractive ? Console.Error : null, session.Time);
        try
        {
            await MoveAsync(new Queue<PlannedMove>(plan.Moves), inProgress.Count, progress);
        }
        finally
        {
            progress.End();
        }

        if (bytesPerSecond is not null)
            await throttle.ClearAsync();
    }

    /// <summary>
    /// Changes the preferred leaders. That copies nothing, so it neither waits for the moves in progress nor changes their limits.
    /// </summary>
    public async Task ReorderAsync(BalancePlan plan)
    {
        foreach (PlannedMove[] moves in plan.Moves.Chunk(ReordersAtOnce))
            await starter.StartAsync(moves);
    }

    private async Task MoveAsync(Queue<PlannedMove> waiting, int active, ProgressLine progress)
    {
        int total = waiting.Count + active;
        int pauses = 0;
        while (true)
        {
            List<PlannedMove> next = [];
            while (next.Count < MovesAtOnce - active && waiting.TryDequeue(out PlannedMove? move))
                next.Add(move);
            if (next.Count > 0)
            {
                await starter.StartAsync(next);
                pauses = 0;
            }

            IReadOnlyList<PartitionReassignment> moving = await session.Admin.Replicas.ListReassignmentsAsync(session.Cancellation);
            int done = Math.Max(0, total - waiting.Count - moving.Count);
            progress.Show(done, total, $"{done}/{total}");
            if (moving.Count == 0 && waiting.Count == 0)
                return;
            HashSet<TopicPartition> leaderless = await LeaderlessAsync(moving);
            // Moves without a leader load no broker, so others take their place.
            active = moving.Count - leaderless.Count;
            await ThrowIfBlockedAsync(moving, leaderless);
            await Task.Delay(Backoff.WithoutJitter(FirstPause, LongestPause, pauses++), session.Time, session.Cancellation);
        }
    }

    private async Task<HashSet<TopicPartition>> LeaderlessAsync(IReadOnlyList<PartitionReassignment> moving)
    {
        HashSet<TopicPartition> leaderless = OngoingReassignments.LeaderlessOf(
            await session.Admin.Topics.DescribeAsync(
                [.. moving.Select(static move => move.Partition.Topic).Distinct()],
                session.Cancellation
            )
        );
        leaderless.IntersectWith(moving.Select(static move => move.Partition));
        return leaderless;
    }

    private async Task ThrowIfBlockedAsync(IReadOnlyList<PartitionReassignment> moving, HashSet<TopicPartition> leaderless)
    {
        HashSet<int> alive =
        [
            .. (await session.Admin.Cluster.DescribeAsync(session.Cancellation)).Brokers.Select(static broker => broker.Id),
        ];
        MoveObstacles? obstacles = MoveObstacles.Of(moving, alive, leaderless);
        if (obstacles is null)
            blockedSince = null;
        else
            blockedSince ??= session.Time.GetTimestamp();
        if (obstacles is null || session.Time.GetElapsedTime(blockedSince!.Value) < RestartTime)
            return;
        throw new KafkaException(ErrorCode.BrokerNotAvailable, $"no move in progress can end. {obstacles.Explain()}");
    }
}
