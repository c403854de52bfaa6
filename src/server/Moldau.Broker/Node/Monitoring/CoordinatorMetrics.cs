using Moldau.Broker.Coordination;
using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Metrics;
using Moldau.Coordinators.Transactions;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>
/// Measures the shards of the coordinators, the offsets and rebalances of groups, and the markers and verification of transactions, under
/// the names of Kafka's coordinators and AddPartitionsToTxnManager.
/// </summary>
internal sealed class CoordinatorMetrics(NodeCoordinators coordinators)
{
    private const string Verification = "kafka.server.AddPartitionsToTxnManager.Verification";

    public IEnumerable<MetricFamily> Create() =>
        [
            OfShards("group", coordinators.Groups.Shards),
            OfShards("transaction", coordinators.Transactions.Shards),
            OfShards("share", coordinators.Sharing.Shards),
            OfGroups("offset-commit", "{offset}", "Offsets that groups have committed.", GroupCount.Offsets),
            OfGroups("offset-expiration", "{offset}", "Committed offsets that have expired.", GroupCount.ExpiredOffsets),
            OfGroups("offset-deletion", "{offset}", "Committed offsets that were deleted with OffsetDelete.", GroupCount.DeletedOffsets),
            OfGroups(
                "group-completed-rebalance",
                "{rebalance}",
                "Assignments that classic groups have stored.",
                GroupCount.ClassicAssignments
            ),
            OfGroups("consumer-group-rebalance", "{rebalance}", "Epochs that consumer groups have begun.", GroupCount.ConsumerEpochs),
            OfGroups("share-group-rebalance", "{rebalance}", "Epochs that share groups have begun.", GroupCount.ShareEpochs),
            OfGroups("streams-group-rebalance", "{rebalance}", "Epochs that streams groups have begun.", GroupCount.StreamsEpochs),
            Counter("kafka.consumergroup.group_rebalances", "{rebalance}", "Rebalances that a group has begun.", sink =>
                sink.AddEach(coordinators.Groups.Counters.Rebalances(), static each => each.Count, "group", static each => each.Group)
            ),
            OfMarkers("UnknownDestination", "Decided transactions with a marker for a partition that has no leader.", static shard =>
                shard.MarkersWithoutLeader
            ),
            OfMarkers("LogAppendRetry", "Transactions with all markers whose completion could not be written yet.", static shard =>
                shard.UnwrittenCompletions
            ),
            Counter(
                $"{Verification}FailureRate",
                "{partition}",
                "Partitions that the transaction coordinator has not confirmed for a transaction that writes to them.",
                () => coordinators.Verifier.Failures
            ),
            Summary(
                $"{Verification}TimeMs",
                "ms",
                "Time for which the first write of a transaction to a partition waits for the transaction coordinator.",
                coordinators.Verifier.Durations.Collect
            ),
        ];

    private MetricFamily OfGroups(string name, string unit, string help, GroupCount count) =>
        Counter($"kafka.server.group-coordinator-metrics.{name}-count", unit, help, () => coordinators.Groups.Counters[count]);

    private MetricFamily OfMarkers(string queue, string help, Func<TransactionShard, int> size) =>
        Gauge($"kafka.coordinator.transaction.TransactionMarkerChannelManager.{queue}QueueSize", "{transaction}", help, () =>
            coordinators.Transactions.Shards.Sum(size)
        );

    private static MetricFamily OfShards(string coordinator, ICoordinatorRuntime runtime) =>
        Gauge(
            $"kafka.server.{coordinator}-coordinator-metrics.num-partitions",
            "{partition}",
            $"Partitions of {runtime.Options.Topic.Name} that this node leads, by the state of their coordinator.",
            sink =>
            {
                sink.Add(runtime.CountShards(ShardState.Loading), "state", "loading");
                sink.Add(runtime.CountShards(ShardState.Active), "state", "active");
                sink.Add(runtime.CountShards(ShardState.Ended), "state", "failed");
            }
        );
}
