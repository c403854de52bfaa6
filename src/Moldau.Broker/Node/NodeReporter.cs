using Moldau.Broker.Insight;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering.Monitoring;
using Moldau.Insight;

namespace Moldau.Broker.Node;

/// <summary>Creates the report of a node with its events, clients and traffic, and takes the samples for its rates. Thread-safe.</summary>
internal sealed class NodeReporter(int node, EventLog events, ClientTable clients, PartitionTable partitions, NodeMetrics metrics)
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
    private readonly long startedMs = clients.NowMs;
    private long? olderMs,
        newerMs;

    /// <summary>Gets what returns the state of tiered storage, or null on a node without a store.</summary>
    public Func<TierMonitor?> Tier { get; init; } = static () => null;

    /// <summary>Gets what returns the state of the backup, or null on a node without one.</summary>
    public Func<BackupReport?> Backup { get; init; } = static () => null;

    /// <summary>Gets what returns the delays, or null on a node that does not take part in demotion.</summary>
    public Func<IReadOnlyList<DelayReport>?> Delays { get; init; } = static () => null;

    /// <summary>Gets what returns the damage and the progress of the scrubber.</summary>
    public required Func<IntegrityReport> Integrity { get; init; }

    /// <summary>Gets what returns the cluster-wide settings.</summary>
    public required Func<SettingsReport> Settings { get; init; }

    /// <summary>Gets what returns the resources and the background work.</summary>
    public required Func<OutlookReport> Outlook { get; init; }

    /// <summary>Logs counted repeats of events, and takes a sample if one is due.</summary>
    public void Tick()
    {
        events.Flush();
        lock (gate)
        {
            long nowMs = clients.NowMs;
            if (Math.Abs(nowMs - (newerMs ?? startedMs)) < SampleMs)
                return;
            (olderMs, newerMs) = (newerMs, nowMs);
            clients.Sample();
            foreach (HostedPartition partition in partitions.All)
                partition.Traffic.Sample();
        }
    }

    /// <summary>Returns a report. Takes time in proportion to the clients and partitions: not for a socket thread.</summary>
    public NodeReport Report(InsightParts parts) =>
        ReportedMetrics.AddTo(ReadActivity(parts), parts, metrics) with
        {
            Backup = parts.HasFlag(InsightParts.Tier) ? Backup() : null,
            Integrity = parts.HasFlag(InsightParts.Integrity) ? Integrity() : null,
            Settings = parts.HasFlag(InsightParts.Settings) ? Settings() : null,
            Outlook = parts.HasFlag(InsightParts.Outlook) ? Outlook() : null,
            Delays = Delays(),
        };

    private NodeReport ReadActivity(InsightParts parts)
    {
        lock (gate)
        {
            var window = new RateWindow(olderMs ?? startedMs, clients.NowMs);
            IReadOnlyList<ClientActivity> known = parts.HasFlag(InsightParts.Clients) ? clients.Read(node, window) : [];
            PartitionActivity[] busy = parts.HasFlag(InsightParts.Partitions) ? [.. ReadPartitions(window)] : [];
            return new NodeReport
            {
                Node = node,
                NowMs = window.NowMs,
                StartedMs = startedMs,
                Events = parts.HasFlag(InsightParts.Events) ? events.Read() : [],
                Clients = [.. Busiest(known)],
                OmittedClients = Math.Max(0, known.Count - ReportedClients),
                Partitions = [.. busy.OrderByDescending(static each => BytesOf(each.PerSecond)).Take(ReportedPartitions)],
                OmittedPartitions = Math.Max(0, busy.Length - ReportedPartitions),
                Tier = parts.HasFlag(InsightParts.Tier) ? Tier()?.Report(window, ReportedPartitions) ?? new TierReport() : null,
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
        from partition in partitions.All
        let flow = partition.Traffic.Flow
        where flow != default
        select new PartitionActivity(partition.Name.Topic, partition.Name.Partition)
        {
            Leader = partition.Leadership.Leader == node ? node : null,
            Records = flow,
            PerSecond = flow.RateSince(partition.Traffic.EarlierFlow, window.Seconds),
        };
}
