using System.Diagnostics;
using Moldau.Client;
using Moldau.Processes;

namespace Moldau.Load.Compare.Brokers;

/// <summary>Waits until several nodes have found each other, and all their replicas are in sync.</summary>
internal static class ClusterJoin
{
    /// <exception cref="ProgramFailedException">A node exited, or they took too long.</exception>
    public static async Task WaitAsync(IReadOnlyList<NodeProcess> nodes, string bootstrap)
    {
        long began = Stopwatch.GetTimestamp();
        await using var client = KafkaClient.Create(ClientOptions.For(bootstrap) with { OperationTimeout = Limits.JoinAnswer });
        while (!await IsWholeAsync(client, nodes.Count))
        {
            if (nodes.FirstOrDefault(node => !node.IsRunning) is { } ended)
                throw new ProgramFailedException($"{ended.Program.Name} exited before the cluster was complete:\n{ended.Log}");
            if (Stopwatch.GetElapsedTime(began) > Limits.Join)
                throw new ProgramFailedException(
                    $"{nodes.Count} nodes were no cluster after {Limits.Join}:\n{string.Join("\n\n", nodes.Select(static node => node.Log))}"
                );
            await Task.Delay(Limits.SettlingStep);
        }
    }

    private static async Task<bool> IsWholeAsync(KafkaClient client, int nodes)
    {
        try
        {
            return (await client.Admin.Cluster.DescribeAsync()).Brokers.Count == nodes
                && (await client.Admin.Topics.ListAsync())
                    .SelectMany(static topic => topic.Partitions)
                    .All(static partition => partition.LeaderId >= 0 && partition.Isr.Count == partition.Replicas.Count);
        }
        catch (KafkaException)
        {
            return false;
        }
    }
}
