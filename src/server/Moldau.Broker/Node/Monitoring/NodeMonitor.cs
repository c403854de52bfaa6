using Microsoft.Extensions.Logging;
using Moldau.Broker.Metrics;
using Moldau.Runtime;
using Moldau.ServiceSupport.Metrics;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Begins to serve the metrics and health of a node. The program that hosts the node provides it.</summary>
/// <param name="monitor">What to serve.</param>
/// <param name="listener">The bound <c>moldau.metrics.listener</c>, which the server disposes.</param>
/// <param name="scheduler">The node's scheduler.</param>
/// <param name="logger">The node's logger.</param>
/// <returns>The server, which the node disposes when all its other parts have stopped.</returns>
internal delegate IAsyncDisposable ServeMonitor(NodeMonitor monitor, IListener listener, IScheduler scheduler, ILogger logger);

/// <summary>Offers the metrics and health of a node, also while it starts or a disk hangs. Thread-safe.</summary>
/// <param name="metrics">The metrics.</param>
/// <param name="findProblems">Returns why the node is not ready. May block.</param>
/// <param name="refresh">Reads what metrics cannot read while they are written, because it comes from disks, other threads or nodes.
/// Awaited for <see cref="Limits.RefreshTime"/>.</param>
/// <param name="scheduler">Runs what may block.</param>
internal sealed class NodeMonitor(
    NodeMetrics metrics,
    Func<bool, IReadOnlyList<string>> findProblems,
    Func<Task> refresh,
    IScheduler scheduler
)
{
    /// <summary>Size of a part of the metrics, after which it is sent. Bounds the memory of a scrape with many partitions.</summary>
    private const int MetricsPartBytes = 256 * 1024;

    // Not the shared threads for blocking work: while a disk hangs, writes may occupy all of them.
    private const string OwnThreads = "monitoring";

    // The buffer of the last scrape for the next one. An idle node need not keep it.
    private WeakReference<TextBuffer>? spare;

    /// <inheritdoc cref="NodeHealth.Problems"/>
    public Task<IReadOnlyList<string>> FindProblemsAsync(bool excludesDisks) =>
        scheduler.ComputeOn(OwnThreads, () => findProblems(excludesDisks));

    /// <summary>Updates the metrics that come from disks, other threads or nodes, as far as they answer in time.</summary>
    public async Task RefreshMetricsAsync()
    {
        Task refreshed = refresh();
        if (await refreshed.EndsWithinAsync(Limits.RefreshTime, scheduler))
            await refreshed;
    }

    /// <summary>Writes the metrics in the text format of Prometheus, on blocking threads, so that no client waits for it.</summary>
    /// <param name="send">Sends a part, which is valid until its task completes.</param>
    public async Task WriteMetricsAsync(Func<ReadOnlyMemory<byte>, Task> send)
    {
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
            await send(text.Written);
        }

        spare = new WeakReference<TextBuffer>(text);
    }
}
