using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Coordination.Runtime;

/// <summary>
/// Represents a coordinator that uses every part of the runtime: counters that are changed in transactions, announced to another node when
/// they are committed, and deleted with the topic of their name.
/// </summary>
internal sealed class SharedCounterShard : ICoordinatorShard
{
    private readonly IShardContext context;
    private readonly ReplayedDictionary<string, long> counters;
    private readonly ReplayedDictionary<long, (string Key, long Count)> open;
    private readonly SortedDictionary<long, string> unannounced = [];

    public SharedCounterShard(IShardContext context)
    {
        this.context = context;
        counters = new ReplayedDictionary<string, long>(Undo);
        open = new ReplayedDictionary<long, (string, long)>(Undo);
    }

    public UndoLog Undo { get; } = new();

    public void Replay(long offset, ProducerId producer, CoordinatorRecord record)
    {
        string key = ((TransactionLogKey)record.Key).TransactionalId;
        if (record.Value is not TransactionLogValue value)
            counters.Remove(key);
        else if (producer != ProducerId.None)
            open.Set(producer, (key, value.ProducerId));
        else
            Set(offset, key, value.ProducerId);
    }

    public void ReplayEndTransaction(long offset, ProducerId producer, bool committed)
    {
        if (open.Entries.TryGetValue(producer, out (string Key, long Count) pending) && committed)
            Set(offset, pending.Key, pending.Count);
        open.Remove(producer);
    }

    public CoordinatorResult? OnCommitted(long nowMs, long offset)
    {
        CoordinatorResult? result = null;
        while (unannounced.Count > 0 && unannounced.First() is var (changedAt, key) && changedAt < offset)
        {
            unannounced.Remove(changedAt);
            result ??= new CoordinatorResult(nowMs);
            var announcement = new Announcement(key, counters.Entries[key], context.Partition, context.LeaderEpoch);
            result.Ask(announcement, static (now, _) => new CoordinatorResult(now));
        }

        return result;
    }

    public CoordinatorResult? OnClusterChanged(long nowMs, ClusterChange change)
    {
        var result = new CoordinatorResult(nowMs);
        foreach ((string name, _) in change.Deleted)
        {
            if (counters.Entries.ContainsKey(name))
                result.Append(CoordinatorRecord.Tombstone(new TransactionLogKey { TransactionalId = name }));
        }

        return result;
    }

    public CoordinatorResult OnLoaded(long nowMs) => new(nowMs);

    public CoordinatorResult OnUnloaded(long nowMs) => new(nowMs);

    public CoordinatorResult OnTimer(long nowMs, TimerKey timer) => new(nowMs);

    /// <summary>Sets a counter, in a transaction or not. Answered with the number of counters, or the negative error code.</summary>
    public CoordinatorResult Set(long nowMs, string key, long count, TransactionalWrite? transaction, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs) { Transaction = transaction };
        result.Append(CounterShard.Record(key, count));
        result.AnswerWhenCommitted(token, (long)counters.Entries.Count, static error => -(long)error);
        return result;
    }

    /// <summary>Answered with the value of a counter.</summary>
    public CoordinatorResult Get(long nowMs, string key, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        result.Answer(token, counters.Entries.GetValueOrDefault(key));
        return result;
    }

    /// <summary>
    /// Counts the partitions of the topics that a client may see, on another thread. Answered with -1 if it fails, and again if the topics
    /// have changed meanwhile.
    /// </summary>
    public CoordinatorResult CountPartitions(long nowMs, IClientPermissions client, ReplyToken token)
    {
        IClusterView cluster = context.Cluster;
        var result = new CoordinatorResult(nowMs);
        result.Compute(
            () => cluster.TopicNames.Where(client.MayDescribe).Sum(name => (long)cluster.Find(name)!.PartitionCount),
            (now, outcome) =>
            {
                if (!ReferenceEquals(cluster, context.Cluster))
                    return CountPartitions(now, client, token);
                var counted = new CoordinatorResult(now);
                counted.Answer(token, outcome.Error == ErrorCode.None ? outcome.Value : -1);
                return counted;
            }
        );
        return result;
    }

    private void Set(long offset, string key, long count)
    {
        counters.Set(key, count);
        unannounced.Add(offset, key);
        Undo.Add(() => unannounced.Remove(offset));
    }
}

/// <summary>Tells another node of a counter.</summary>
internal sealed record Announcement(string Key, long Count, int Partition, int LeaderEpoch) : ShardQuestion<bool>;
