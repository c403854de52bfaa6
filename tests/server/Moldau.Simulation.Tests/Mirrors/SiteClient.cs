using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Sends plain requests to one of the clusters, and repeats each until it has an answer that does not ask for that.</summary>
internal sealed class SiteClient(SimulatedProcess process, Site site)
{
    private readonly ClusterRoutes routes = new(process, site.Cluster);
    private readonly Dictionary<string, WireConnection> connections = [];
    private readonly Dictionary<string, string> coordinators = [];

    public Site Site => site;

    public SimulatedProcess Process => process;

    /// <summary>Returns the route to the leader of a partition. It finds nobody if the cluster has no such partition.</summary>
    public Func<Task<string?>> Leader(Partition partition) =>
        () =>
            site.LeaderOf(partition) is { } leader ? Task.FromResult<string?>(leader.Host.Name)
            : site.Image is null || site.Partitions.Contains(partition) ? throw new IOException($"{partition} has no leader")
            : Task.FromResult<string?>(null);

    public Func<Task<string?>> Group(string group) =>
        async () => coordinators.GetValueOrDefault(group) ?? (coordinators[group] = await routes.CoordinatorOfAsync(group));

    public Func<Task<string?>> Transaction(string id) =>
        async () => coordinators.GetValueOrDefault(id) ?? (coordinators[id] = await routes.CoordinatorOfTransactionAsync(id));

    public async Task<(TResponse Response, ErrorCode Error)> AskAsync<TResponse>(
        Func<Task<string?>> route,
        IRequest<TResponse> request,
        short version,
        Func<TResponse, short> errorOf
    )
        where TResponse : IResponse, new()
    {
        while (true)
        {
            string? node = null;
            try
            {
                if ((node = await route()) is null)
                    return (new TResponse(), ErrorCode.UnknownTopicOrPartition);
                if (!connections.TryGetValue(node, out WireConnection? connection))
                    connections[node] = connection = await WireConnection.OpenAsync(process, node, SimulatedNode.Port);
                TResponse response = await connection.AskAsync(request, version);
                var error = (ErrorCode)errorOf(response);
                if (error != ErrorCode.None)
                    process.Note($"is told {error.KafkaName()} for {request.Key} by {node}");
                bool isTransient =
                    Requests.IsTransient(error) && (error != ErrorCode.UnknownTopicOrPartition || request.Key == ApiKey.Produce);
                if (!isTransient && error != ErrorCode.ConcurrentTransactions)
                    return (response, error);
            }
            catch (IOException)
            {
                if (node is not null && connections.Remove(node, out WireConnection? broken))
                    await broken.DisposeAsync();
            }

            coordinators.Clear();
            await PauseAsync(400);
        }
    }

    public Task PauseAsync(int mostMs) => process.Scheduler.Delay(TimeSpan.FromMilliseconds(process.Random.Between(5, mostMs)));
}
