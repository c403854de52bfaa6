using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Mirroring.Hosting.Sources;
using Moldau.Registry;
using Moldau.Security.Sasl.Jaas;

namespace Moldau.Mirroring.Hosting.Following.Schemas;

/// <summary>Sends requests to the schema registry of a source. Thread-safe.</summary>
internal interface IRegistryApi : IAsyncDisposable
{
    /// <summary>Returns the response for a path without the leading slash.</summary>
    /// <exception cref="KafkaException">There is none.</exception>
    Task<RegistryResponse> GetAsync(string path, CancellationToken cancellation);
}

/// <summary>Reaches a registry over HTTP, with the credentials and certificates in the properties of the source.</summary>
#pragma warning disable CA1001 // The semaphore has no wait handle.
internal sealed class RegistryApi(MirrorHost host, MirrorDefinition definition) : IRegistryApi
#pragma warning restore CA1001
{
    private const int ResponseBytes = 16 << 20,
        ThrottledAttempts = 30;

    // Secrets and certificates are read again after this time.
    private static readonly TimeSpan ClientAge = TimeSpan.FromMinutes(1),
        ThrottlePause = TimeSpan.FromSeconds(1);

    private readonly Uri[] addresses =
    [
        .. definition.Schemas!.Url!.Split(',').Select(static each => new Uri(each.Trim().TrimEnd('/') + "/")),
    ];
    private readonly SemaphoreSlim turn = new(1);
    private (HttpClient Client, long OpenedAt)? open;

    // It may still have requests, which end within their time limit.
    private HttpClient? replaced;
    private int current;
    private volatile bool isStale;

    /// <inheritdoc/>
    public async Task<RegistryResponse> GetAsync(string path, CancellationToken cancellation)
    {
        int first = Volatile.Read(ref current);
        for (int failures = 0, throttled = 0; ; )
        {
            int index = (first + failures) % addresses.Length;
            try
            {
                using HttpResponseMessage response = await (await OpenAsync(index)).GetAsync(new Uri(addresses[index], path), cancellation);
                // The secret may have been rotated.
                if (response.StatusCode == HttpStatusCode.Unauthorized)
                    isStale = true;
                // Hosted registries limit the rate of requests, and a sweep that ended there would never be complete.
                if (response.StatusCode == HttpStatusCode.TooManyRequests && ++throttled < ThrottledAttempts)
                    await host.Scheduler.Delay(ThrottlePause, cancellation);
                else if ((int)response.StatusCode < 500 || ++failures == addresses.Length)
                    return new RegistryResponse(
                        (int)response.StatusCode,
                        Encoding.UTF8.GetString(await response.Content.ReadAsByteArrayAsync(cancellation))
                    );
            }
            catch (Exception e)
                when (e is HttpRequestException or OperationCanceledException or ObjectDisposedException
                    && !cancellation.IsCancellationRequested
                )
            {
                string reason = e is OperationCanceledException ? "it does not answer" : e.Message;
                if (++failures == addresses.Length)
                    throw MirrorException.Invalid($"broker {host.NodeId} cannot reach the schema registry {addresses[index]}: {reason}");
            }
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        open?.Client.Dispose();
        replaced?.Dispose();
        return default;
    }

    private async Task<HttpClient> OpenAsync(int index)
    {
        await turn.WaitAsync(CancellationToken.None);
        try
        {
            if (open is var (known, at) && index == current && !isStale && host.Time.GetElapsedTime(at) < ClientAge)
                return known;
            isStale = false;
            HttpClient? client = null;
            await host.Scheduler.RunBlocking(() => client = Create(addresses[index]));
            replaced?.Dispose();
            (replaced, open, current) = (open?.Client, (client!, host.Time.GetTimestamp()), index);
            return client!;
        }
        finally
        {
            turn.Release();
        }
    }

    private HttpClient Create(Uri address)
    {
        KafkaProperties properties = SourceLogin.Properties(definition, host.Node);
        var handler = new DirectHttp(Limits.RequestTime / 2);
        HttpClient client = DirectHttp.CreateClient(handler, Limits.RequestTime, ResponseBytes);
        try
        {
            // An empty ssl.endpoint.identification.algorithm has a meaning.
            Dictionary<string, string> tls = definition
                .SourceConfig.Keys.Where(static key => key.StartsWith(SourceKeys.RegistryPrefix, StringComparison.Ordinal))
                .ToDictionary(static key => key[SourceKeys.RegistryPrefix.Length..], key => properties[key] ?? "");
            handler.Secure(new JaasEntry("", tls), address, host.Time.GetUtcNow());
        }
        catch (FormatException invalid)
        {
            client.Dispose();
            throw MirrorException.Invalid($"broker {host.NodeId} cannot use {SourceKeys.RegistryPrefix}ssl.*: {invalid.Message}");
        }

        client.DefaultRequestHeaders.Accept.ParseAdd("application/vnd.schemaregistry.v1+json, application/json");
        client.DefaultRequestHeaders.Authorization =
            properties[SourceKeys.RegistryToken] is { } token ? new AuthenticationHeaderValue("Bearer", token)
            : properties[SourceKeys.RegistryLogin] is { } login
                ? new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)))
            : null;
        return client;
    }
}
