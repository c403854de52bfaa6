using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Protocol;

namespace Moldau.Operations.Moving;

/// <summary>
/// Carries out a plan, a step for each call, for commands and for automatic balancing. A move counts as done only when brokers show its
/// replicas. Once somebody has cancelled a move or removed the throttle, no further move starts. The cluster holds the only lasting state:
/// after an interruption the moves that were started go on, and a new plan continues from there. Not thread-safe.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="plan">The plan.</param>
/// <param name="adopted">The moves in progress that the plan counts on.</param>
internal sealed class MoveExecutor(IClusterAccess cluster, BalancePlan plan, IReadOnlyCollection<PartitionReassignment> adopted)
{
    // Far below the 10,000 records that the controller writes for a request.
    private const int MovesPerRequest = 1000;

    // For a moment, brokers show the old replicas of a move that has ended, and lack a throttle that has just been set.
    private readonly Patience forReplicas = new(cluster.Time, BrokerAgreement.LongestWait),
        forThrottle = new(cluster.Time, BrokerAgreement.LongestWait);

    // A broker that was only restarted is usually back within this time.
    private readonly Patience forBrokers = new(cluster.Time, TimeSpan.FromSeconds(30));

    // By default, brokers delete the files of a replica a minute after it has left.
    private readonly Patience forRoom = new(cluster.Time, TimeSpan.FromMinutes(3));

    // The controller has just accepted the throttle, so the next step need not wait until brokers show it.
    private bool isThrottleFresh;

    /// <summary>Gets what has become of each move.</summary>
    public MoveLedger Ledger { get; } = new(plan, adopted);

    /// <summary>Gets the access to the throttles, which remembers the keys that this run has set.</summary>
    public ReplicationThrottle Throttle { get; } = new(cluster);

    /// <summary>Gets the throttle that this run has set, in bytes per second; null if it has set none.</summary>
    public long? Rate { get; private set; }

    /// <summary>Gets the brokers that were down when the throttle was removed, and may keep theirs.</summary>
    public IReadOnlyList<int> StillThrottled { get; private set; } = [];

    /// <summary>Gets why no further move starts; null while the run goes on as planned.</summary>
    public string? Interruption { get; private set; }

    /// <summary>Gets whether somebody else has cancelled or changed a move, or removed the throttle.</summary>
    public bool IsCancelled { get; private set; }

    /// <summary>Gets what to do before moves start. It receives all moves that run afterwards.</summary>
    public Func<IEnumerable<PlannedMove>, Task>? BeforeStart { get; init; }

    /// <summary>Gets whether to start a copy that has to wait for a leader, because the user has asked for exactly that move.</summary>
    public bool StartsLeaderless { get; init; }

    private IEnumerable<PlannedMove> Unfinished => Ledger.Running.Concat(Ledger.Waiting);

    /// <summary>Throttles all moves of the run, or changes the rate. Without it, throttles that others have set stay as they are.</summary>
    public async Task ThrottleAsync(long bytesPerSecond)
    {
        await Throttle.SetAsync(bytesPerSecond, Unfinished, (await ListAsync()).ToDictionary(static move => move.Partition));
        (Rate, isThrottleFresh) = (bytesPerSecond, true);
    }

    /// <summary>Starts all moves of a plan with one stage, and does not follow them.</summary>
    public async Task StartAllAsync()
    {
        foreach (PlannedMove[] moves in Ledger.Waiting.Chunk(MovesPerRequest).ToArray())
            await StartAsync(moves);
    }

    /// <summary>Records the moves that have ended, and starts further ones. Returns whether the run is over.</summary>
    /// <exception cref="KafkaException">The cluster does not answer, or none of the moves can end.</exception>
    public async Task<bool> StepAsync()
    {
        IReadOnlyList<PartitionReassignment> moving = await ListAsync();
        bool isSettled = await SettleAsync(moving) & await IsStillThrottledAsync();
        HashSet<TopicPartition> leaderless = await LeaderlessAsync(moving);
        // Moves without a leader load no broker, so others take their place.
        if (isSettled && Interruption is null && await TryStartAsync(moving.Count - leaderless.Count))
            return false;
        // The throttle is the same for all moves of the cluster, so it has to stay until the last one has ended.
        HashSet<TopicPartition> own = [.. Ledger.Running.Select(static move => move.Partition)];
        PartitionReassignment[] awaited =
        [
            .. moving.Where(move => (Rate is not null && Interruption is null) || own.Contains(move.Partition)),
        ];
        if (own.Count == 0 && awaited.Length == 0 && (Interruption is not null || !Ledger.Waiting.Any()))
            return true;
        // The moves of others can take all places.
        await ThrowIfBlockedAsync(awaited.Length > 0 ? awaited : [.. moving], leaderless);
        return false;
    }

