using Moldau.Broker.Metrics;
using Moldau.Http;
using Moldau.Protocol.Transport;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Answers the HTTP requests of Prometheus, load balancers and container platforms.</summary>
/// <param name="metrics">The metrics.</param>
/// <param name="health">The health.</param>
/// <param name="refresh">Reads what metrics cannot read while they are written, because it comes from disks, other threads or nodes.
/// Awaited for <see cref="Limits.RefreshTime"/>.</param>
/// <param name="scheduler">Runs what may block.</param>
internal sealed class MonitoringEndpoint(NodeMetrics metrics, NodeHealth health, Func<Task> refresh, IScheduler scheduler)
{
    /// <summary>
    /// Size of a part of the response with metrics, after which it is sent. Bounds the memory of a scrape with many partitions.
    /// </summary>
    private const int MetricsPartBytes = 256 * 1024;

    // Not the shared threads for blocking work: while a disk hangs, writes may occupy all of them.
    private const string OwnThreads = "monitoring";

    private const string Paths = "this node serves /metrics, /health/live and /health/ready\n";

    // The buffer of the last scrape for the next one. An idle node need not keep it.
    private WeakReference<TextBuffer>? spare;

    /// <summary>Answers a request.</summary>
    public Task AnswerAsync(HttpRequest request, HttpReply reply) =>
        request.Path switch
        {
            "/metrics" => SendMetricsAsync(reply),
            "/health/live" => reply.SendAsync(200, "live\n"),
            "/health/ready" => SendReadinessAsync(reply),
            "/" => reply.SendAsync(200, Paths),
            _ => reply.SendAsync(404, Paths),
        };

    private async Task SendReadinessAsync(HttpReply reply)
    {
        IReadOnlyList<string> problems = [];
        await scheduler.RunBlockingOn(OwnThreads, () => problems = health.Problems());
        if (problems.Count == 0)
            await reply.SendAsync(200, "ready\n");
        else
            await reply.SendAsync(503, $"not ready\n{string.Join('\n', problems)}\n");
    }

    // Written on blocking threads, so that no client waits for it, and sent while the rest is still to be written.
    private async Task SendMetricsAsync(HttpReply reply)
    {
        Task refreshed = refresh();
        if (await refreshed.EndsWithinAsync(Limits.RefreshTime, scheduler))
            await refreshed;
        await reply.BeginAsync(PrometheusText.ContentType);
        TextBuffer text =
            Interlocked.Exchange(ref spare, null) is { } last && last.TryGetTarget(out TextBuffer? kept) ? kept : new TextBuffer();
        text.Length = 0;
        var writer = new PrometheusText(text);
        IReadOnlyList<MetricFamily> families = metrics.Families;
        for (int next = 0; next < families.Count; text.Length = 0)
        {
            await scheduler.RunBlockingOn(OwnThreads, () =>
            {
                while (next < families.Count && text.Length < MetricsPartBytes)
                    writer.Write(families[next++]);
            });
            await reply.SendPartAsync(text.Written);
        }

        spare = new WeakReference<TextBuffer>(text);
        await reply.EndAsync();
    }
}
