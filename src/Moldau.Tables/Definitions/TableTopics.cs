using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Tables.Definitions;

/// <summary>Creates, reads and writes the two compacted topics: definitions by name, and statuses by the id of their table.</summary>
internal sealed class TableTopics(KafkaClient client)
{
    /// <summary>The partitions of the status topic, and so the most workers that have tables.</summary>
    public const int Slots = 16;

    public const int TablesMax = 10_000;

    private static readonly TimeSpan ReadTimeMax = TimeSpan.FromSeconds(30);

    public static ProducerRecord DefinitionRecord(string name, NullableBytes value) =>
        new(TableAdmin.DefinitionTopic, Encoding.UTF8.GetBytes(name), value) { Partition = 0 };

    public static ProducerRecord StatusRecord(StoredTable table, NullableBytes value) =>
        new(TableAdmin.StatusTopic, Encoding.UTF8.GetBytes(table.Id), value) { Partition = table.Slot };

    /// <summary>Applies a record of the topic of definitions. Returns why it is unreadable, or null.</summary>
    public static string? Apply(Dictionary<string, StoredTable> tables, ConsumedRecord record)
    {
        string name = Encoding.UTF8.GetString(record.Key.Span);
        tables.Remove(name);
        if (!record.Value.HasValue)
            return null;
        try
        {
            return tables.Count < TablesMax && tables.TryAdd(name, StoredTable.Parse(name, record.Value.Span))
                ? null
                : $"there are {TablesMax} tables";
        }
        catch (InvalidDataException e)
        {
            return e.Message;
        }
    }

    public async Task CreateAsync(CancellationToken cancellation)
    {
        // Small segments, because readers go through the active one, which is never compacted.
        Dictionary<string, string> configs = new() { ["cleanup.policy"] = "compact", ["segment.bytes"] = "1048576" };
        NewTopic[] wanted =
        [
            new(TableAdmin.DefinitionTopic, 1) { Configs = configs },
            new(TableAdmin.StatusTopic, Slots) { Configs = configs },
        ];
        IReadOnlyList<TopicMetadata> known = await client.Admin.Topics.DescribeAsync([.. wanted.Select(static t => t.Name)], cancellation);
        NewTopic[] missing = [.. wanted.Where(topic => !known.Any(each => each.Name == topic.Name && each.Error == ErrorCode.None))];
        if (missing.Length == 0)
            return;
        short replicas = (short)Math.Clamp((await client.Admin.Cluster.DescribeAsync(cancellation: cancellation)).Brokers.Count, 1, 3);
        // A cluster that has more brokers than are up gets its default, and no less.
        missing = [.. missing.Select(topic => topic with { ReplicationFactor = replicas < 3 ? (short)-1 : replicas })];
        foreach (TopicCreation result in await client.Admin.Topics.CreateAsync(missing, cancellation: cancellation))
        {
            if (result.Error is not (ErrorCode.None or ErrorCode.TopicAlreadyExists))
                throw new KafkaException(
                    result.Error,
                    $"cannot create the topic {result.Name}: {result.Message ?? result.Error.ToString()}"
                );
        }
    }

    /// <summary>Returns a topic; null if it does not exist.</summary>
    public async Task<TopicMetadata?> FindAsync(string topic, CancellationToken cancellation)
    {
        TopicMetadata found = (await client.Admin.Topics.DescribeAsync([topic], cancellation))[0];
        return found.Error switch
        {
            ErrorCode.None => found,
            ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException => null,
            _ => throw new KafkaException(found.Error, $"cannot describe the topic '{topic}': {found.Error}"),
        };
    }

    public async Task<Dictionary<string, StoredTable>> ReadDefinitionsAsync(CancellationToken cancellation)
    {
        Dictionary<string, StoredTable> tables = [];
        await ReadAsync(TableAdmin.DefinitionTopic, [0], record => Apply(tables, record), cancellation);
        return tables;
    }

    /// <summary>Returns the latest readable status of some tables, by their ids.</summary>
    public async Task<Dictionary<string, StoredStatus>> ReadStatusesAsync(
        IReadOnlyCollection<StoredTable> tables,
        CancellationToken cancellation
    )
    {
        HashSet<string> ids = [.. tables.Select(static table => table.Id)];
        Dictionary<string, NullableBytes> latest = [];
        await ReadAsync(
            TableAdmin.StatusTopic,
            [.. tables.Select(static table => table.Slot).Distinct()],
            record =>
            {
                if (Encoding.UTF8.GetString(record.Key.Span) is var id && ids.Contains(id))
                    latest[id] = record.Value;
            },
            cancellation
        );
        Dictionary<string, StoredStatus> statuses = [];
        foreach ((string id, NullableBytes value) in latest)
        {
            try
            {
                statuses[id] = StoredStatus.Parse(value.Span);
            }
            catch (InvalidDataException)
            {
                // The table is pending until its worker replaces the record.
            }
        }
        return statuses;
    }

    /// <summary>Returns an offset of each partition.</summary>
    public async Task<Dictionary<TopicPartition, long>> ListOffsetsAsync(
        IEnumerable<TopicPartition> partitions,
        OffsetSpec spec,
        IsolationLevel isolation,
        CancellationToken cancellation
    ) =>
        (await client.Admin.Partitions.ListOffsetsAsync(partitions, spec, isolation, cancellation)).ToDictionary(
            static listed => listed.Partition,
            static listed =>
                listed.Error == ErrorCode.None
                    ? listed.Offset
                    : throw new KafkaException(listed.Error, $"cannot list the offsets of {listed.Partition}: {listed.Error}")
        );

    private async Task ReadAsync(string topic, int[] numbers, Action<ConsumedRecord> read, CancellationToken cancellation)
    {
        if (numbers.Length == 0 || await FindAsync(topic, cancellation) is null)
            return;
        Dictionary<TopicPartition, long> ends = await ListOffsetsAsync(
            numbers.Select(number => new TopicPartition(topic, number)),
            OffsetSpec.Latest,
            IsolationLevel.ReadUncommitted,
            cancellation
        );
        await using var consumer = new Consumer(
            client,
            new ConsumerOptions { OffsetReset = OffsetReset.Earliest, AllowTopicCreation = false }
        );
        consumer.Assign(ends.Where(static end => end.Value > 0).Select(static end => end.Key));
        long began = client.Scheduler.Time.GetTimestamp();
        while (ends.Any(end => end.Value > 0 && (consumer.Position(end.Key) ?? 0) < end.Value))
        {
            if (client.Scheduler.Time.GetElapsedTime(began) > ReadTimeMax)
                throw new KafkaTimeoutException($"cannot read the topic {topic} within {ReadTimeMax.TotalSeconds} s");
            foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromMilliseconds(100), cancellation))
                read(record);
        }
    }
}