    /// <summary>Takes back the moves of this run that are in progress, and no others. No further move starts.</summary>
    public async Task CancelAsync(string reason)
    {
        Interruption ??= reason;
        Dictionary<TopicPartition, PartitionReassignment> moving = (await ListAsync()).ToDictionary(static move => move.Partition);
        IEnumerable<TopicPartition> own = Ledger
            .Running.Where(move => moving.TryGetValue(move.Partition, out PartitionReassignment? found) && Leads(found, move))
            .Select(static move => move.Partition);
        foreach (PartitionResult result in await CancelAsync(cluster, own))
        {
            if (result.Error == ErrorCode.None)
                Ledger.End(result.Partition, MoveState.Cancelled);
        }
    }

    /// <summary>Records the moves that have ended, and starts none.</summary>
    public async Task SettleAsync() => await SettleAsync(await ListAsync());

    /// <summary>
    /// Removes the throttle of this run, if it has one. Returns false if it has to stay, because other moves are in progress.
    /// </summary>
    public async Task<bool> TryReleaseAsync()
    {
        if (Rate is null)
            return true;
        if ((await ListAsync()).Count > 0)
            return false;
        StillThrottled = await Throttle.ClearAsync();
        return true;
    }

    /// <summary>Cancels moves in progress, also those that other clients have started.</summary>
    public static async Task<IReadOnlyList<PartitionResult>> CancelAsync(IClusterAccess cluster, IEnumerable<TopicPartition> partitions)
    {
        Dictionary<TopicPartition, IReadOnlyList<int>?> targets = partitions.ToDictionary(
            static partition => partition,
            static _ => (IReadOnlyList<int>?)null
        );
        return targets.Count == 0 ? [] : await cluster.Admin.Replicas.ReassignAsync(targets, cancellation: cluster.Cancellation);
    }

    private static bool Leads(PartitionReassignment found, PlannedMove move) =>
        move.To.Order().SequenceEqual(OngoingReassignments.Remaining(found.Replicas, found).Order());

    private Task<IReadOnlyList<PartitionReassignment>> ListAsync() => cluster.Admin.Replicas.ListReassignmentsAsync(cluster.Cancellation);

    // Returns whether the outcome of each move that has ended is known.
    private async Task<bool> SettleAsync(IReadOnlyList<PartitionReassignment> moving)
    {
        Dictionary<TopicPartition, PartitionReassignment> listed = moving.ToDictionary(static move => move.Partition);
        PlannedMove[] ended = [.. Ledger.Running.Where(move => !listed.TryGetValue(move.Partition, out var found) || !Leads(found, move))];
        ended = await SettleAsync(ended, names => cluster.Admin.Topics.DescribeAsync(names, cluster.Cancellation), needsIsr: true);
        if (!forReplicas.RunsOut(ended.Length > 0))
            return ended.Length == 0;
        // One broker may lag for longer, and a new replica may have left the ISR again.
        foreach (BrokerEndpoint broker in (await cluster.Admin.Cluster.DescribeAsync(cluster.Cancellation)).Brokers)
            ended = await SettleAsync(ended, names => DescribeAtAsync(broker.Id, names), needsIsr: false);
        foreach (PlannedMove move in ended)
            Ledger.End(move.Partition, MoveState.Cancelled);
        if (ended.Length > 0)
            (IsCancelled, Interruption) = (true, Interruption ?? "somebody has cancelled or changed its moves");
        return true;
    }

    // Returns the moves whose result a broker does not show. While a move only adds replicas, only the ISR tells it from its result.
    private async Task<PlannedMove[]> SettleAsync(
        PlannedMove[] ended,
        Func<string[], Task<IReadOnlyList<TopicMetadata>>> describe,
        bool needsIsr
    )
    {
        if (ended.Length == 0)
            return ended;
        Dictionary<string, TopicMetadata> topics = (await describe(TopicsOf(ended))).ToDictionary(
            static topic => topic.Name,
            StringComparer.Ordinal
        );
        List<PlannedMove> open = [];
        foreach (PlannedMove move in ended)
        {
            TopicMetadata? topic = topics.GetValueOrDefault(move.Partition.Topic);
            if (topic?.Error == ErrorCode.UnknownTopicOrPartition)
                Ledger.End(move.Partition, MoveState.Deleted);
            else if (
                topic?.Partition(move.Partition.Partition) is { } state
                && state.Replicas.Order().SequenceEqual(move.To.Order())
                && (!needsIsr || move.Added.All(state.Isr.Contains))
            )
                Ledger.End(move.Partition, MoveState.Moved);
            else
                open.Add(move);
        }

        return [.. open];
    }

