using Moldau.Broker;
using Moldau.Client;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Hosting.Services;

/// <summary>Runs the services of one run of a node, or those that the nodes of a process share. Any thread may stop it.</summary>
internal sealed class ServiceGroup(ServiceCatalog catalog)
{
    // A store or cluster that hangs must not keep a node from its graceful shutdown.
    private static readonly TimeSpan StopTime = TimeSpan.FromSeconds(10);

    private volatile (string Name, INodeService Service)[] prepared = [];

    /// <summary>Gets the services that have an address, the last one of the catalog first.</summary>
    public IEnumerable<(string Name, string Address)> Addresses =>
        from each in Enumerable.Reverse(prepared)
        where each.Service.Address is not null
        select (each.Name, each.Service.Address!);

    /// <summary>Prepares the services that are on. After an exception, <see cref="StopAsync"/> releases the earlier ones.</summary>
    /// <param name="isShared">Whether to prepare the shared services, or those of one node.</param>
    /// <param name="nodes">Returns their nodes; at least one.</param>
    public async Task PrepareAsync(bool isShared, Func<IEnumerable<BrokerNode>> nodes)
    {
        ConfigValues values = nodes().First().Options.Values;
        foreach (ServiceDefinition definition in catalog.Services.Where(each => each.IsShared == isShared && each.IsOn(values)))
        {
            var context = new ServiceContext(catalog, definition, nodes, [.. prepared.Select(static each => each.Service)]);
            if (definition.ObjectionTo(context.ReadRestored) is { } objection)
            {
                context.Logger.ServiceOff(context.Options.NodeId, objection);
                // The code with which tools learn that a cluster lacks a service.
                Route(context, (_, _, _) => throw new KafkaException(ErrorCode.UnsupportedVersion, objection));
                continue;
            }

            INodeService service = await definition.PrepareAsync!(context);
            prepared = [.. prepared, (definition.Name, service)];
            if (service is IAnsweringService answering)
                Route(context, answering.AnswerAsync);
        }
    }

    /// <summary>Starts the services.</summary>
    public void Start()
    {
        foreach ((_, INodeService service) in prepared)
            service.Start();
    }

    /// <summary>Stops the services in reverse order. Further calls return at once.</summary>
    public async Task StopAsync()
    {
        foreach ((string name, INodeService service) in Enumerable.Reverse(Interlocked.Exchange(ref prepared, [])))
        {
            try
            {
                await service.DisposeAsync().AsTask().WaitAsync(StopTime, catalog.Time);
            }
            catch (TimeoutException)
            {
                catalog.Loggers.CreateLogger("Moldau").ServiceNotStopped(name, StopTime.TotalSeconds);
            }
        }
    }

    private static void Route(ServiceContext context, Func<string, Access, byte[], Task<byte[]>> answer)
    {
        foreach (string endpoint in context.Definition.Endpoints)
            context.Node.Desk.Endpoints[endpoint] = (caller, request) => answer(endpoint, caller, request);
    }
}
