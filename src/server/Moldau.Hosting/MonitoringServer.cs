using Microsoft.Extensions.Logging;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Monitoring;
using Moldau.Http;
using Moldau.Runtime;
using Moldau.ServiceSupport.Metrics;

namespace Moldau.Hosting;

/// <summary>Answers the HTTP requests of Prometheus, load balancers and container platforms for one node.</summary>
internal sealed class MonitoringServer : IAsyncDisposable
{
    private const string Paths = "this node serves /metrics, /health/live and /health/ready\n";

    private readonly NodeMonitor monitor;
    private readonly HttpServer server;

    private MonitoringServer(NodeMonitor monitor, IListener listener, IScheduler scheduler, ILogger logger)
    {
        this.monitor = monitor;
        server = new HttpServer(listener, AnswerAsync, scheduler, logger);
    }

    /// <inheritdoc cref="ServeMonitor"/>
    public static IAsyncDisposable Start(NodeMonitor monitor, IListener listener, IScheduler scheduler, ILogger logger)
    {
        var started = new MonitoringServer(monitor, listener, scheduler, logger);
        started.server.Start();
        return started;
    }

    /// <summary>Closes the listener and all connections.</summary>
    public ValueTask DisposeAsync() => new(server.StopAsync());

    private Task AnswerAsync(HttpRequest request, HttpReply reply) =>
        request.Path switch
        {
            "/metrics" => SendMetricsAsync(reply),
            "/health/live" => reply.SendAsync(200, "live\n"),
            "/health/ready" => SendReadinessAsync(reply, excludesDisks: request.Query == "exclude=disks"),
            "/" => reply.SendAsync(200, Paths),
            _ => reply.SendAsync(404, Paths),
        };

    // A query and not a path, so that a probe also works with the image of an earlier release.
    private async Task SendReadinessAsync(HttpReply reply, bool excludesDisks)
    {
        IReadOnlyList<string> problems = await monitor.FindProblemsAsync(excludesDisks);
        if (problems.Count == 0)
            await reply.SendAsync(200, "ready\n");
        else
            await reply.SendAsync(503, $"not ready\n{string.Join('\n', problems)}\n");
    }

    private async Task SendMetricsAsync(HttpReply reply)
    {
        await monitor.RefreshMetricsAsync();
        await reply.BeginAsync(PrometheusWriter.ContentType);
        await monitor.WriteMetricsAsync(reply.SendPartAsync);
        await reply.EndAsync();
    }
}
