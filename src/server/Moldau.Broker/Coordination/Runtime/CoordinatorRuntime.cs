using System.Collections.Concurrent;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>Represents an operation of a shard that answers a request.</summary>
internal delegate CoordinatorResult ShardOperation<in TShard>(TShard shard, long nowMs, ReplyToken token);

/// <summary>
/// Runs a coordinator on this node, as Kafka's class of the same name does: a shard for each partition of the coordinator's topic that the
/// node leads. Operations are routed by key, then by partition, to the loop that owns the shard. Thread-safe.
/// </summary>
internal sealed class CoordinatorRuntime<TShard>(CoordinatorServices<TShard> services) : ICoordinatorRuntime
    where TShard : class, ICoordinatorShard
{
    private readonly Lock gate = new();
    private readonly ConcurrentDictionary<int, ShardLoop<TShard>> shards = new();
    private readonly Dictionary<int, Task> unloading = [];
    private volatile int partitions = services.Options.Topic.Partitions;
    private volatile IClusterView cluster = PublishedCluster.Empty;

    public CoordinatorOptions Options => services.Options;

    public int Partitions
    {
        get => partitions;
        set => partitions = value;
    }

    public int PartitionOf(string key) => KeyPartitioner.Partition(key, partitions);

    public bool IsInService(int partition) => shards.TryGetValue(partition, out ShardLoop<TShard>? shard) && shard.IsInService;

    public int CountShards(ShardState state) => shards.Count(shard => shard.Value.State == state);

    /// <summary>Returns the sum of a number over the loaded shards. It is read on the caller's thread.</summary>
    public int Sum(Func<TShard, int> number) => shards.Sum(shard => shard.Value.State == ShardState.Active ? number(shard.Value.Shard) : 0);

    public void BecomeLeader(int partition, int leaderEpoch, ICoordinatorLog log)
    {
        lock (gate)
        {
            if (
                shards.TryGetValue(partition, out ShardLoop<TShard>? current)
                && (current.Leadership.LeaderEpoch >= leaderEpoch || current.TryContinue(leaderEpoch))
            )
                return;
            Unload(partition);
            Load(new PartitionLeadership(partition, leaderEpoch, log));
        }
    }

    public void Resign(int partition)
    {
        lock (gate)
            Unload(partition);
    }

    public void ClusterChanged(IClusterView changed, ClusterChange change)
    {
        lock (gate)
        {
            cluster = changed;
            if (change.IsEmpty)
                return;
            foreach ((_, ShardLoop<TShard> shard) in shards.ToArray().OrderBy(shard => shard.Key))
                shard.ClusterChanged(changed, change);
        }
    }

    public async Task StopAsync()
    {
        foreach (int partition in shards.Keys.Order())
        {
            if (shards.TryRemove(partition, out ShardLoop<TShard>? shard))
                await shard.StopAsync();
        }

        // A controlled shutdown has taken the leadership away just before: its shards may still have requests to answer.
        Task[] resigned;
        lock (gate)
            resigned = [.. unloading.Values];
        foreach (Task unloaded in resigned)
            await unloaded;
    }

    /// <summary>Runs an operation on the shard of a key, and completes with its answer.</summary>
    /// <param name="key">The key: a group id, for example.</param>
    /// <param name="operation">The operation, which runs on the shard's loop.</param>
    /// <param name="onError">Creates the answer for an error: NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS or
    /// UNKNOWN_SERVER_ERROR.</param>
    public Task<T> ExecuteAsync<T>(string key, ShardOperation<TShard> operation, Func<ErrorCode, T> onError) =>
        ExecuteAsync(PartitionOf(key), operation, onError);

    /// <summary>Runs an operation on the shard of a partition.</summary>
    public Task<T> ExecuteAsync<T>(int partition, ShardOperation<TShard> operation, Func<ErrorCode, T> onError) =>
        shards.TryGetValue(partition, out ShardLoop<TShard>? shard)
            ? shard.ExecuteAsync(operation, onError)
            : Task.FromResult(onError(ErrorCode.NotCoordinator));

    /// <summary>
    /// Ends a transaction on a partition: writes its marker and applies it to the shard. Completes when the marker is committed.
    /// </summary>
    public Task<ErrorCode> EndTransactionAsync(int partition, TransactionEnd end) =>
        ExecuteAsync(
            partition,
            (_, now, token) =>
            {
                var result = new CoordinatorResult(now) { End = end };
                result.AnswerWhenCommitted(token, ErrorCode.None, static error => error);
                return result;
            },
            static error => error
        );

    /// <summary>Runs an operation for many keys, once on each of their shards, and returns the answers in the order of the keys.</summary>
    /// <param name="keys">The keys, which may repeat.</param>
    /// <param name="operation">Creates the operation for the keys of one shard, which answers with a list in their order.</param>
    /// <param name="onError">Creates the answer of one key for an error.</param>
    public Task<T[]> ExecuteForEachAsync<T>(
        IReadOnlyList<string> keys,
        Func<IReadOnlyList<string>, ShardOperation<TShard>> operation,
        Func<string, ErrorCode, T> onError
    ) => ExecuteForEachAsync(keys, static key => key, operation, onError);

    /// <summary>
    /// Runs an operation for many items, once on each of their shards, and returns the answers in the order of the items.
    /// </summary>
    /// <param name="items">The items, whose keys may repeat.</param>
    /// <param name="keyOf">Returns the key of an item.</param>
    /// <param name="operation">Creates the operation for the items of one shard, which answers with a list in their order.</param>
    /// <param name="onError">Creates the answer of one item for an error.</param>
    public async Task<T[]> ExecuteForEachAsync<TItem, T>(
        IReadOnlyList<TItem> items,
        Func<TItem, string> keyOf,
        Func<IReadOnlyList<TItem>, ShardOperation<TShard>> operation,
        Func<TItem, ErrorCode, T> onError
    )
    {
        var answers = new T[items.Count];
        var running = new List<(int[] Indexes, Task<List<T>> Answers)>();
        foreach (IGrouping<int, int> shard in Enumerable.Range(0, items.Count).GroupBy(index => PartitionOf(keyOf(items[index]))))
        {
            int[] indexes = [.. shard];
            TItem[] ofShard = [.. indexes.Select(index => items[index])];
            running.Add(
                (indexes, ExecuteAsync(shard.Key, operation(ofShard), error => ofShard.Select(item => onError(item, error)).ToList()))
            );
        }

        foreach ((int[] indexes, Task<List<T>> task) in running)
        {
            List<T> list = await task;
            for (int i = 0; i < indexes.Length; i++)
                answers[indexes[i]] = list[i];
        }

        return answers;
    }

    /// <summary>Runs an operation on every shard of this node.</summary>
    public Task<IReadOnlyList<T>> ExecuteOnAllAsync<T>(ShardOperation<TShard> operation, Func<ErrorCode, T> onError) =>
        TaskResults.InOrderAsync(
            shards.ToArray().OrderBy(shard => shard.Key).Select(shard => shard.Value.ExecuteAsync(operation, onError))
        );

    private void Load(PartitionLeadership leadership)
    {
        var shard = new ShardLoop<TShard>(leadership, services, cluster, Reload);
        shards[leadership.Partition] = shard;
        shard.Start(unloading.Remove(leadership.Partition, out Task? former) ? former : Task.CompletedTask);
    }

    private void Unload(int partition)
    {
        if (!shards.TryRemove(partition, out ShardLoop<TShard>? shard))
            return;
        services.Logger.CoordinatorUnloaded(shard.Name);
        Task unloaded = services.Scheduler.Start($"unload {shard.Name}", shard.StopAsync);
        unloading[partition] = unloaded;
        _ = ForgetAsync(partition, unloaded);
    }

    private async Task ForgetAsync(int partition, Task unloaded)
    {
        await unloaded;
        services.Options.OnUnloaded?.Invoke(partition);
        lock (gate)
        {
            if (unloading.GetValueOrDefault(partition) == unloaded)
                unloading.Remove(partition);
        }
    }

    private bool Reload(ShardLoop<TShard> shard)
    {
        lock (gate)
        {
            if (shards.GetValueOrDefault(shard.Leadership.Partition) != shard)
                return false;
            Unload(shard.Leadership.Partition);
            Load(shard.Leadership);
            return true;
        }
    }
}
