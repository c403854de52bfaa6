using System.Net;
using Moldau.Broker.Configuration;
using Moldau.Broker.Handlers;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Monitoring.Lag;
using Moldau.Insight;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Runtime;
using Moldau.Storage;
using ServiceTopics = Moldau.Client.Admin.ServiceTopics;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Finds the <see cref="KnownProblem"/>s of a broker: one list for its report and for its metric. Thread-safe.</summary>
/// <param name="node">The node.</param>
/// <param name="lags">Returns the lag of the groups; null before the coordinators have started.</param>
internal sealed class ProblemSearch(NodeContext node, Func<GroupLagCalculator?> lags)
{
    private const int ReportedPerRule = 5;

    // The progress of 'moldau topic copy', whose offsets are those of another topic.
    private const string CopyGroupPrefix = "moldau-copy-";

    // The lag may need a leader that hangs, and the console takes a broker for silent after a second. The report then has the last result.
    private static readonly TimeSpan LagWait = TimeSpan.FromMilliseconds(500);

    private static readonly string[] StateTopics =
    [
        TopicNames.ConsumerOffsets,
        TopicNames.TransactionState,
        TopicNames.ShareGroupState,
        ServiceTopics.Schemas,
        ServiceTopics.TableDefinitions,
        ServiceTopics.TableStatus,
        ServiceTopics.Mirrors,
    ];

    private readonly int nodeId = node.Options.NodeId;

    /// <summary>Returns the first problems of each rule, with the current lag of the groups.</summary>
    public async Task<IReadOnlyList<KnownProblem>> ReportAsync()
    {
        if (lags() is { } groups)
            await groups.RefreshAsync().EndsWithinAsync(LagWait, node.Scheduler);
        KnownProblem[] found = await node.Scheduler.ComputeOn(NodeReportResponder.ReportThreads, Find);
        return [.. found.GroupBy(static each => each.Rule).SelectMany(static same => same.Take(ReportedPerRule))];
    }

    public MetricFamily CreateMetric() =>
        MetricFamily.Gauge("moldau.problems", "{problem}", "Critical problems that this broker finds, by the rule of the doctor.", sink =>
        {
            KnownProblem[] found = Find();
            foreach (string rule in KnownProblem.Rules)
                sink.Add(found.Count(each => each.Rule == rule), "problem", rule);
        });

    private static long? RetentionMsOf(LogConfig log) => log is { Delete: true, RetentionMs: >= 0 and var ms } ? ms : null;

