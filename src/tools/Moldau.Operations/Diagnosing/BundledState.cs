using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing;

/// <summary>
/// Turns the evidence into the documents of a bundle. Each field is named here, so that no record gets into one by accident.
/// </summary>
internal static class BundledState
{
    public static JsonObject Cluster(ClusterStatus status)
    {
        JsonObject cluster = StatusTables.ToJson(status);
        cluster["directories"] = new JsonArray([
            .. from broker in status.View.Directories
            from directory in broker.Value
            select new JsonObject
            {
                ["broker"] = broker.Key,
                ["path"] = directory.Path,
                ["error"] = directory.Error.KafkaName(),
                ["totalBytes"] = directory.TotalBytes,
                ["usableBytes"] = directory.UsableBytes,
            },
        ]);
        return cluster;
    }

    public static JsonArray Partitions(Evidence evidence) =>
        JsonArrays.Of(evidence.View.Partitions, each => Partition(evidence, each.Id, each.State));

    public static JsonArray Groups(Evidence evidence) => JsonArrays.Of(evidence.Groups, static group => new JsonObject
        {
            ["id"] = group.Id,
            ["type"] = group.Latest.Type,
            ["state"] = group.Latest.State,
            ["coordinator"] = group.Latest.Coordinator,
            ["members"] = JsonArrays.Of(group.Latest.Members, Member),
            ["partitions"] = JsonArrays.Of(group.Positions, Position),
        });

    public static JsonArray Transactions(Evidence evidence) => JsonArrays.Of(evidence.Transactions, static each => new JsonObject
        {
            ["id"] = each.Id,
            ["producerId"] = each.ProducerId,
            ["since"] = Numbers.Time(each.SinceMs),
            ["partitions"] = Names(each.Partitions),
        });

    private static JsonObject Partition(Evidence evidence, TopicPartition id, PartitionMetadata state)
    {
        WatchedPartition? log = evidence.Partitions.GetValueOrDefault(id);
        return new JsonObject
        {
            ["topic"] = id.Topic,
            ["partition"] = id.Partition,
            ["leader"] = state.LeaderId,
            ["leaderEpoch"] = state.LeaderEpoch,
            ["replicas"] = JsonArrays.Of(state.Replicas),
            ["isr"] = JsonArrays.Of(state.Isr),
            ["adding"] = JsonArrays.Of(evidence.View.Moving.GetValueOrDefault(id)?.Adding ?? []),
            ["bytes"] = evidence.Sizes.GetValueOrDefault(id),
            ["start"] = log?.Start,
            ["end"] = log?.End,
            ["recordsPerSecond"] = (long?)log?.PerSecond,
        };
    }

    private static JsonObject Member(MemberDescription member) =>
        new()
        {
            ["id"] = member.Id,
            ["instanceId"] = member.InstanceId,
            ["clientId"] = member.ClientId,
            ["host"] = member.Host,
            ["partitions"] = Names(member.Assignment),
        };

    private static JsonObject Position(WatchedPosition position) =>
        new()
        {
            ["partition"] = $"{position.Partition}",
            ["committed"] = position.IsCommitted ? position.Offset : null,
            ["lag"] = position.Total.Records,
            ["lagAtMost"] = position.Total.AtMost,
            ["lagSeconds"] = position.Total.Records is null ? null : position.Seconds,
        };

    private static JsonArray Names(IEnumerable<TopicPartition> partitions) => JsonArrays.Of(partitions.Select(static each => $"{each}"));
}
