using System.Security.Cryptography;
using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Cli.Tests;

/// <summary>Describes what a cluster serves, in the form in which Apache Kafka's tools have described the archives of releases.</summary>
internal static class ServedState
{
    private const string ProbeTopic = "moldau-probe";

    /// <summary>Describes topics with ids and configurations, a hash over all records with their metadata, and committed offsets.</summary>
    public static async Task<string> DataAsync(KafkaClient client, CancellationToken token)
    {
        var text = new StringBuilder();
        text.Append($"cluster {(await client.Admin.Cluster.DescribeAsync(token)).ClusterId}\n");
        foreach (
            TopicMetadata topic in (await client.Admin.Topics.ListAsync(token))
                .Where(static topic => !topic.IsInternal && topic.Name != ProbeTopic)
                .OrderBy(static topic => topic.Name, StringComparer.Ordinal)
        )
            await DescribeAsync(client, topic, text, token);
        foreach (GroupListing group in await client.Admin.Groups.ListAsync(token))
        {
            foreach (
                CommittedOffset offset in (await client.Admin.Groups.OffsetsAsync(group.Id, cancellation: token)).OrderBy(
                    static each => each.Partition.ToString(),
                    StringComparer.Ordinal
                )
            )
                text.Append($"group {group.Id} {offset.Partition.Topic} {offset.Partition.Partition} {offset.Offset}\n");
        }

        return text.ToString();
    }

    /// <summary>Describes the topic <c>payments</c> at both isolation levels, the transactions, and the groups with their offsets.</summary>
    public static async Task<string> CoordinatorsAsync(KafkaClient client, CancellationToken token)
    {
        TopicPartition[] payments = [new("payments", 0), new("payments", 1)];
        Func<ConsumedRecord, string> value = static record => $"{Text(record.Value)}\n";
        string[] lines =
        [
            $"{await HashAsync(client, payments, IsolationLevel.ReadCommitted, value, token)}  payments, read_committed",
            $"{await HashAsync(client, payments, IsolationLevel.ReadUncommitted, value, token)}  payments, read_uncommitted",
            .. (await client.Admin.Transactions.ListAsync(cancellation: token))
                .Select(static each => $"transaction {each.Id} {each.ProducerId} {each.State}")
                .Order(StringComparer.Ordinal),
            // The groups with this prefix are those of the tool that read the records.
            .. (await client.Admin.Groups.ListAsync(token))
                .Where(static each => !each.Id.StartsWith("look-", StringComparison.Ordinal))
                .Select(static each => $"group {each.Id} {char.ToUpperInvariant(each.Type[0])}{each.Type[1..]}"),
            .. (await client.Admin.Groups.OffsetsAsync("modern", cancellation: token))
                .Select(static each => $"offset modern {each.Partition.Topic} {each.Partition.Partition} {each.Offset}")
                .Order(StringComparer.Ordinal),
            .. (await client.Admin.ShareGroups.OffsetsAsync("queue", cancellation: token)).Select(static each =>
                $"share queue {each.Partition.Topic} {each.Partition.Partition} {each.Lag}"
            ),
        ];
        return string.Concat(lines.Select(static line => $"{line}\n"));
    }

    /// <summary>Describes permissions, quotas and logins. The lines are in no particular order.</summary>
    public static async Task<IEnumerable<string>> SecurityAsync(KafkaClient client, CancellationToken token)
    {
        List<string> lines = [];
        foreach (AclEntry entry in await client.Admin.Acls.DescribeAsync(new AclFilter(), token))
        {
            lines.Add(
                $"(principal={entry.Principal}, host={entry.Host}, operation={Upper(entry.Operation)}, permissionType={Upper(entry.Permission)})"
            );
            lines.Add(
                $"Current ACLs for resource `ResourcePattern(resourceType={Upper(entry.ResourceType)}, name={entry.ResourceName}, patternType={Upper(entry.Pattern)})`:"
            );
        }

        foreach (ClientQuota quota in await client.Admin.Quotas.ListAsync(token))
        {
            QuotaEntityPart owner = quota.Entity.Single();
            string kind = owner.Type == QuotaEntityType.User ? "user-principal" : "client-id",
                values = string.Join(", ", quota.Values.Select(static value => $"{value.Key}={value.Value:0.0}"));
            lines.Add($"Quota configs for {(owner.Name is null ? $"the default {kind}" : $"{kind} '{owner.Name}'")} are {values}");
        }

        foreach (ScramUser user in await client.Admin.ScramUsers.ListAsync(token))
            lines.Add($"SCRAM credential configs for user-principal '{user.User}' are {user.Mechanism}=iterations={user.Iterations}");
        return lines.Distinct();

        static string Upper(Enum value) => value.ToString().ToUpperInvariant();
    }

