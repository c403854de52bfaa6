using System.Net;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Moldau.Http;
using Moldau.Runtime;

namespace Moldau.Web.Serving;

/// <summary>
/// Runs Kestrel without a generic host, on the connections of a listener that is already bound. Sockets, TLS and the limit of connections
/// stay those of the program; Kestrel reads and writes HTTP/1.1.
/// </summary>
internal sealed class KestrelHost(HttpConnections connections, WebAddress address) : IConnectionListenerFactory, IConnectionListener
{
    /// <inheritdoc/>
    public EndPoint EndPoint => connections.Local;

    /// <summary>Serves a site until it is stopped.</summary>
    public static async Task RunAsync(WebAddress address, WebSite site, IScheduler scheduler, ILogger logger, CancellationToken stopping)
    {
        var connections = new HttpConnections(address.Listener, WebLimits.Connections, scheduler, logger);
        // Kestrel's log is about the faults of clients, who get a status instead. The application logs its own.
        using var server = new KestrelServer(
            Options.Create(Configure(connections.Local, scheduler)),
            new KestrelHost(connections, address),
            NullLoggerFactory.Instance
        );
        await server.StartAsync(new KestrelApplication(site, address, connections, scheduler.Time, logger), CancellationToken.None);
        await scheduler.PauseAsync(Timeout.InfiniteTimeSpan, stopping);
        // The token is cancelled: Kestrel does not wait for answers, which may depend on a cluster that is gone.
        await server.StopAsync(stopping);
    }

    /// <inheritdoc/>
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) => new(this);

    /// <inheritdoc/>
    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await connections.AcceptAsync() is { } accepted ? new KestrelConnection(accepted, address.Tls, address.Memory.Buffers) : null;

    /// <inheritdoc/>
    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        connections.Close();
        return default;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => default;

    private static KestrelServerOptions Configure(IPEndPoint local, IScheduler scheduler)
    {
        var options = new KestrelServerOptions
        {
            AddServerHeader = false,
            // RFC 9112 lets the host of an absolute target win, where Kestrel would refuse the request.
            AllowHostHeaderOverride = true,
            // Browsers also send the cookies of other programs on the host, in any encoding.
            RequestHeaderEncodingSelector = static _ => Encoding.Latin1,
            Limits =
            {
                MaxRequestLineSize = WebLimits.HeadBytes,
                MaxRequestHeadersTotalSize = WebLimits.HeadBytes,
                KeepAliveTimeout = HttpLimits.IdleTime,
                RequestHeadersTimeout = HttpLimits.RequestTime,
                // RequestBody has the limit. Kestrel then discards a refused body for some seconds, so that its sender gets the response.
                MaxRequestBodySize = null,
                MinRequestBodyDataRate = new MinDataRate(WebLimits.BodyBytesPerSecondMin, HttpLimits.RequestTime),
                // A download can be paused, until the site's time for an answer is over.
                MinResponseDataRate = null,
            },
        };
        options.Listen(local, listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(next => context => ServeAsync((KestrelConnection)context, next, scheduler));
        });
        return options;
    }

    private static async Task ServeAsync(KestrelConnection connection, ConnectionDelegate next, IScheduler scheduler)
    {
        Task<bool> handshake = connection.TryHandshakeAsync();
        if (await handshake.EndsWithinAsync(HttpLimits.RequestTime, scheduler) && await handshake)
            await next(connection);
        else
            connection.Abort();
    }
}