    private static bool IsLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host, out IPAddress? ip) && IPAddress.IsLoopback(ip));

    private KnownProblem[] Find()
    {
        MetadataImage image = node.Metadata.Image;
        if (image.Cluster.Broker(nodeId) is not { } self)
            return [];
        var settings = new TopicSettings(node.DynamicConfig);
        Dictionary<string, LogConfig?> configs = [];
        LogConfig? ConfigOf(string topic) =>
            configs.TryGetValue(topic, out LogConfig? known)
                ? known
                : configs[topic] = image.Topics.Find(topic) is null ? null : settings.Of(image, topic).Log;
        return
        [
            .. OfStateTopics(image, ConfigOf),
            .. OfTierMetadata(image, ConfigOf),
            .. OfMissingStore(image),
            .. OfAddresses(image, self),
            .. OfTimestamps(ConfigOf),
            .. OfGroups(ConfigOf),
            .. OfStoredClasses(image),
            .. OfControllers(image),
        ];
    }

    // The topic of share groups stays small, and inherits the retention.bytes of the brokers.
    private static IEnumerable<KnownProblem> OfStateTopics(MetadataImage image, Func<string, LogConfig?> configOf) =>
        from topic in StateTopics
        let log = configOf(topic)
        let hasSizeLimit = log?.RetentionBytes >= 0
            && (
                topic != TopicNames.ShareGroupState
                || image.Configs.Of(ConfigResource.Topic(topic)).ContainsKey(TopicKeys.RetentionBytes.Name)
            )
        where log is { Delete: true, WriteMode: WriteMode.Clients } && (log.RetentionMs >= 0 || hasSizeLimit)
        select new KnownProblem(
            KnownProblem.CleanupPolicy,
            topic,
            $"Retention deletes the state in topic {topic} that has not changed lately, which is then missing after a restart."
        );

    private static IEnumerable<KnownProblem> OfTierMetadata(MetadataImage image, Func<string, LogConfig?> configOf)
    {
        const string Name = TopicNames.RemoteLogMetadata;
        if (configOf(Name) is not { Delete: true } log)
            yield break;
        bool OutlastsMetadata(TopicImage topic) =>
            TopicSettings.IsTiered(image, topic.Name) && !(RetentionMsOf(configOf(topic.Name)!) < log.RetentionMs);
        if (log.RetentionBytes >= 0 || (log.RetentionMs >= 0 && image.Topics.All.Any(OutlastsMetadata)))
            yield return new KnownProblem(
                KnownProblem.TierMetadata,
                Name,
                $"Retention deletes records of topic {Name}, without which brokers do not find the segments in the object store."
            );
    }

    private IEnumerable<KnownProblem> OfMissingStore(MetadataImage image)
    {
        bool IsUnserved(TopicImage topic) =>
            TopicSettings.IsTiered(image, topic.Name) && topic.Partitions.Any(each => each.Value.Leader == nodeId);
        if (node.Store is null && image.Topics.All.FirstOrDefault(IsUnserved) is { } unserved)
            yield return new KnownProblem(
                KnownProblem.StoreMissing,
                $"{nodeId}",
                $"Broker {nodeId} has no object store, and does not serve the partitions of tiered topics that it leads, such as {unserved.Name}."
            );
    }

    private IEnumerable<KnownProblem> OfStoredClasses(MetadataImage image) =>
        from resource in (ConfigResource[])[ConfigResource.ClusterDefault, ConfigResource.Broker(nodeId)]
        from each in image.Configs.Of(resource)
        let reason = GuardClasses.Objection(each.Key, each.Value)
        where reason is not null
        select new KnownProblem(
            KnownProblem.ProtectionIgnored,
            resource.Name,
            $"{each.Key} is stored for {(resource.Name.Length == 0 ? "all brokers" : $"broker {nodeId}")}: {reason}."
        );

    private static IEnumerable<KnownProblem> OfControllers(MetadataImage image)
    {
        if (
            ProtectionRules.FindLaxController(image.Cluster, voters: []) is { } controller
            && image.Configs.Resources.Any(static each => ProtectionRules.FindKey(each.Key.Type, each.Value) is not null)
        )
            yield return new KnownProblem(
                KnownProblem.ProtectionIgnored,
                $"{controller}",
                $"Controller {controller} runs Apache Kafka or an earlier release of Moldau. While it is the active one, nothing enforces the "
                    + "topic policies, or keeps topics with schema validation on brokers that check records."
            );
    }

    // Each broker may have a listener for the tools on its own machine.
    private IEnumerable<KnownProblem> OfAddresses(MetadataImage image, BrokerRegistration self) =>
        from own in self.Listeners
        where !IsLoopback(own.Host)
        from other in image.Cluster.Brokers.Values
        where other.Id > nodeId && !other.Fenced && other.Listeners.Contains(own)
        select new KnownProblem(
            KnownProblem.BrokerAddress,
            $"{nodeId}",
            $"Brokers {nodeId} and {other.Id} advertise the same address for the listener {own.Name}, whose clients do not reach all leaders."
        );

    private IEnumerable<KnownProblem> OfTimestamps(Func<string, LogConfig?> configOf) =>
        from records in MisdatedRecords.Sum(node.Outcomes.Clients.Misdated(nodeId))
        where node.Outcomes.Clients.NowMs - records.LastMs <= KnownProblem.LossCriticalMs
        where configOf(records.Topic) is { } log && RetentionMsOf(log) < records.LastMs - records.TimestampMs
        select new KnownProblem(
            KnownProblem.TimestampsWrong,
            records.Topic,
            $"Topic {records.Topic} gets records whose timestamps are so old that retention deletes them at its next check."
        );

    // The groups of a mirror topic run at its source.
    private IEnumerable<KnownProblem> OfGroups(Func<string, LogConfig?> configOf) =>
        from each in lags()?.Latest ?? []
        where !each.Group.StartsWith(CopyGroupPrefix, StringComparison.Ordinal)
        let threatened = each.Partitions.FirstOrDefault(lag =>
            lag is { Records: > 0, Seconds: > 0 }
            && configOf(lag.Partition.Topic) is { WriteMode: WriteMode.Clients, Delete: true, RetentionMs: > 0 and var keptMs }
            && lag.Seconds * 1000 >= keptMs * KnownProblem.RetentionShare
        )
        where threatened is not null
        select new KnownProblem(
            KnownProblem.GroupRetention,
            each.Group,
            $"Group {each.Group} is about to lose records of {threatened.Partition} to retention."
        );
}
