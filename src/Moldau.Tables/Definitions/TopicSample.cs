using System.Text.Unicode;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Schemas;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Tables.Decoding;

namespace Moldau.Tables.Definitions;

/// <summary>Represents the latest records of a topic, and finds the formats that fit most of them.</summary>
internal sealed class TopicSample(List<ConsumedRecord> records)
{
    private const int RecordsMax = 1000,
        BytesMax = 16 * 1024 * 1024;

    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(10);

    public int Count => records.Count;

    public bool HasKeys => records.Exists(static record => record.Key.HasValue);

    public static async Task<TopicSample> TakeAsync(KafkaClient client, TopicMetadata topic, CancellationToken cancellation)
    {
        var topics = new TableTopics(client);
        TopicPartition[] all =
        [
            .. topic.Partitions.Where(static p => p.LeaderId >= 0).Select(p => new TopicPartition(topic.Name, p.Number)),
        ];
        Dictionary<TopicPartition, long> starts = await topics.ListOffsetsAsync(all, OffsetSpec.Earliest, default, cancellation);
        Dictionary<TopicPartition, long> ends = await topics.ListOffsetsAsync(
            all,
            OffsetSpec.Latest,
            IsolationLevel.ReadCommitted,
            cancellation
        );
        TopicPartition[] filled = [.. all.Where(partition => ends[partition] > starts[partition]).Take(20)];
        await using var consumer = new Consumer(
            client,
            new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest }
        );
        consumer.Assign(filled);
        foreach (TopicPartition partition in filled)
            consumer.Seek(partition, Math.Max(starts[partition], ends[partition] - (RecordsMax / filled.Length)));
        List<ConsumedRecord> records = [];
        long began = client.Scheduler.Time.GetTimestamp();
        while (
            filled.Any(partition => (consumer.Position(partition) ?? 0) < ends[partition])
            && records.Sum(static record => (long)record.Key.Length + record.Value.Length) < BytesMax
            && client.Scheduler.Time.GetElapsedTime(began) < TimeMax
        )
            records.AddRange(
                (await consumer.PollAsync(TimeSpan.FromMilliseconds(100), cancellation)).Where(r => r.Offset < ends[r.Partition])
            );
        return new TopicSample(records);
    }

    /// <summary>
    /// Returns the format that nine of ten keys or values have, or all but one, so that a few bad records do not decide it. The schema is
    /// that of the JSON objects among them, whatever the format; null if there are none.
    /// </summary>
    public (ColumnFormat Format, string? Schema) Propose(bool isKey)
    {
        List<ConsumedRecord> present = records.FindAll(record => DataOf(record, isKey).HasValue);
        int most = present.Count - Math.Max(present.Count / 10, present.Count > 2 ? 1 : 0);
        if (present.Count == 0)
            return (isKey ? ColumnFormat.Text : ColumnFormat.Bytes, null);
        // Numbers of eight bytes begin with a zero too.
        bool areNumbers = present.TrueForAll(record => DataOf(record, isKey).Span is [0, _, _, _, _, _, _, _]);
        List<SchemaId> ids = [.. present.Select(record => SchemaId.Find(record, isKey, out _)).OfType<SchemaId>()];
        if (ids.Count >= most && !(areNumbers && ids.Distinct().Count() > 3))
            return (ColumnFormat.Registry, null);
        var inference = new JsonInference();
        int objects = present.Count(record => inference.TryAdd(DataOf(record, isKey).Memory));
        string? schema = objects > 0 ? inference.ToSchema() : null;
        if (objects >= most)
            return (ColumnFormat.Json, schema);
        bool isText = present.TrueForAll(record =>
            Utf8.IsValid(DataOf(record, isKey).Span) && !DataOf(record, isKey).Span.Contains((byte)0)
        );
        return (isText ? ColumnFormat.Text : ColumnFormat.Bytes, schema);
    }

    /// <summary>Returns the decoder of the latest key or value; null if it needs a schema that cannot be had.</summary>
    public async Task<RecordDecoder?> FindDecoderAsync(
        TableDefinition table,
        bool isKey,
        SchemaRegistryClient? registry,
        CancellationToken cancellation
    )
    {
        if (RecordDecoder.Of(isKey ? table.KeyFormat : table.ValueFormat, isKey ? table.KeySchema : table.ValueSchema) is { } given)
            return given;
        int last = records.FindLastIndex(record => SchemaId.Find(record, isKey, out _) is not null);
        if (registry is null || last < 0)
            return null;
        try
        {
            RegisteredSchema found = await SchemaId.Find(records[last], isKey, out _)!.Value.FetchAsync(registry, cancellation);
            return RecordDecoder.Of(found.Schema, SchemaId.MessageOf(found.Schema, records[last], isKey, out _));
        }
        catch (Exception e) when (e is SchemaException or SchemaDataException or SchemaRegistryException { Status: 404 })
        {
            return null;
        }
    }

    private static NullableBytes DataOf(ConsumedRecord record, bool isKey) => isKey ? record.Key : record.Value;
}
