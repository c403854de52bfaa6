using Microsoft.Extensions.Logging;
using Moldau.Broker.Peers;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering.Metadata;

/// <summary>
/// Holds a shard for each partition of <c>__remote_log_metadata</c> that this node leads or needs for a followed partition, and has it
/// loaded and polled at its current leader. Thread-safe.
/// </summary>
internal sealed class RemoteLogShardTable(
    int nodeId,
    Func<BrokerChannel> connect,
    RemoteLogRetries retries,
    Action<RemotePartition> changed,
    IScheduler scheduler,
    ILogger logger
)
{
    private readonly Lock gate = new();
    private readonly Dictionary<RemotePartition, int> followed = [];
    private readonly SortedDictionary<int, RemoteLogPoller> pollers = [];
    private volatile RemoteLogShard?[] shards = [];
    private int[] followedOfShard = [];
    private TopicImage? topic;

    /// <summary>Gets whether a partition is followed while the topic does not exist.</summary>
    public bool NeedsTopic
    {
        get
        {
            lock (gate)
                return topic is null && followed.Count > 0;
        }
    }

    /// <summary>Returns the shard with the records of a partition; null if it is not read. Takes no lock.</summary>
    public RemoteLogShard? ShardOf(RemotePartition partition) =>
        shards is { Length: > 0 } all ? Volatile.Read(ref all[RemoteLogPartitioner.Of(partition, all.Length)]) : null;

    /// <summary>Returns the loaded shards that this node leads.</summary>
    public IReadOnlyList<RemoteLogShard> Led()
    {
        lock (gate)
            return [.. shards.OfType<RemoteLogShard>().Where(shard => shard.IsLoaded && topic!.Partition(shard.Number)?.Leader == nodeId)];
    }

    /// <summary>Counts a follower of a partition, with 1, or the end of one, with -1.</summary>
    public void Count(RemotePartition partition, int change)
    {
        lock (gate)
        {
            int count = followed.GetValueOrDefault(partition) + change;
            if (count == 0)
                followed.Remove(partition);
            else
                followed[partition] = count;
            if (topic is null)
                return;
            int number = RemoteLogPartitioner.Of(partition, shards.Length);
            followedOfShard[number] += change;
            if (followedOfShard[number] == 0 || shards[number] is null)
                Reconcile();
        }
    }

    /// <summary>Takes the current leaders of the topic; null if it does not exist.</summary>
    public void Update(TopicImage? next)
    {
        lock (gate)
        {
            if (ReferenceEquals(topic, next))
                return;
            if (topic?.Id != next?.Id || topic?.Partitions.Count != next?.Partitions.Count)
            {
                if (shards.Any(static shard => shard is { Logs.IsEmpty: false }))
                    logger.RemoteMetadataTopicReplaced();
                Reset(next?.Partitions.Count ?? 0);
            }

            topic = next;
            Reconcile();
        }
    }

    /// <summary>Drops all shards and closes the connections.</summary>
    public async Task CloseAsync()
    {
        List<Task> closing;
        lock (gate)
        {
            topic = null;
            closing = Reset(0);
        }

        foreach (Task each in closing)
            await each;
    }

    /// <summary>Handles a shard that has been read to its end for the first time.</summary>
    public void Loaded(RemoteLogShard shard)
    {
        RemotePartition[] known;
        lock (gate)
        {
            Reconcile();
            known = [.. followed.Keys.Where(partition => ShardOf(partition) == shard)];
        }

        foreach (RemotePartition partition in known)
            changed(partition);
    }

    /// <summary>Handles changes of the logs of a loaded shard.</summary>
    public void Changed(IReadOnlyList<RemotePartition> partitions)
    {
        RemotePartition[] known;
        lock (gate)
            known = [.. partitions.Where(followed.ContainsKey)];
        foreach (RemotePartition partition in known)
            changed(partition);
    }

    /// <summary>Replaces a shard that has read records which its leader does not have, as after an unclean election.</summary>
    public void Diverged(RemoteLogShard shard, long offset)
    {
        lock (gate)
        {
            if (!IsCurrent(shard))
                return;
            logger.RemoteMetadataDiverged(shard.Number, offset);
            Drop(shard.Number);
            Reconcile();
        }
    }

    private bool IsCurrent(RemoteLogShard shard) => shards.ElementAtOrDefault(shard.Number) == shard;

    private List<Task> Reset(int count)
    {
        for (int number = 0; number < shards.Length; number++)
            Drop(number);
        List<Task> closing = [.. pollers.Values.Select(static poller => poller.CloseAsync())];
        pollers.Clear();
        shards = new RemoteLogShard?[count];
        followedOfShard = new int[count];
        foreach ((RemotePartition partition, int followers) in count > 0 ? followed : [])
            followedOfShard[RemoteLogPartitioner.Of(partition, count)] += followers;
        return closing;
    }

    private void Drop(int number)
    {
        shards[number]?.Leader = null;
        shards[number] = null;
    }

    private void Reconcile()
    {
        for (int number = 0; number < shards.Length; number++)
        {
            PartitionRegistration? partition = topic!.Partition(number);
            if (partition is null || (followedOfShard[number] == 0 && partition.Leader != nodeId))
            {
                Drop(number);
                continue;
            }

            ShardLeader? leader = partition.Leader < 0 ? null : new ShardLeader(PollerOf(partition.Leader).Broker, partition.LeaderEpoch);
            if (shards[number] is { } known)
                known.Leader = leader;
            else
                Load(new RemoteLogShard(number, this, scheduler, logger) { Leader = leader });
        }

        foreach ((int broker, RemoteLogPoller poller) in pollers.ToArray())
        {
            RemoteLogShard[] led = [.. shards.OfType<RemoteLogShard>().Where(shard => shard.Leader?.Broker == poller.Broker)];
            poller.Poll([.. led.Where(static shard => shard.IsLoaded)]);
            if (led.Length == 0 && pollers.Remove(broker))
                _ = poller.CloseAsync();
        }
    }

    private RemoteLogPoller PollerOf(int broker)
    {
        if (!pollers.TryGetValue(broker, out RemoteLogPoller? poller))
            pollers[broker] = poller = new RemoteLogPoller(
                new RemoteLogLeader(new BrokerId(broker), topic!.Id, connect()),
                retries,
                scheduler
            );
        return poller;
    }

    private void Load(RemoteLogShard shard)
    {
        Volatile.Write(ref shards[shard.Number], shard);
        _ = scheduler.Start("remote log metadata load", () =>
            retries.RunAsync(() => IsCurrent(shard) && !shard.IsLoaded ? shard.CatchUpAsync() : Task.CompletedTask, CancellationToken.None)
        );
    }
}
