using Moldau.Client.Admin;
using Moldau.Operations.Balancing;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Moving;

/// <summary>Defines what has become of the move of a partition.</summary>
internal enum MoveState
{
    Waiting,
    Moving,
    Moved,

    /// <summary>The move was taken back, or somebody has given the partition another target.</summary>
    Cancelled,

    Refused,

    /// <summary>The topic was deleted, and needs no move.</summary>
    Deleted,
}

/// <summary>Records what has become of the moves of a plan, and decides which may start next. Pure, and not thread-safe.</summary>
internal sealed class MoveLedger
{
    // Enough to keep every broker busy, and few enough that an interrupted run leaves little behind.
    private const int MovesAtOnce = 100;

    private readonly Queue<Queue<PlannedMove>> stages;
    private readonly Dictionary<TopicPartition, PlannedMove> running = [];
    private readonly Dictionary<TopicPartition, MoveState> states = [];
    private readonly Dictionary<TopicPartition, int> waiting;
    private readonly List<PlannedMove> arrived = [];
    private readonly List<PartitionResult> refused = [];

    /// <summary>Initializes the ledger.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="adopted">The moves in progress that the plan counts on.</param>
    public MoveLedger(BalancePlan plan, IEnumerable<PartitionReassignment> adopted)
    {
        stages = new(plan.Stages.Select(static stage => new Queue<PlannedMove>(stage)));
        waiting = Waiting.CountBy(static move => move.Partition).ToDictionary();
        foreach (TopicPartition partition in waiting.Keys)
            states[partition] = MoveState.Waiting;
        foreach (PartitionReassignment move in adopted)
            Start(new PlannedMove(move.Partition, [.. move.Replicas.Except(move.Adding)], [.. move.Replicas.Except(move.Removing)], 0));
    }

    /// <summary>Gets the moves that have not been started.</summary>
    public IEnumerable<PlannedMove> Waiting => stages.SelectMany(static stage => stage);

    /// <summary>Gets the moves that have been started, and are not known to have ended.</summary>
    public IReadOnlyCollection<PlannedMove> Running => running.Values;

    /// <summary>Gets the moves that have ended with the planned replicas, in that order.</summary>
    public IReadOnlyList<PlannedMove> Arrived => arrived;

    /// <summary>Gets the partitions whose moves could not start, with the reason.</summary>
    public IReadOnlyList<PartitionResult> Refused => refused;

    /// <summary>Gets the state of each partition.</summary>
    public IReadOnlyDictionary<TopicPartition, MoveState> States => states;

    /// <summary>Gets whether each partition has its planned replicas.</summary>
    public bool IsComplete => states.Values.All(static state => state is MoveState.Moved or MoveState.Deleted);

    /// <summary>Gets the moves of the next stage, if all moves before it have ended; otherwise null.</summary>
    public IReadOnlyCollection<PlannedMove>? DueStage =>
        running.Count == 0 && stages.ToArray() is [{ Count: 0 }, var next, ..] ? next : null;

    /// <summary>Lets the moves of <see cref="DueStage"/> start.</summary>
    public void OpenStage()
    {
        Invariant.That(DueStage is not null);
        stages.Dequeue();
    }

    /// <summary>Returns the moves that may start now. They wait until <see cref="Started"/> is called.</summary>
    /// <param name="active">The number of moves in the cluster that load a broker.</param>
    public PlannedMove[] Next(int active) => stages.TryPeek(out Queue<PlannedMove>? stage) ? [.. stage.Take(MovesAtOnce - active)] : [];

    /// <summary>Records that the controller was asked for the first waiting moves.</summary>
    /// <param name="count">Their number.</param>
    /// <param name="failures">The partitions whose moves have not started.</param>
    public void Started(int count, IEnumerable<PartitionResult> failures)
    {
        for (int i = 0; i < count; i++)
        {
            PlannedMove move = stages.Peek().Dequeue();
            waiting[move.Partition]--;
            Start(move);
        }

        foreach (PartitionResult failure in failures)
        {
            bool isDeleted = failure.Error == ErrorCode.UnknownTopicOrPartition;
            End(failure.Partition, isDeleted ? MoveState.Deleted : MoveState.Refused);
            if (!isDeleted)
                refused.Add(failure);
        }
    }

    /// <summary>Records the end of a running move.</summary>
    public void End(TopicPartition partition, MoveState state)
    {
        Invariant.That(running.Remove(partition, out PlannedMove? move));
        if (state == MoveState.Moved)
            arrived.Add(move!);
        states[partition] = state == MoveState.Moved && waiting.GetValueOrDefault(partition) > 0 ? MoveState.Waiting : state;
    }

    /// <summary>Returns what was done: <c>3 of 12 partitions changed, 2 cancelled, 7 not started</c>.</summary>
    public string Tally()
    {
        Dictionary<MoveState, int> counts = states.Values.CountBy(static state => state).ToDictionary();
        (MoveState State, string Text)[] others =
        [
            (MoveState.Moving, "still moving"),
            (MoveState.Cancelled, "cancelled"),
            (MoveState.Refused, "refused"),
            (MoveState.Deleted, "deleted"),
            (MoveState.Waiting, "not started"),
        ];
        return $"{Numbers.Of(counts.GetValueOrDefault(MoveState.Moved))} of {Numbers.Of(states.Count, "partition")} changed"
            + string.Concat(
                others.Where(each => counts.ContainsKey(each.State)).Select(each => $", {Numbers.Of(counts[each.State])} {each.Text}")
            );
    }

    private void Start(PlannedMove move)
    {
        running[move.Partition] = move;
        states[move.Partition] = MoveState.Moving;
    }
}
