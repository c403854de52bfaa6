using Moldau.Broker.Configuration;
using Moldau.Broker.Insight;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Insight;

namespace Moldau.Broker.Node;

/// <summary>Creates the report of a node with its events, clients and traffic, and takes the samples for its rates. Thread-safe.</summary>
internal sealed class NodeReporter(
    NodeContext context,
    StoragePart storage,
    NodeMetrics metrics,
    IntegrityPart integrity,
    NodeOutlook outlook,
    TieringPart? tiering,
    BackupPart? backup,
    DelayMeter? delays
)
{
    /// <summary>Minimum time between samples. A little less than the interval of the calls, which may be early.</summary>
    private const long SampleMs = 29_000;

    /// <summary>Maximum number of clients in a report. One with a topic takes 1 KB.</summary>
    private const int ReportedClients = 5000;

    /// <summary>Number of topics of the busiest clients in a report. Further clients have only a few each.</summary>
    private const int ReportedTopics = 50_000,
        FewTopics = 5;

    /// <summary>Maximum number of partitions in a report. Each takes 250 bytes.</summary>
    private const int ReportedPartitions = 20_000;

    // Keeps the samples and their times together.
    private readonly Lock gate = new();
    private readonly int node = context.Options.NodeId;
    private readonly ClientTable clients = context.Outcomes.Clients;
    private readonly long startedMs = context.Outcomes.Clients.NowMs;
    private long? olderMs,
        newerMs;

    /// <summary>Gets the time over which rates are computed now.</summary>
    public RateWindow Window
    {
        get
        {
            lock (gate)
                return new RateWindow(olderMs ?? startedMs, clients.NowMs);
        }
    }

    /// <summary>Logs counted repeats of events, and takes a sample if one is due. Returns whether one was.</summary>
    public bool Tick()
    {
        context.Events.Flush();
        lock (gate)
        {
            long nowMs = clients.NowMs;
            if (Math.Abs(nowMs - (newerMs ?? startedMs)) < SampleMs)
                return false;
            (olderMs, newerMs) = (newerMs, nowMs);
            clients.Sample();
            foreach (HostedPartition partition in storage.Partitions.All)
                partition.Traffic.Sample();
            return true;
        }
    }

    /// <summary>Returns a report. Takes time in proportion to the clients and partitions: not for a socket thread.</summary>
    public NodeReport Report(InsightParts parts) =>
        ReadActivity(parts) with
        {
            Gauges = parts.HasFlag(InsightParts.Gauges) ? ReportedMetrics.Gauges(metrics) : [],
            Metrics = parts.HasFlag(InsightParts.Metrics) ? ReportedMetrics.Text(metrics) : null,
            Backup = parts.HasFlag(InsightParts.Tier) ? backup?.Backup.Report() : null,
            Integrity = parts.HasFlag(InsightParts.Integrity) ? integrity.Reporter.Report() : null,
            Settings = parts.HasFlag(InsightParts.Settings) ? ClusterWideSettings.Report(context.Options, context.Store?.Address) : null,
            Outlook = parts.HasFlag(InsightParts.Outlook) ? outlook.Report() : null,
            Delays = delays?.Report(),
        };

    private NodeReport ReadActivity(InsightParts parts)
    {
        lock (gate)
        {
            RateWindow window = Window;
            IReadOnlyList<ClientActivity> known = parts.HasFlag(InsightParts.Clients) ? clients.Read(node, window) : [];
            PartitionActivity[] busy = parts.HasFlag(InsightParts.Partitions) ? [.. ReadPartitions(window)] : [];
            return new NodeReport
            {
                Node = node,
                NowMs = window.NowMs,
                StartedMs = startedMs,
                Events = parts.HasFlag(InsightParts.Events) ? context.Events.Read() : [],
                Clients = [.. Busiest(known)],
                OmittedClients = Math.Max(0, known.Count - ReportedClients),
                Partitions = [.. busy.OrderByDescending(static each => BytesOf(each.PerSecond)).Take(ReportedPartitions)],
                OmittedPartitions = Math.Max(0, busy.Length - ReportedPartitions),
                Tier = parts.HasFlag(InsightParts.Tier) ? tiering?.Monitor?.Report(window, ReportedPartitions) ?? new TierReport() : null,
            };
        }
    }

    private static double BytesOf(RecordFlow flow) => flow.BytesIn + flow.BytesOut;

    private static IEnumerable<ClientActivity> Busiest(IEnumerable<ClientActivity> all)
    {
        int room = ReportedTopics;
        foreach (
            ClientActivity client in all.OrderByDescending(static each => (BytesOf(each.RecordsPerSecond), each.RequestsPerSecond.Requests))
                .Take(ReportedClients)
        )
        {
            room -= client.Topics.Count;
            yield return room >= 0
                ? client
                : client with
                {
                    Topics = [.. client.Topics.OrderByDescending(static topic => BytesOf(topic.Records)).Take(FewTopics)],
                };
        }
    }

    private IEnumerable<PartitionActivity> ReadPartitions(RateWindow window) =>
        from partition in storage.Partitions.All
        let flow = partition.Traffic.Flow
        where flow != default
        select new PartitionActivity(partition.Name.Topic, partition.Name.Partition)
        {
            Leader = partition.Leadership.Leader == node ? node : null,
            Records = flow,
            PerSecond = flow.RateSince(partition.Traffic.EarlierFlow, window.Seconds),
        };
}