    private static async Task DescribeAsync(KafkaClient client, TopicMetadata topic, StringBuilder text, CancellationToken token)
    {
        TopicPartition[] partitions =
        [
            .. topic
                .Partitions.Select(partition => new TopicPartition(topic.Name, partition.Number))
                .OrderBy(static partition => partition.Partition),
        ];
        foreach (TopicPartition partition in partitions)
            text.Append($" Topic: {topic.Name} Partition: {partition.Partition}\n");
        text.Append(
            $"Topic: {topic.Name} TopicId: {topic.Id} PartitionCount: {partitions.Length} ReplicationFactor: {topic.Partitions[0].Replicas.Count}\n"
        );
        IReadOnlyList<ConfigEntry> configs = await client.Admin.Configs.DescribeAsync(
            new ConfigResource(ConfigResourceType.Topic, topic.Name),
            cancellation: token
        );
        foreach (
            ConfigEntry entry in configs
                .Where(static entry => entry.Source == ConfigSource.DynamicTopic)
                .OrderBy(static entry => entry.Name, StringComparer.Ordinal)
        )
            text.Append($"  {entry.Name}={entry.Value}\n");
        long records = 0;
        foreach (OffsetSpec spec in (OffsetSpec[])[OffsetSpec.Earliest, OffsetSpec.Latest])
        {
            foreach (
                ListedOffset offset in (await client.Admin.Partitions.ListOffsetsAsync(partitions, spec, cancellation: token)).OrderBy(
                    static each => each.Partition.Partition
                )
            )
            {
                text.Append($"{topic.Name}:{offset.Partition.Partition}:{offset.Offset}\n");
                records = spec == OffsetSpec.Latest ? records + offset.Offset : records;
            }
        }

        if (records > 0)
            text.Append($"{await HashAsync(client, partitions, IsolationLevel.ReadUncommitted, Print, token)}  records of {topic.Name}\n");
    }

    // Hashes the sorted lines that Kafka's console consumer prints.
    private static async Task<string> HashAsync(
        KafkaClient client,
        TopicPartition[] partitions,
        IsolationLevel level,
        Func<ConsumedRecord, string> print,
        CancellationToken token
    )
    {
        Dictionary<TopicPartition, long> ends = (
            await client.Admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest, level, token)
        ).ToDictionary(static end => end.Partition, static end => end.Offset);
        await using var consumer = new Consumer(client, new ConsumerOptions { IsolationLevel = level });
        consumer.Assign(partitions);
        foreach (TopicPartition partition in partitions)
            consumer.Seek(partition, OffsetSpec.Earliest);
        List<string> lines = [];
        while (partitions.Any(partition => (consumer.Position(partition) ?? -1) < ends[partition]))
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1), token))
                lines.Add(print(record));
        }

        lines.Sort(StringComparer.Ordinal);
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(lines))));
    }

    private static string Print(ConsumedRecord record)
    {
        List<string> headers = [];
        foreach (RecordHeader header in record.Headers)
            headers.Add($"{header.KeyText}:{Text(header.Value)}");
        return $"CreateTime:{record.TimestampMs}\tPartition:{record.Partition.Partition}\tOffset:{record.Offset}\t{(headers.Count == 0 ? "NO_HEADERS" : string.Join(',', headers))}\t{Text(record.Key)}\t{Text(record.Value)}\n";
    }

    private static string Text(NullableBytes bytes) => bytes.HasValue ? Encoding.UTF8.GetString(bytes.Span) : "null";
}
