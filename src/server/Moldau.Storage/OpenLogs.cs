using System.Collections.Concurrent;
using Moldau.Protocol;

namespace Moldau.Storage;

/// <summary>
/// Holds the open logs of a node. They are listed by topic and partition, so that a node does the same things in the same order whatever
/// its hash codes are. Thread-safe.
/// </summary>
internal sealed class OpenLogs
{
    private readonly ConcurrentDictionary<TopicPartition, PartitionLog> logs = new();

    // Held for changes. Searches take no lock.
    private readonly Lock gate = new();
    private Lazy<PartitionLog[]>? ordered;

    /// <summary>Gets all logs. They are sorted once after each change, because checkpoints list them every few seconds.</summary>
    public IReadOnlyList<PartitionLog> All
    {
        get
        {
            Lazy<PartitionLog[]> list;
            lock (gate)
                list = ordered ??= new(() => [.. Where(static _ => true)], LazyThreadSafetyMode.PublicationOnly);
            return list.Value;
        }
    }

    /// <summary>Returns the log of a partition, or null.</summary>
    public PartitionLog? Find(TopicPartition partition) => logs.GetValueOrDefault(partition);

    /// <summary>Returns the logs that satisfy a rule. The others are not sorted.</summary>
    public IEnumerable<PartitionLog> Where(Func<PartitionLog, bool> rule) =>
        logs
            .Values.Where(rule)
            .OrderBy(static log => log.Partition.Topic, StringComparer.Ordinal)
            .ThenBy(static log => log.Partition.Partition);

    /// <summary>
    /// Returns whether a condition holds for any log. It is called repeatedly while the node is idle, so it takes no lock and copies
    /// nothing.
    /// </summary>
    public bool Any(Func<PartitionLog, bool> rule)
    {
        foreach ((_, PartitionLog log) in logs)
        {
            if (rule(log))
                return true;
        }

        return false;
    }

    /// <summary>Adds the log of a partition that has none.</summary>
    public void Add(PartitionLog log)
    {
        lock (gate)
        {
            ordered = null;
            Invariant.That(logs.TryAdd(log.Partition, log));
        }
    }

    /// <summary>Removes and returns the log of a partition; null if it has none.</summary>
    public PartitionLog? Remove(TopicPartition partition)
    {
        lock (gate)
        {
            ordered = null;
            return logs.TryRemove(partition, out PartitionLog? log) ? log : null;
        }
    }

    /// <summary>Removes all logs.</summary>
    public void Clear()
    {
        lock (gate)
        {
            ordered = null;
            logs.Clear();
        }
    }
}
