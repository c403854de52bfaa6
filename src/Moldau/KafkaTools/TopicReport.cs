using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.KafkaTools;

/// <summary>Prints the output of <c>kafka-topics --describe</c>.</summary>
internal sealed class TopicReport(ToolLine line, ToolCluster cluster)
{
    public static readonly string[] PartitionFilters =
    [
        "under-replicated-partitions",
        "unavailable-partitions",
        "under-min-isr-partitions",
        "at-min-isr-partitions",
    ];

    private readonly Dictionary<TopicPartition, string> elrColumns = [];
    private readonly Dictionary<TopicPartition, PartitionReassignment> moves = [];

    public async Task PrintAsync(TopicMetadata[] topics, bool showsElr)
    {
        string[] names = [.. topics.Select(static topic => topic.Name)];
        if (showsElr && (await cluster.Admin.Cluster.VersionsAsync()).Pick(ApiKey.DescribeTopicPartitions) is not null)
            await ReadElrAsync(names);
        await ReadMovesAsync();
        IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> described = await cluster.Admin.Configs.DescribeKeysAsync(
            names,
            null,
            CancellationToken.None
        );
        foreach (TopicMetadata topic in HashOrder.Of(topics, static topic => HashOrder.Hash(topic.Name), isPresized: true))
        {
            JavaException.ThrowIfFailed(topic.Error);
            // The request for all topics omits a topic that fails. The request for that topic alone throws the reason.
            IReadOnlyList<ConfigEntry> configs = described.GetValueOrDefault(topic.Name)
                ?? await cluster.Admin.Configs.DescribeAsync(new(ConfigResourceType.Topic, topic.Name));
            if (!line.Has(PartitionFilters))
                PrintTopic(topic, configs);
            if (line.Has("topics-with-overrides"))
                continue;
            int isrMin = int.Parse(
                configs.FirstOrDefault(static config => config.Name == "min.insync.replicas")?.Value ?? "1",
                CultureInfo.InvariantCulture
            );
            foreach (PartitionMetadata partition in topic.Partitions.Where(each => IsSelected(topic, each, isrMin)))
                PrintPartition(new(topic.Name, partition.Number), partition);
        }
    }

    private static string Ids(IEnumerable<int>? brokers) => string.Join(',', brokers ?? []);

    private void PrintTopic(TopicMetadata topic, IReadOnlyList<ConfigEntry> configs)
    {
        string[] overrides =
        [
            .. from config in HashOrder.Of(configs, static config => HashOrder.Hash(config.Name))
            where config.Source != ConfigSource.Default
            select $"{config.Name}={config.Value ?? "null"}",
        ];
        if (overrides.Length == 0 && line.Has("topics-with-overrides"))
            return;
        Console.WriteLine(
            $"Topic: {topic.Name}{(topic.Id == Uuid.Zero ? "" : $"\tTopicId: {topic.Id}")}\tPartitionCount: {topic.Partitions.Count}"
                + $"\tReplicationFactor: {ReplicationFactor(topic, topic.Partitions[0])}\tConfigs: {string.Join(',', overrides)}"
        );
    }

    private void PrintPartition(TopicPartition id, PartitionMetadata partition) =>
        Console.WriteLine(
            $"\tTopic: {id.Topic}\tPartition: {id.Partition}\tLeader: {(partition.LeaderId < 0 ? "none" : partition.LeaderId)}"
                + $"\tReplicas: {Ids(partition.Replicas)}\tIsr: {Ids(partition.Isr)}"
                + (
                    moves.GetValueOrDefault(id) is { } move
                        ? $"\tAdding Replicas: {Ids(move.Adding)}\tRemoving Replicas: {Ids(move.Removing)}"
                        : ""
                )
                + elrColumns.GetValueOrDefault(id, "\tElr: N/A\tLastKnownElr: N/A")
        );

    private bool IsSelected(TopicMetadata topic, PartitionMetadata partition, int isrMin) =>
        !line.Has(PartitionFilters)
        || (line.Has("under-replicated-partitions") && partition.Isr.Count < ReplicationFactor(topic, partition))
        || (line.Has("unavailable-partitions") && partition.LeaderId < 0)
        || (line.Has("under-min-isr-partitions") && (partition.LeaderId < 0 || partition.Isr.Count < isrMin))
        || (line.Has("at-min-isr-partitions") && partition.Isr.Count == isrMin);

    private int ReplicationFactor(TopicMetadata topic, PartitionMetadata partition) =>
        partition.Replicas.Except(moves.GetValueOrDefault(new(topic.Name, partition.Number))?.Adding ?? []).Count();

    private async Task ReadMovesAsync()
    {
        try
        {
            foreach (PartitionReassignment move in await cluster.Admin.Replicas.ListReassignmentsAsync())
                moves[move.Partition] = move;
        }
        catch (KafkaException e) when (e.Code is ErrorCode.UnsupportedVersion or ErrorCode.ClusterAuthorizationFailed)
        {
            // Describing a topic needs no permission on the cluster.
        }
    }

    private async Task ReadElrAsync(string[] names)
    {
        var request = new DescribeTopicPartitionsRequest();
        request.ResponsePartitionLimit = Math.Max(
            1,
            line.Number<int>("partition-size-limit-per-response") ?? request.ResponsePartitionLimit
        );
        foreach (string name in names)
            request.Topics.Add().Name = name;
        do
        {
            DescribeTopicPartitionsResponse response = await cluster.SendAsync(request);
            foreach (DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic topic in response.Topics)
            {
                foreach (DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponsePartition each in topic.Partitions)
                    elrColumns[new(topic.Name!, each.PartitionIndex)] =
                        $"\tElr: {Ids(each.EligibleLeaderReplicas)}\tLastKnownElr: {Ids(each.LastKnownElr)}";
            }

            request.Cursor = response.NextCursor is { } next
                ? new() { TopicName = next.TopicName, PartitionIndex = next.PartitionIndex }
                : null;
        } while (request.Cursor is not null);
    }
}
