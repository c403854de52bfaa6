using System.Collections.Immutable;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Publishing;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Demoting;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>
/// Measures how long this process pauses and how long the flushes of its log directories take, for the controller to compare with other
/// brokers (docs/design/replication.md#demotion). One loop takes the samples, from the time when the broker is active and has peers.
/// Thread-safe.
/// </summary>
internal sealed class DelayMeter(NodeContext node, StoragePart storage) : NodePart, IMetadataObserver
{
    /// <summary>The interval of the timer whose lateness shows pauses. It misses up to this much of each.</summary>
    private const long TickMs = 100;

    private const long SampleMs = 1000;

    private readonly DelayWindow pauses = new(null);
    private readonly Dictionary<LogDirectory, DirectorySampler> directories = [];
    private volatile IReadOnlyList<RecentDelay> latest = [];
    private BackgroundLoop? loop;
    private int suspects;

    /// <summary>Gets the delays of which there are enough samples, that of the process first.</summary>
    public IReadOnlyList<RecentDelay> Latest => latest;

    /// <summary>Gets the stalls of the log directories. Without fsync no write waits for a flush.</summary>
    public StallMeter Stalls { get; } =
        new(() => node.Options.Durability == FlushPolicy.Fsync ? storage.Store.Directories : [], () => node.Scheduler.Time.MonotonicMs);

    /// <summary>Occurs when a log directory seems to have stalled, and when that has ended.</summary>
    public event Action? StallsChanged;

    public override IEnumerable<IMetadataObserver> MetadataObservers => [this];

    private long NowMs => node.Scheduler.Time.MonotonicMs;

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (loop is not null || image.Cluster.Brokers.Count < DelayComparison.BrokersMin)
            return;
        if (image.Cluster.Broker(node.Options.NodeId) is not { IsActive: true } own || own.IncarnationId != node.IncarnationId)
            return;
        loop = BackgroundLoop.Run(node.Scheduler, "delay meter", RunAsync, node.Memory);
    }

    public override Task StopAsync(bool clean) => loop?.StopAsync() ?? Task.CompletedTask;

    /// <summary>Returns the delays of the process and of each log directory, and which of them are demoted.</summary>
    public IReadOnlyList<DelayReport> Report()
    {
        ImmutableArray<Demotion> demotions = node.Metadata.Demotions.All;
        IReadOnlyList<RecentDelay> delays = latest;
        return [Of(null, null), .. storage.Store.Directories.Select(directory => Of(directory.Id, directory.Path))];

        DelayReport Of(Uuid? directory, string? path) =>
            new(
                path,
                delays.Where(each => each.Directory == directory).Select(static each => (int?)each.MedianMs).FirstOrDefault(),
                demotions.Any(each => each.Broker == node.Options.NodeId && each.Directory == directory)
            );
    }

    public IEnumerable<MetricFamily> CreateMetrics() =>
        [
            Family(
                "moldau.broker.recent_delay_ms",
                "ms",
                "Median of the last ten seconds: the longest pause of the process, or the mean time of the flushes in a log directory.",
                static report => report.MedianMs
            ),
            Family(
                "moldau.broker.demoted",
                "1",
                "1 while the process or a log directory is demoted, because it is much slower than its peers.",
                static report => report.IsDemoted ? 1 : 0
            ),
        ];

    private MetricFamily Family(string name, string unit, string help, Func<DelayReport, double?> value) =>
        Gauge(name, unit, help, sink => sink.AddEach(Report(), value, "resource", static each => each.Directory ?? "process"));

    private async Task RunAsync(CancellationToken stopped)
    {
        foreach (LogDirectory directory in storage.Store.Directories.Where(static each => each.Id != Uuid.Zero))
            directories[directory] = new DirectorySampler(directory);
        long tickedMs = NowMs,
            sampledMs = tickedMs,
            dueMs = tickedMs + SampleMs,
            longestMs = 0;
        while (await node.Scheduler.PauseAsync(TimeSpan.FromMilliseconds(TickMs), stopped))
        {
            long nowMs = NowMs;
            (longestMs, tickedMs) = (Math.Max(longestMs, nowMs - tickedMs - TickMs), nowMs);
            WatchStalls();
            if (nowMs < dueMs)
                continue;
            Sample(nowMs, Math.Max(1, nowMs - sampledMs), longestMs);
            // Samples that a long pause has skipped are not made up for: it is one event.
            (sampledMs, longestMs, dueMs) = (nowMs, 0, Math.Max(dueMs + SampleMs, nowMs + SampleMs / 2));
        }
    }

    private void WatchStalls()
    {
        int before = suspects;
        suspects = Stalls.Sample().Count(static each => each.IsSuspect);
        if (suspects != before)
            StallsChanged?.Invoke();
    }

    private void Sample(long nowMs, long elapsedMs, long pauseMs)
    {
        pauses.Add(nowMs, pauseMs, directories.Values.Sum(sampler => sampler.Sample(nowMs, elapsedMs, pauseMs)));
        // Without fsync no write waits for a flush.
        bool waitsForFlushes = node.Options.Values.Get(MoldauKeys.Durability) == "fsync";
        IEnumerable<DelayWindow> flushes = directories
            .Where(each => waitsForFlushes && !each.Key.IsOffline)
            .Select(static each => each.Value.Flushes);
        latest = [.. flushes.Prepend(pauses).Select(window => window.Summarize(nowMs)).OfType<RecentDelay>()];
    }

    private sealed class DirectorySampler(LogDirectory directory)
    {
        private (long Count, TimeSpan Time) flushed = directory.Activity.Flushes;
        private long bytes = directory.Activity.AppendedBytes;

        public DelayWindow Flushes { get; } = new(directory.Id);

        // Returns the bytes per second since the last call. A flush includes the pauses of the process, which say nothing about the disk.
        public long Sample(long nowMs, long elapsedMs, long pauseMs)
        {
            ((long count, TimeSpan time), long bytesBefore) = (flushed, bytes);
            (flushed, bytes) = (directory.Activity.Flushes, directory.Activity.AppendedBytes);
            long rate = (bytes - bytesBefore) * 1000 / elapsedMs;
            if (flushed.Count > count)
                Flushes.Add(nowMs, Math.Max(0, (long)(flushed.Time - time).TotalMilliseconds / (flushed.Count - count) - pauseMs), rate);
            return rate;
        }
    }
}
