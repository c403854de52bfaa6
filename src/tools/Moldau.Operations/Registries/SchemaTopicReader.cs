using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Registry;
using Moldau.Registry.Store;

namespace Moldau.Operations.Registries;

/// <summary>
/// Answers the requests of a registry's client from the topic <c>_schemas</c> of a cluster, so that no registry has to be reachable, and the
/// permissions of the cluster's user decide. Answers reading requests only. Thread-safe.
/// </summary>
internal sealed class SchemaTopicReader(KafkaClient client, TimeSpan timeout) : HttpMessageHandler
{
    /// <summary>The memory is twice as much. Registries with tens of thousands of schemas have less.</summary>
    private const long BytesMax = 128 * 1024 * 1024;

    private readonly SemaphoreSlim gate = new(1);
    private readonly SchemaLog log = new(client, timeout, new RegistryOptions(), NullLogger.Instance, BytesMax);
    private volatile bool isCurrent;

    public SchemaTopicReader(IClusterAccess cluster)
        : this(cluster.Client, cluster.Timeout) { }

    /// <summary>Gets the options with which a client asks this topic.</summary>
    public SchemaRegistryOptions Options =>
        new()
        {
            // Nothing resolves the name.
            Addresses = [new Uri("http://topic.invalid")],
            Handler = this,
            Origin = $"the schemas in the topic {SchemaLog.Topic}",
            Retries = 0,
        };

    /// <summary>Makes the next request read what was written to the topic meanwhile.</summary>
    public void Expire() => isCurrent = false;

    /// <exception cref="KafkaException">The topic cannot be read.</exception>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        await gate.WaitAsync(cancellationToken);
        try
        {
            if (!isCurrent)
                await CatchUpAsync(cancellationToken);
            RegistryResponse response = log.View!.State.Handle(new RegistryRequest("GET", request.RequestUri!.PathAndQuery)).Response;
            return new HttpResponseMessage((HttpStatusCode)response.Status) { Content = new StringContent(response.Body) };
        }
        finally
        {
            gate.Release();
        }
    }

    private async Task CatchUpAsync(CancellationToken cancellation)
    {
        // Before the topic is read, so that a call of Expire in the meantime counts.
        isCurrent = true;
        try
        {
            await log.CatchUpAsync(cancellation);
        }
        catch
        {
            isCurrent = false;
            throw;
        }
        finally
        {
            // Records with new schemas are rare.
            await log.CloseAsync();
        }
    }
}
