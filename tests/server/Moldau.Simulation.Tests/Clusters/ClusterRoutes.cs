using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>Finds the node that a client has to talk to by asking any of them. An <see cref="IOException"/> says to try again.</summary>
internal sealed class ClusterRoutes(SimulatedProcess process, SimulatedCluster cluster)
{
    /// <summary>Returns the machine of a partition's leader.</summary>
    public async Task<string> LeaderOfAsync(Partition partition)
    {
        MetadataResponse response = await AskAnyAsync(Requests.Metadata(partition.Topic), Requests.MetadataVersion);
        int leader = response.Topics[0].Partitions.FirstOrDefault(each => each.PartitionIndex == partition.Index)?.LeaderId ?? -1;
        return response.Brokers.FirstOrDefault(broker => broker.NodeId == leader)?.Host
            ?? throw new IOException($"{partition} has no leader");
    }

    /// <summary>Returns the machine of a group's coordinator.</summary>
    public Task<string> CoordinatorOfAsync(string group) => CoordinatorOfAsync(group, 0);

    /// <summary>Returns the machine of the coordinator of a transactional id.</summary>
    public Task<string> CoordinatorOfTransactionAsync(string transactionalId) => CoordinatorOfAsync(transactionalId, 1);

    private async Task<string> CoordinatorOfAsync(string group, sbyte keyType)
    {
        FindCoordinatorResponse response = await AskAnyAsync(
            new FindCoordinatorRequest { Key = group, KeyType = keyType },
            GroupRequests.FindCoordinatorVersion
        );
        var error = (ErrorCode)response.ErrorCode;
        if (error == ErrorCode.None)
            return response.Host;
        if (Requests.IsTransient(error))
            throw new IOException($"{group} has no coordinator: {error.KafkaName()}");
        throw new BrokenPromiseException($"{group} has no coordinator: {error.KafkaName()}");
    }

    private async Task<TResponse> AskAnyAsync<TResponse>(IRequest<TResponse> request, short version)
        where TResponse : IResponse, new()
    {
        SimulatedNode node = process.Random.Pick(cluster.Brokers);
        await using WireConnection connection = await WireConnection.OpenAsync(process, node.Host.Name, SimulatedNode.Port);
        return await connection.AskAsync(request, version);
    }
}
