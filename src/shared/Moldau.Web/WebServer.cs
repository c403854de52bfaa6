using Microsoft.Extensions.Logging;
using Moldau.Runtime;
using Moldau.ServiceSupport.Tls;
using Moldau.Web.Serving;

namespace Moldau.Web;

/// <summary>Serves a site over HTTP, and renews its certificate. Started once, and stopped once.</summary>
internal sealed class WebServer
{
    private static readonly TimeSpan CertificateCheck = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource stopping = new();
    private readonly WebAddress address;
    private readonly WebSite site;
    private readonly ILogger logger;
    private Task serving = Task.CompletedTask;

    /// <summary>Initializes a server.</summary>
    /// <param name="address">Where it is reached. The server disposes the listener.</param>
    /// <param name="site">What it serves.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">The log.</param>
    public WebServer(WebAddress address, WebSite site, TimeProvider time, ILogger logger)
    {
        (this.address, this.site, this.logger) = (address, site, logger);
        Url = address.Url;
        Scheduler = new ThreadPoolScheduler(time, (_, failure) => logger.WebFailed(failure));
    }

    /// <summary>Gets the address.</summary>
    public string Url { get; }

    /// <summary>Gets the scheduler for the work of the site.</summary>
    public IScheduler Scheduler { get; }

    /// <summary>Gets a token that is cancelled when the server stops.</summary>
    public CancellationToken Stopping => stopping.Token;

    /// <summary>Begins to serve. Kestrel is loaded in the background; meanwhile clients wait in the queue of the listener.</summary>
    public void Start()
    {
        serving = Scheduler.Start("web server", () => KestrelHost.RunAsync(address, site, Scheduler, logger, Stopping));
        if (address.Tls is { } tls)
            _ = Scheduler.Start("certificates", () => RenewAsync(tls));
    }

    /// <summary>Closes the listener and all connections.</summary>
    public Task StopAsync()
    {
        stopping.Cancel();
        return serving;
    }

    private async Task RenewAsync(ListenerTls certificates)
    {
        while (await Scheduler.PauseAsync(CertificateCheck, Stopping))
            await Scheduler.RunBlocking(() => certificates.Renew(certificates.Options));
    }
}
