using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>An operator who gives partitions other replicas, calls that off, and elects preferred leaders.</summary>
internal sealed class ReplicaMover(
    SimulatedProcess process,
    SimulatedCluster cluster,
    IReadOnlyList<TopicPartition> partitions,
    int replicas
)
{
    public async Task RunAsync(int times)
    {
        await using KafkaClient client = ManagedClient.On(process, cluster.Servers);
        for (int i = 0; i < times; i++)
        {
            await process.Scheduler.Delay(process.Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(5)));
            TopicPartition partition = process.Random.Pick(partitions);
            await ManagedClient.AskAsync(process, () => process.Random.Below(4) switch
                {
                    0 => ElectAsync(client),
                    1 => ReassignAsync(client, partition, null),
                    _ => ReassignAsync(client, partition, Draw()),
                });
        }
    }

    private async Task<bool> ElectAsync(KafkaClient client)
    {
        foreach (PartitionResult result in await client.Admin.Replicas.ElectLeadersAsync(ElectionType.Preferred))
            Check(result, ErrorCode.ElectionNotNeeded, ErrorCode.PreferredLeaderNotAvailable);
        return true;
    }

    private async Task<bool> ReassignAsync(KafkaClient client, TopicPartition partition, IReadOnlyList<int>? target)
    {
        process.Note($"moves {partition} to {(target is null ? "where it was" : string.Join(',', target))}");
        foreach (
            PartitionResult result in await client.Admin.Replicas.ReassignAsync(
                new Dictionary<TopicPartition, IReadOnlyList<int>?> { [partition] = target }
            )
        )
        {
            // A move is not called off while none of the former replicas is in sync.
            if (target is not null || result.Error != ErrorCode.InvalidReplicaAssignment)
                Check(result, ErrorCode.NoReassignmentInProgress);
        }

        return true;
    }

    private List<int> Draw()
    {
        List<int> left = [.. cluster.BrokerIds],
            chosen = [];
        while (chosen.Count < replicas)
        {
            chosen.Add(process.Random.Pick(left));
            left.Remove(chosen[^1]);
        }

        return chosen;
    }

    private static void Check(PartitionResult result, params ReadOnlySpan<ErrorCode> expected)
    {
        if (result.Error == ErrorCode.None || expected.Contains(result.Error) || Requests.IsTransient(result.Error))
            return;
        throw new BrokenPromiseException($"{result.Partition} cannot be changed: {result.Error.KafkaName()} {result.Message}");
    }
}
