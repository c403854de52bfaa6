using System.Runtime.ExceptionServices;
using Moldau.Broker;
using Moldau.Hosting.Services;
using Moldau.Storage;

namespace Moldau.Hosting;

/// <summary>
/// Runs the nodes of this process with their built-in services: the one lifecycle of <c>moldau start</c>, <c>moldau dev</c>,
/// <see cref="KafkaServer"/> and TestKafka. Nodes can be stopped and started one by one. Each node is used by one caller at a time.
/// </summary>
/// <param name="count">The number of nodes.</param>
/// <param name="create">Creates a node by its number, from 1.</param>
/// <param name="catalog">The services that the host contains.</param>
internal sealed class ClusterNodes(int count, Func<int, BrokerNode> create, ServiceCatalog catalog)
{
    private readonly BrokerNode?[] running = new BrokerNode?[count];
    private readonly ServiceGroup[] services = [.. Enumerable.Range(0, count).Select(_ => new ServiceGroup(catalog))];
    private readonly ServiceGroup shared = new(catalog);
    private readonly TaskCompletionSource allFailed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets the number of nodes, running or not.</summary>
    public int Count => count;

    /// <summary>Gets the receiver of the progress of recovery; null for none.</summary>
    public IProgress<RecoveryProgress>? Progress { get; init; }

    /// <summary>Gets a task that completes when the last running node has ended because of an error, which is in the log.</summary>
    public Task AllFailed => allFailed.Task;

    /// <summary>Gets the running nodes.</summary>
    public IEnumerable<BrokerNode> Running => running.OfType<BrokerNode>();

    /// <summary>Gets where the running services are reached or write to, by their names.</summary>
    public IEnumerable<(string Name, string Address)> ServiceAddresses =>
        services.Append(shared).SelectMany(static group => group.Addresses).Distinct();

    /// <summary>Returns whether a node, counted from 1, is running.</summary>
    public bool IsRunning(int node) => running[node - 1] is { Completion.IsCompleted: false };

    /// <summary>
    /// Prepares all services, so that a wrong setting starts no node. Then starts all nodes at once, because none is ready before a majority
    /// is. If anything fails, all are stopped.
    /// </summary>
    /// <exception cref="OperationCanceledException">The start was cancelled.</exception>
    public async Task StartAllAsync(CancellationToken cancellation)
    {
        try
        {
            BrokerNode[] created = [.. Enumerable.Range(1, count).Select(create)];
            await Task.WhenAll(created.Select((node, index) => PrepareAsync(index + 1, node)));
            await shared.PrepareAsync(isShared: true, () => Running.DefaultIfEmpty(created[0]));
            await StartTogetherAsync(created, cancellation);
            shared.Start();
        }
        catch (Exception)
        {
            await StopAllAsync();
            throw;
        }
    }

    /// <summary>Starts a node again. Its data is that of the last time.</summary>
    public async Task StartAsync(int node, CancellationToken cancellation)
    {
        BrokerNode created = create(node);
        try
        {
            await PrepareAsync(node, created);
            await StartAsync(node, created, cancellation);
        }
        catch (Exception)
        {
            await StopAsync(node);
            throw;
        }
    }

    /// <summary>Stops a node after its own services. The others take over its partitions.</summary>
    public async Task StopAsync(int node)
    {
        BrokerNode? stopping = running[node - 1];
        running[node - 1] = null;
        await services[node - 1].StopAsync();
        if (stopping is not null)
            await stopping.StopAsync();
    }

    /// <summary>Returns a running node, counted from 1; null if it is stopped.</summary>
    public BrokerNode? Find(int node) => running[node - 1];

    /// <summary>Ends a node as the end of its process does: without a word to the others.</summary>
    public async Task CrashAsync(int node)
    {
        if (running[node - 1] is not { } crashing)
            return;
        running[node - 1] = null;
        await crashing.CrashAsync();
    }

    /// <summary>Stops all services while their nodes still answer them.</summary>
    public Task StopServicesAsync() => Task.WhenAll(services.Append(shared).Select(static group => group.StopAsync()));

    /// <summary>Stops all services, and then all nodes.</summary>
    public async Task StopAllAsync()
    {
        try
        {
            await StopServicesAsync();
        }
        finally
        {
            await Task.WhenAll(Enumerable.Range(1, count).Select(StopAsync));
        }
    }

    private Task PrepareAsync(int node, BrokerNode created) =>
        (services[node - 1] = new ServiceGroup(catalog)).PrepareAsync(isShared: false, () => [created]);

    private async Task StartTogetherAsync(BrokerNode[] created, CancellationToken cancellation)
    {
        using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Exception? cause = null;
        await Task.WhenAll(Enumerable.Range(1, count).Select(AttemptAsync));
        if (cause is not null)
            ExceptionDispatchInfo.Throw(cause);

        async Task AttemptAsync(int node)
        {
            try
            {
                await StartAsync(node, created[node - 1], giveUp.Token);
            }
            catch (Exception e)
            {
                // The first failure cancels the other starts.
                Interlocked.CompareExchange(ref cause, e, null);
                giveUp.Cancel();
            }
        }
    }

    private async Task StartAsync(int node, BrokerNode created, CancellationToken cancellation)
    {
        await created.StartAsync(cancellation, Progress);
        running[node - 1] = created;
        services[node - 1].Start();
        _ = WatchAsync(created, services[node - 1]);
    }

    // Nobody waits for the services of a node that has crashed or failed, since their clients may wait for that node.
    private async Task WatchAsync(BrokerNode node, ServiceGroup own)
    {
        NodeExit exit = await node.Completion;
        Task stopped = own.StopAsync();
        if (exit == NodeExit.Failed && !Enumerable.Range(1, count).Any(IsRunning))
            allFailed.TrySetResult();
        await stopped;
    }
}
