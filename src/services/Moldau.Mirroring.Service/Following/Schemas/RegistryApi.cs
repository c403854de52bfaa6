using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Client.Schemas.Registry;
using Moldau.Registry;

namespace Moldau.Mirroring.Service.Following.Schemas;

/// <summary>Sends requests to the schema registry of a source. Thread-safe.</summary>
internal interface IRegistryApi : IAsyncDisposable
{
    /// <summary>Returns the response for a path without the leading slash. Of an error, only the registry's code is kept.</summary>
    /// <exception cref="KafkaException">There is none.</exception>
    Task<RegistryResponse> GetAsync(string path, CancellationToken cancellation);
}

/// <summary>Reaches a registry with the HTTP client of the serializers.</summary>
internal sealed class RegistryApi : IRegistryApi
{
    private const int ThrottledAttempts = 30;

    private static readonly TimeSpan ThrottlePause = TimeSpan.FromSeconds(1);

    private readonly MirrorHost host;
    private readonly RegistryLogin login;
    private readonly RegistryHttp http;

    public RegistryApi(MirrorHost host, MirrorDefinition definition)
    {
        (this.host, login) = (host, new RegistryLogin(host, definition));
        Uri[] addresses = [.. definition.Schemas!.Url!.Split(',').Select(static each => new Uri(each.Trim()))];
        http = new RegistryHttp(
            new SchemaRegistryOptions
            {
                Addresses = addresses,
                Handler = login,
                RequestTimeout = Limits.RequestTime,
                Retries = 0,
            }
        );
    }

    /// <inheritdoc/>
    public async Task<RegistryResponse> GetAsync(string path, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return new RegistryResponse(
                    200,
                    await http.SendAsync(HttpMethod.Get, path, static json => json.GetRawText(), cancellation: cancellation)
                );
            }
            catch (SchemaRegistryException throttled) when (throttled.Status == 429 && attempt < ThrottledAttempts)
            {
                // Hosted registries limit the rate of requests, and a sweep that ended there would never be complete.
                await host.Scheduler.Delay(ThrottlePause, cancellation);
            }
            catch (SchemaRegistryException failure)
            {
                return failure.Status is { } status and not 200
                    ? new RegistryResponse(status, failure.RegistryCode == 0 ? "" : $$"""{"error_code":{{failure.RegistryCode}}}""")
                    : throw MirrorException.Invalid($"on broker {host.NodeId}, {failure.Message}");
            }
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        http.Dispose();
        login.Dispose();
        return default;
    }
}
