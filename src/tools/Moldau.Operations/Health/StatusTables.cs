using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Health;

/// <summary>Builds the tables about the health of a cluster.</summary>
internal static class StatusTables
{
    /// <summary>Returns the table of the nodes in the quorum.</summary>
    public static Listing Nodes(QuorumDescription quorum)
    {
        var listing = new Listing(
            new("Node", "node", true),
            new("Role", "role"),
            new("Lag", "lag", true),
            new("Last seen (ms ago)", "silentMs", true)
        );
        long end = quorum.Voters.FirstOrDefault(voter => voter.Id == quorum.LeaderId)?.LogEndOffset ?? quorum.HighWatermark;
        foreach (QuorumReplica voter in quorum.Voters)
            Add(voter, voter.Id == quorum.LeaderId ? "leader" : "voter");
        foreach (QuorumReplica observer in quorum.Observers)
            Add(observer, "observer");
        return listing;

        void Add(QuorumReplica node, string role) =>
            listing.Add(
                node.Id,
                role,
                node.LogEndOffset < 0 ? null : Math.Max(0, end - node.LogEndOffset),
                HealthProblems.SilentMs(quorum, node)
            );
    }

    /// <summary>Returns the table of the brokers.</summary>
    public static Listing Brokers(ClusterStatus status)
    {
        var listing = new Listing(
            new("Broker", "id", true),
            new("Address", "address"),
            new("Rack", "rack"),
            new("State", "state"),
            new("Leaders", "leaders", true),
            new("Replicas", "replicas", true),
            new("Bytes", "bytes", true),
            new("Lag", "lag", true)
        );
        foreach (
            BrokerEndpoint broker in status.View.Cluster.Brokers.Concat(status.View.Cluster.Fenced).OrderBy(static broker => broker.Id)
        )
        {
            bool isDown =
                status.View.Cluster.Fenced.Contains(broker)
                || (status.View.Unreachable.Contains(broker.Id) && !status.View.Refusals.ContainsKey(broker.Id));
            listing.Add(
                broker.Id,
                $"{broker.Host}:{broker.Port}",
                broker.Rack,
                isDown ? "down" : "up",
                status.View.Partitions.Count(partition => partition.State.LeaderId == broker.Id),
                status.View.Partitions.Count(partition => partition.State.Replicas.Contains(broker.Id)),
                status.View.Directories.TryGetValue(broker.Id, out IReadOnlyList<LogDirDescription>? directories)
                    ? directories.Sum(static directory => directory.Replicas.Sum(static replica => replica.Bytes))
                    : null,
                status.Lags.TryGetValue(broker.Id, out long lag) ? lag : null
            );
        }

        return listing;
    }

    /// <summary>Returns the table of partitions that are not healthy.</summary>
    public static Listing Partitions(IEnumerable<PartitionStatus> partitions)
    {
        var listing = new Listing(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Health", "health"),
            new("Leader", "leader", true),
            new("Replicas", "replicas"),
            new("In sync", "isr")
        );
        foreach (PartitionStatus partition in partitions)
        {
            listing.Add(
                partition.Partition.Topic,
                partition.Partition.Partition,
                Name(partition.Health),
                partition.State.LeaderId < 0 ? null : partition.State.LeaderId,
                JsonArrays.Of(partition.State.Replicas),
                JsonArrays.Of(partition.State.Isr)
            );
        }

        return listing;
    }

    /// <summary>Returns the whole status as a document.</summary>
    public static JsonObject ToJson(ClusterStatus status) =>
        new()
        {
            ["clusterId"] = status.View.Cluster.ClusterId,
            ["healthy"] = status.Problems.Count == 0,
            ["problems"] = JsonArrays.Of(status.Problems),
            ["warnings"] = JsonArrays.Of(status.Warnings),
            ["quorum"] = status.Quorum is { } quorum
                ? new JsonObject
                {
                    ["leader"] = quorum.LeaderId,
                    ["epoch"] = quorum.LeaderEpoch,
                    ["highWatermark"] = quorum.HighWatermark,
                    ["nodes"] = Nodes(quorum).ToJson(),
                }
                : null,
            ["brokers"] = Brokers(status).ToJson(),
            ["topics"] = status.View.Topics.Count,
            ["partitions"] = status.View.Partitions.Count(),
            ["moving"] = status.View.Moving.Count,
            ["unhealthy"] = Partitions(status.Partitions).ToJson(),
        };

    // Scripts depend on these names.
    private static string Name(PartitionHealth health) =>
        health switch
        {
            PartitionHealth.Offline => "offline",
            PartitionHealth.UnderMinIsr => "under-min-isr",
            _ => "under-replicated",
        };
}
