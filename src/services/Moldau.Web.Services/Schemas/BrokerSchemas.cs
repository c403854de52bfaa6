using Moldau.Client;
using Moldau.Configuration;
using Moldau.Hosting.Services;
using Moldau.Protocol.Batches;
using Moldau.Registry.Store.Checking;
using Moldau.Runtime;

namespace Moldau.Web.Schemas;

/// <summary>Connects the <see cref="SchemaValidationService"/> of a broker to the topic of the registry.</summary>
internal static class BrokerSchemas
{
    /// <summary>Begins to follow the schemas with the identity of the node.</summary>
    /// <exception cref="ConfigException">The node has no listener or login for brokers.</exception>
    public static ISchemaSource Open(ServiceContext context)
    {
        context.CheckNodeLogin("schema validation");
        // Not the node's scheduler, whose clock a test may move while requests are in progress.
        var scheduler = new ThreadPoolScheduler(context.Time, (_, failure) => context.Node.Context.Fatal(failure));
        return new SchemaFeed(KafkaClient.Create(context.AsNode("validation"), context.Time), scheduler, context.Logger);
    }
}
