using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Declarative;
using Moldau.Hosting;
using Moldau.Hosting.Services;
using Moldau.Operations.Registries;
using Moldau.Output;

namespace Moldau.Starting;

/// <summary>Applies the files of <c>moldau dev --file</c>. The constructor reads them.</summary>
internal sealed class DevResources(IReadOnlyList<string> paths)
{
    // The destinations of tables are those of production.
    private readonly DevelopmentStart start = new(paths, tables: null, Terminal.Warning);

    /// <summary>Applies the files to started nodes, and stops them if that fails.</summary>
    public async Task ApplyAsync(ClusterNodes nodes, CancellationToken cancellation)
    {
        try
        {
            await using KafkaClient client = KafkaClient.Create(string.Join(',', nodes.Running.Select(ClientAddress.Of)));
            string? address = nodes.ServiceAddresses.FirstOrDefault(static each => each.Name == BuiltInServices.Registry.Name).Address;
            using RegistryApi? registry = address is null ? null : new RegistryApi(SchemaRegistryOptions.For(address));
            await start.ApplyAsync(
                new ResourceTarget(client, cancellation)
                {
                    Registry = registry is null ? null : registry.CallAsync,
                    Warn = Terminal.Warning,
                }
            );
        }
        catch
        {
            await nodes.StopAllAsync();
            throw;
        }
    }
}
