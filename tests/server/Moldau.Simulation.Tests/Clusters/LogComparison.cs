using Moldau.Protocol;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Inspection;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>
/// Compares the logs of a cluster's nodes on their disks, after all have come to rest: two replicas have the same batches wherever both
/// have any. Each replica compacts its log for itself, so of a compacted one the records that are left are compared. Records below the start of
/// the log are deleted, and what is left of them may differ.
/// </summary>
internal static class LogComparison
{
    private static readonly string[] Compacted = ["__consumer_offsets-", "__transaction_state-", "__share_group_state-"];

    /// <summary>Compares all logs, of which those of the coordinators and those of one more topic are compacted.</summary>
    public static void Check(SimulatedCluster cluster, string? compactedTopic = null)
    {
        SortedDictionary<string, SortedDictionary<long, (string Node, BatchSummary Batch)>> logs = new(StringComparer.Ordinal);
        (SimulatedNode Node, SimulatedDisk Disk)[] copies = [.. cluster.Nodes.Select(static node => (node, node.Host.Disk.Clone(0)))];
        SortedDictionary<string, long> starts = FindStarts(copies);
        foreach ((SimulatedNode node, SimulatedDisk copy) in copies)
        {
            foreach (string directory in node.Directories)
            {
                // Folders of deleted topics have a suffix.
                foreach (
                    string folder in copy.ListDirectories(directory).Where(static name => !name.Contains('.', StringComparison.Ordinal))
                )
                {
                    if (!logs.TryGetValue(folder, out var known))
                        logs.Add(folder, known = []);
                    bool isCompacted = Array.Exists([.. Compacted, $"{compactedTopic}-"], topic =>
                        folder.StartsWith(topic, StringComparison.Ordinal)
                    );
                    long start = starts.GetValueOrDefault(folder);
                    foreach (BatchSummary batch in DiskAuditor.Batches(copy, $"{directory}/{folder}", ofRecords: isCompacted))
                    {
                        if (batch.LastOffset >= start)
                            Compare(folder, known, node.Host.Name, batch);
                    }
                }
            }
        }
    }

    // The latest start of each log: a replica may not have learned it yet.
    private static SortedDictionary<string, long> FindStarts(IEnumerable<(SimulatedNode Node, SimulatedDisk Disk)> copies)
    {
        SortedDictionary<string, long> starts = new(StringComparer.Ordinal);
        foreach ((SimulatedNode node, SimulatedDisk copy) in copies)
        {
            foreach (string directory in node.Directories)
            {
                foreach (
                    (TopicPartition partition, long start) in OffsetCheckpointFile.Read(copy, directory, OffsetCheckpointFile.LogStart)
                )
                    starts[partition.ToString()] = Math.Max(start, starts.GetValueOrDefault(partition.ToString()));
            }
        }

        return starts;
    }

    private static void Compare(
        string log,
        SortedDictionary<long, (string Node, BatchSummary Batch)> known,
        string node,
        BatchSummary batch
    )
    {
        if (known.TryAdd(batch.BaseOffset, (node, batch)) || known[batch.BaseOffset].Batch == batch)
            return;
        throw new BrokenPromiseException(
            $"{log}: {node} has {batch}, and {known[batch.BaseOffset].Node} has {known[batch.BaseOffset].Batch}"
        );
    }
}

/// <summary>Stands for a batch or a record: two with the same summary have the same content.</summary>
internal readonly record struct BatchSummary(long BaseOffset, long LastOffset, int LeaderEpoch, uint Crc);
