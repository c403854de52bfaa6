using Moldau.Broker.Insight;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Parts;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Creates the <see cref="OutlookReport"/> of a node. Takes time in proportion to its connections and segments. Thread-safe.</summary>
internal sealed class NodeOutlook(NodeContext node, StoragePart storage, IReadOnlyList<NodePart> parts)
{
    public OutlookReport Report()
    {
        PartitionLog[] logs = [.. storage.Partitions.All.Select(static each => each.Log)];
        var obstacles = new LogObstacles(
            storage.Store.Cleaner,
            node.Options.Values.Get(RetentionKeys.LogRetentionCheckIntervalMs),
            node.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds()
        );
        return new OutlookReport
        {
            Version = ProcessMetrics.Version,
            Resources = Resources(),
            Obstacles = obstacles.Of(logs),
            Failures = node.Logger.Failures?.Read() ?? [],
            DeadLetters = [.. parts.OfType<SharingPart>().SelectMany(static part => part.DeadLetterProblems)],
        };
    }

    /// <summary>Returns the metric with the resources of the report.</summary>
    public MetricFamily CreateMetric() =>
        MetricFamily.Gauge("moldau.resource.usage", "1", "Share of a bounded resource that is in use. At 1, more of it is refused.", sink =>
        {
            foreach (
                IGrouping<string, ResourceUse> same in Resources().Where(static use => use.Limit > 0).GroupBy(static use => use.Resource)
            )
                sink.Add(same.Max(static use => (double)use.Used / use.Limit!.Value), [new MetricLabel("resource", same.Key)]);
        });

    private ResourceUse[] Resources() =>
        [
            .. parts.SelectMany(static part => part.Resources),
            .. ProducerIds(storage.Partitions.All.Select(static each => each.Log)),
            State(node.Memory.State),
        ];

    private static ResourceUse State(StateMemory state)
    {
        StateAccount most = state.Accounts.MaxBy(static account => account.Bytes + account.Headroom)!;
        return new ResourceUse(ResourceUse.StateBytes, state.Share.Used, state.NewClientsLimit)
        {
            Holder = most.Name,
            Held = most.Bytes + most.Headroom,
        };
    }

    private static IEnumerable<ResourceUse> ProducerIds(IEnumerable<PartitionLog> logs)
    {
        if (logs.MaxBy(static log => log.ProducerCount) is { } most)
            yield return new ResourceUse(ResourceUse.ProducerIds, most.ProducerCount, PartitionLog.ProducersMax)
            {
                Holder = $"{most.Partition}",
                Held = most.ProducerCount,
            };
    }
}
