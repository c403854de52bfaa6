using Moldau.Broker.Node.Parts;
using Moldau.Configuration;
using Moldau.Hosting.Services;
using Moldau.Hosting.Services.Tables;

namespace Moldau.Starting.Tables;

/// <summary>Runs a worker for tables as a built-in service of a broker. When it stops, it hands its tables to the other workers at once.</summary>
internal sealed class NodeTables(ServiceContext context, TableOptions options, TableService service) : ServiceLoop("tables", context)
{
    /// <inheritdoc/>
    public override string Address => string.Join(", ", options.Places);

    /// <summary>Checks the settings and creates the local places.</summary>
    /// <exception cref="ConfigException">A setting is wrong, or the worker could not connect to the node.</exception>
    public static async Task<INodeService> PrepareAsync(ServiceContext context)
    {
        context.CheckNodeLogin("the worker for tables");
        TableOptions options = TableOptions.Find(context.Options.Values)!;
        return new NodeTables(
            context,
            options,
            await TableService.PrepareAsync(options, $"broker-{context.Options.NodeId}", context.Time, context.Loggers)
        );
    }

    /// <inheritdoc/>
    protected override Task RunAsync(CancellationToken stopped)
    {
        if (service.Memory is null)
        {
            Context.Node.Part<MonitoringPart>().Metrics.AddForScrapes(service.Metrics);
            service.Memory = Context.Memory;
            service.Memory.Measure = () => service.MemoryBytes;
        }

        return service.RunAsync(Context.AsNode("tables"), stopped);
    }
}
