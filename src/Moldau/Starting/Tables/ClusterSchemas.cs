using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Hosting.Services.Tables;
using Moldau.Operations;
using Moldau.Operations.Registries;
using Moldau.Protocol;
using Moldau.Tables;

namespace Moldau.Starting.Tables;

/// <summary>
/// Gives a worker the schemas in the cluster's topic <c>_schemas</c>, wherever the registry runs. A record with an unknown schema becomes an
/// error row for good, so that each request first reads the topic to its end. The client keeps what it has found.
/// </summary>
internal sealed class ClusterSchemas : DelegatingHandler
{
    private readonly SchemaTopicReader reader;

    public ClusterSchemas(IClusterAccess cluster) => InnerHandler = reader = new SchemaTopicReader(cluster);

    /// <summary>Gets the options with which a client asks the topic.</summary>
    public SchemaRegistryOptions Options => reader.Options with { Handler = this };

    /// <exception cref="TableException">The topic is missing or cannot be read.</exception>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        reader.Expire();
        try
        {
            return await base.SendAsync(request, cancellationToken);
        }
        catch (KafkaException e)
        {
            string advice =
                e.Code == ErrorCode.UnknownTopicOrPartition
                    ? $". For another registry, set {TableKeys.RegistryUrl.Name} on the workers"
                    : "";
            throw new TableException(TableFailure.Registry, e.Message + advice) { Code = e.Code };
        }
    }
}
