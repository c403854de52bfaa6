using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.ServiceSupport.Topics;

namespace Moldau.Tables.Definitions;

/// <summary>Creates, reads and writes the two compacted topics: definitions by name, and statuses by the id of their table, beside the ledger.</summary>
internal sealed class TableTopics(KafkaClient client)
{
    /// <summary>The partitions of the status topic, and so the most workers that have tables.</summary>
    public const int Slots = ServiceTopics.TableStatusPartitions;

    public const int TablesMax = 10_000;

    private static readonly TimeSpan ReadTimeMax = TimeSpan.FromSeconds(30);

    public static ProducerRecord DefinitionRecord(string name, NullableBytes value) =>
        new(TableAdmin.DefinitionTopic, Encoding.UTF8.GetBytes(name), value) { Partition = 0 };

    public static ProducerRecord StatusRecord(StoredTable table, NullableBytes value) =>
        new(TableAdmin.StatusTopic, Encoding.UTF8.GetBytes(table.Id), value) { Partition = table.Slot };

    public async Task CreateAsync(CancellationToken cancellation)
    {
        string[] wanted = [TableAdmin.DefinitionTopic, TableAdmin.StatusTopic];
        IReadOnlyList<TopicMetadata> known = await client.Admin.Topics.DescribeAsync(wanted, cancellation);
        string[] missing = [.. wanted.Where(name => !known.Any(each => each.Name == name && each.Error == ErrorCode.None))];
        if (missing.Length == 0)
            return;
        foreach (TopicCreation result in await ServiceTopics.CreateAsync(client.Admin, missing, cancellation))
        {
            if (result.Error is not (ErrorCode.None or ErrorCode.TopicAlreadyExists))
                throw new KafkaException(
                    result.Error,
                    $"cannot create the topic {result.Name}, which is missing or needs Read on it: "
                        + (result.Message ?? result.Error.KafkaName())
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
            ErrorCode.TopicAuthorizationFailed => throw new KafkaException(
                found.Error,
                $"Read on the topic '{topic}' is needed: {found.Error.KafkaName()}"
            ),
            _ => throw new KafkaException(found.Error, $"cannot describe the topic '{topic}': {found.Error.KafkaName()}"),
        };
    }

    /// <summary>Returns the latest readable status of some tables, by their ids.</summary>
    public Task<Dictionary<string, StoredStatus>> ReadStatusesAsync(IReadOnlyCollection<StoredTable> tables, CancellationToken cancellation)
    {
        HashSet<string> ids = [.. tables.Select(static table => table.Id)];
        return ReadStatusesAsync([.. tables.Select(static table => table.Slot).Distinct()], ids.Contains, cancellation);
    }

    /// <summary>Returns the latest readable status of all tables of a slot, by their ids.</summary>
    public Task<Dictionary<string, StoredStatus>> ReadSlotAsync(int slot, CancellationToken cancellation) =>
        ReadStatusesAsync([slot], static key => key.All(char.IsAsciiHexDigit), cancellation);

    /// <summary>Returns an offset of each partition.</summary>
    public async Task<Dictionary<TopicPartition, long>> ListOffsetsAsync(
        IEnumerable<TopicPartition> partitions,
        OffsetSpec spec,
        IsolationLevel isolation,
        CancellationToken cancellation
    ) =>
        (await ListAsync(partitions, spec, isolation, cancellation)).ToDictionary(
            static each => each.Partition,
            static each => each.Offset
        );

    /// <summary>Returns an offset of each partition with its leader epoch.</summary>
    public async Task<IReadOnlyList<ListedOffset>> ListAsync(
        IEnumerable<TopicPartition> partitions,
        OffsetSpec spec,
        IsolationLevel isolation,
        CancellationToken cancellation
    )
    {
        IReadOnlyList<ListedOffset> all = await client.Admin.Partitions.ListOffsetsAsync(partitions, spec, isolation, cancellation);
        return all.FirstOrDefault(static each => each.Error != ErrorCode.None) is { } failed
            ? throw new KafkaException(failed.Error, $"cannot list the offsets of {failed.Partition}: {failed.Error}")
            : all;
    }

    /// <summary>Passes the records of some partitions to a function, up to their present ends; none if the topic does not exist.</summary>
    public async Task ReadAsync(string topic, int[] numbers, Func<ConsumedRecord, ValueTask> read, CancellationToken cancellation)
    {
        if (numbers.Length == 0 || await FindAsync(topic, cancellation) is null)
            return;
        IReadOnlyDictionary<int, long> ends = await TopicReader.EndsAsync(
            client,
            topic,
            numbers,
            IsolationLevel.ReadUncommitted,
            cancellation
        );
        await using var reader = new TopicReader(client, topic, ReadTimeMax) { Isolation = IsolationLevel.ReadUncommitted };
        await reader.ReadAsync(ends, read, wasAway: null, cancellation);
    }

    private async Task<Dictionary<string, StoredStatus>> ReadStatusesAsync(
        int[] slots,
        Func<string, bool> isWanted,
        CancellationToken cancellation
    )
    {
        Dictionary<string, NullableBytes> latest = [];
        await ReadAsync(
            TableAdmin.StatusTopic,
            slots,
            record =>
            {
                if (Encoding.UTF8.GetString(record.Key.Span) is var id && isWanted(id))
                    latest[id] = record.Value;
                return default;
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
}