    private async Task<IReadOnlyList<TopicMetadata>> DescribeAtAsync(int broker, string[] names)
    {
        try
        {
            return await cluster.Admin.Topics.DescribeAtAsync(broker, names, cluster.Cancellation);
        }
        catch (KafkaException)
        {
            // The other brokers decide.
            return [];
        }
    }

    // A cancellation also removes the throttle. It can miss moves that start at the same moment, which then copy at full speed.
    private async Task<bool> IsStillThrottledAsync()
    {
        if (Rate is null || isThrottleFresh || !Unfinished.Any())
        {
            isThrottleFresh = false;
            return true;
        }

        bool isMissing = !await Throttle.CoversAsync(TopicsOf([.. Ledger.Running, .. Ledger.Next(0), .. Ledger.DueStage ?? []]));
        if (forThrottle.RunsOut(isMissing))
        {
            IsCancelled = true;
            await CancelAsync("somebody has removed its throttle");
        }

        return !isMissing;
    }

    private async Task<bool> TryStartAsync(int active)
    {
        while (Ledger.DueStage is { } stage && await HasRoomAsync(stage))
            Ledger.OpenStage();
        PlannedMove[] next = Ledger.Next(active);
        if (next.Length > 0)
            await StartAsync(next);
        return next.Length > 0;
    }

    private async Task StartAsync(PlannedMove[] moves)
    {
        if (BeforeStart is not null)
            await BeforeStart(Ledger.Running.Concat(moves));
        Ledger.Started(moves.Length, await MoveStarter.StartAsync(cluster, moves, StartsLeaderless));
    }

    private async Task<bool> HasRoomAsync(IReadOnlyCollection<PlannedMove> stage)
    {
        ClusterView view = await ClusterView.ReadVisibleAsync(cluster);
        bool hasRoom = new Layout(view.ToPlan(), []).HasRoomFor(stage);
        if (forRoom.RunsOut(!hasRoom))
            Interruption = "the disks have less free space than the plan has counted on";
        return hasRoom;
    }

    private async Task<HashSet<TopicPartition>> LeaderlessAsync(IReadOnlyList<PartitionReassignment> moving)
    {
        if (moving.Count == 0)
            return [];
        HashSet<TopicPartition> leaderless = OngoingReassignments.LeaderlessOf(
            await cluster.Admin.Topics.DescribeAsync(
                [.. moving.Select(static move => move.Partition.Topic).Distinct()],
                cluster.Cancellation
            )
        );
        leaderless.IntersectWith(moving.Select(static move => move.Partition));
        return leaderless;
    }

    private async Task ThrowIfBlockedAsync(PartitionReassignment[] moving, HashSet<TopicPartition> leaderless)
    {
        ClusterDescription described = await cluster.Admin.Cluster.DescribeAsync(cluster.Cancellation);
        MoveObstacles? obstacles = MoveObstacles.Of(moving, described.Brokers.Select(static broker => broker.Id).ToHashSet(), leaderless);
        if (forBrokers.RunsOut(obstacles is not null))
            throw new KafkaException(ErrorCode.BrokerNotAvailable, $"no move in progress can end. {obstacles!.Explain()}");
    }

    private static string[] TopicsOf(IEnumerable<PlannedMove> moves) => [.. moves.Select(static move => move.Partition.Topic).Distinct()];

    /// <summary>Tells when a condition has held without a break for some time.</summary>
    private sealed class Patience(TimeProvider time, TimeSpan limit)
    {
        private long? since;

        /// <summary>
        /// Records whether the condition holds now. Returns true once for each time that it has held for the whole limit.
        /// </summary>
        public bool RunsOut(bool holds)
        {
            since = holds ? since ?? time.GetTimestamp() : null;
            if (since is null || time.GetElapsedTime(since.Value) < limit)
                return false;
            since = null;
            return true;
        }
    }
}
