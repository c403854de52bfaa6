using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Sharing.State;

/// <summary>
/// Represents the share coordinator of one partition of <c>__share_group_state</c> (KIP-932). It keeps the state of share partitions for
/// their leaders.
/// </summary>
/// <remarks>
/// A state is a snapshot and updates. The topic is not compacted: records before the last snapshot of every share partition are deleted.
/// A share partition without changes gets a new snapshot from time to time, so that it does not hold up the deletion.
/// </remarks>
public sealed class ShareStateShard : ICoordinatorShard
{
    private readonly ShareStateConfig config;
    private readonly IShardContext context;
    private readonly ShareStateTable table;
    private long pruned;

    /// <summary>Initializes the shard of a partition whose records have yet to be replayed.</summary>
    public ShareStateShard(ShareStateConfig config, IShardContext context)
    {
        this.config = config;
        this.context = context;
        table = new ShareStateTable(Undo);
    }

    /// <inheritdoc/>
    public UndoLog Undo { get; } = new();

    /// <inheritdoc/>
    public long StateBytes => table.Bytes;

    internal ShareStateTable Table => table;

    /// <inheritdoc/>
    public void Replay(long offset, ProducerId producer, CoordinatorRecord record) => table.Replay(offset, record);

    /// <inheritdoc/>
    public CoordinatorResult? OnClusterChanged(long nowMs, ClusterChange change)
    {
        if (change.Deleted.Count == 0)
            return null;
        HashSet<Uuid> deleted = [.. change.Deleted.Select(static topic => topic.Id)];
        var result = new CoordinatorResult(nowMs) { IsAtomic = false };
        foreach ((SharePartitionKey key, ShareState state) in table.Ordered.Where(entry => deleted.Contains(entry.Key.TopicId)))
            result.Append(CoordinatorRecord.Tombstone(state.ToSnapshot(key).Key));
        return result;
    }

    /// <inheritdoc/>
    public CoordinatorResult OnLoaded(long nowMs)
    {
        var result = new CoordinatorResult(nowMs);
        result.SetTimer(new ColdSnapshotTimer(), config.ColdSnapshotIntervalMs);
        result.SetTimer(new PruneTimer(), config.PruneIntervalMs);
        return result;
    }

    /// <inheritdoc/>
    public CoordinatorResult OnUnloaded(long nowMs) => new(nowMs);

    /// <inheritdoc/>
    public CoordinatorResult OnTimer(long nowMs, TimerKey timer)
    {
        var result = new CoordinatorResult(nowMs) { IsAtomic = false };
        (Action<CoordinatorResult> run, long intervalMs) = (ShareStateTimer)timer switch
        {
            ColdSnapshotTimer => ((Action<CoordinatorResult>)WriteColdSnapshots, config.ColdSnapshotIntervalMs),
            PruneTimer => (Prune, config.PruneIntervalMs),
        };
        run(result);
        result.SetTimer(timer, intervalMs);
        return result;
    }

    /// <summary>
    /// Handles requests for share partitions of this shard. Answered with a list of <see cref="ShareStateAnswer"/>, in their order, when
    /// everything is committed.
    /// </summary>
    public CoordinatorResult Handle(long nowMs, IReadOnlyList<ShareStateRequest> requests, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs) { IsAtomic = false };
        var operations = new ShareStateOperations(config, table, context, result);
        List<ShareStateAnswer> answers = [.. requests.Select(operations.Handle)];
        result.AnswerWhenCommitted(token, answers, error => requests.Select(_ => new ShareStateAnswer(error)).ToList());
        return result;
    }

    // If there were nothing but old snapshots, new ones would free no space.
    private void WriteColdSnapshots(CoordinatorResult result)
    {
        if (table.Ordered.All(static entry => entry.Value.CreatedMs != entry.Value.WrittenMs))
            return;
        foreach ((SharePartitionKey key, ShareState state) in table.Ordered)
        {
            if (result.NowMs - state.WrittenMs < config.ColdSnapshotIntervalMs)
                continue;
            ShareState repeated = state with { SnapshotEpoch = state.SnapshotEpoch + 1, WrittenMs = result.NowMs };
            result.Append(repeated.ToSnapshot(key));
        }
    }

    // Only once the last snapshots are committed: the next leader would otherwise have neither them nor what they replace.
    private void Prune(CoordinatorResult result)
    {
        long before = table.FirstNeededOffset;
        if (before <= pruned)
            return;
        result.WhenCompleted(
            (error, next) =>
            {
                if (error == ErrorCode.None)
                    next.Ask(new PruneStateLog(context.Partition, before), (now, outcome) => Pruned(now, before, outcome.Error));
            }
        );
    }

    private CoordinatorResult Pruned(long nowMs, long before, ErrorCode error)
    {
        if (error == ErrorCode.None)
            pruned = before;
        return new CoordinatorResult(nowMs);
    }

    private closed record ShareStateTimer : TimerKey;

    private sealed record ColdSnapshotTimer : ShareStateTimer;

    private sealed record PruneTimer : ShareStateTimer;
}

/// <summary>Deletes records of the shard's own partition. Answered with whether there is still a partition.</summary>
/// <param name="Partition">The partition of <c>__share_group_state</c>.</param>
/// <param name="BeforeOffset">The first offset that stays.</param>
public sealed record PruneStateLog(int Partition, long BeforeOffset) : ShardQuestion<bool>;
