using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Mirroring.Service.Sources;
using Moldau.Runtime;
using Moldau.Security.Sasl.Jaas;

namespace Moldau.Mirroring.Service.Following.Schemas;

/// <summary>
/// Gives the requests to a source's registry the credentials and certificates in the properties of the source. These are read again each
/// minute and after HTTP 401, because they may have been rotated. Thread-safe.
/// </summary>
internal sealed class RegistryLogin(MirrorHost host, MirrorDefinition definition) : HttpMessageHandler
{
    private static readonly TimeSpan SessionAge = TimeSpan.FromMinutes(1);

    private readonly SemaphoreSlim turn = new(1);

    // By host, because certificates are checked against one name. A replaced session may still have requests, which end within their limit.
    private readonly Dictionary<string, (Session Current, Session? Replaced)> sessions = [];

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Session session = await OpenAsync(request.RequestUri!);
        request.Headers.Authorization = session.Authorization;
        try
        {
            HttpResponseMessage response = await session.Connections.SendAsync(request, cancellationToken);
            if (response.StatusCode == HttpStatusCode.Unauthorized)
                session.IsRefused = true;
            return response;
        }
        catch (ObjectDisposedException replaced)
        {
            throw new HttpRequestException("the credentials were replaced during the request", replaced);
        }
    }

    protected override void Dispose(bool disposing)
    {
        foreach ((Session current, Session? replaced) in sessions.Values)
        {
            current.Connections.Dispose();
            replaced?.Connections.Dispose();
        }

        turn.Dispose();
        base.Dispose(disposing);
    }

    private async Task<Session> OpenAsync(Uri address)
    {
        string server = address.GetLeftPart(UriPartial.Authority);
        using SemaphoreHold held = await SemaphoreHold.TakeAsync(turn, CancellationToken.None);
        (Session? current, Session? replaced) = sessions.GetValueOrDefault(server);
        if (current is { IsRefused: false } && host.Time.GetElapsedTime(current.OpenedAt) < SessionAge)
            return current;
        Session next = null!;
        await host.Scheduler.RunBlocking(() => next = Create(address));
        replaced?.Connections.Dispose();
        sessions[server] = (next, current);
        return next;
    }

    private Session Create(Uri address)
    {
        KafkaProperties properties = SourceLogin.Of(definition, host.Node).Resolve();
        var handler = new DirectHttp(Limits.RequestTime / 2);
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
            handler.Dispose();
            throw MirrorException.Invalid($"broker {host.NodeId} cannot use {SourceKeys.RegistryPrefix}ssl.*: {invalid.Message}");
        }

        AuthenticationHeaderValue? authorization =
            properties[SourceKeys.RegistryToken] is { } token ? new("Bearer", token)
            : properties[SourceKeys.RegistryLogin] is { } login ? new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)))
            : null;
        return new Session(new HttpMessageInvoker(handler), authorization, host.Time.GetTimestamp());
    }

    private sealed record Session(HttpMessageInvoker Connections, AuthenticationHeaderValue? Authorization, long OpenedAt)
    {
        public bool IsRefused { get; set; }
    }
}
