using Microsoft.Extensions.Logging;
using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Hosting;
using Moldau.Hosting.Services;
using Moldau.Hosting.Services.Web;
using Moldau.Web.Schemas;

namespace Moldau.Testing.Nodes;

/// <summary>Lists the built-in services of a <see cref="TestKafka"/>. Tests without a registry do not load the web server.</summary>
internal static class TestServices
{
    /// <summary>Logs a warning for each key of a service that this package does not contain.</summary>
    public static void WarnOfOthers(NodeOptions node, TestKafkaOptions options)
    {
        foreach (string warning in Of(options).Services.SelectMany(each => each.WarningsOf(node.Values)))
            options.LoggerFactory.CreateLogger("Moldau.Hosting").ConfigurationWarning(warning);
    }

    /// <summary>Returns the services. They have the system's clock: requests in progress must not expire when the test moves its own.</summary>
    public static ServiceCatalog Of(TestKafkaOptions options)
    {
        ServiceDefinition registry = BuiltInServices.Registry with
        {
            IsWanted = values => options.SchemaRegistry || BuiltInServices.Registry.IsWanted(values),
            PrepareAsync = static context =>
                RegistryService.PrepareAsync(context, WebOptions.ForRegistry(context.Options.Values) ?? OnFreePort(context.Options)),
        };
        ServiceDefinition validation = BuiltInServices.Validation with
        {
            PrepareAsync = static context =>
                Task.FromResult<INodeService>(new SchemaValidationService(context, static node => BrokerSchemas.Open(node))),
        };
        return new ServiceCatalog(TestClock.Real, options.LoggerFactory, BuiltInServices.With(registry, validation))
        {
            Clients = new ClientOptions
            {
                BootstrapServers = [],
                OperationTimeout = options.Timeout,
                RetryBackoff = Poll.Interval,
                ReconnectBackoff = Poll.Interval,
            },
        };
    }

    // Not through moldau.registry.listener, with which the nodes would refuse a test that writes to _schemas itself.
    private static WebOptions OnFreePort(NodeOptions node) =>
        new(new HttpAddress("127.0.0.1", 0), IsEncrypted: false, node.Listeners.First(ClientAddress.IsForClients), new ClientSecurity());
}
