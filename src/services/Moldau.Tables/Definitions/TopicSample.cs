using System.Text.Unicode;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Schemas;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Protocol;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Upserts;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Definitions;

/// <summary>Represents the latest records of a topic, and finds the formats that fit most of them.</summary>
internal sealed class TopicSample(List<ConsumedRecord> records)
{
    private const int RecordsMax = 1000,
        NumberIdsMax = 4,
        BytesMax = 16 * 1024 * 1024;

    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(10);

    public int Count => records.Count;

    public IReadOnlyList<ConsumedRecord> Records => records;

    /// <summary>Gets whether most values are events of MongoDB in JSON.</summary>
    public bool HasDocuments => PayloadsOf(isKey: false) is var values && 2 * values.Count(IsDocument) > values.Count;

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
    /// that of the JSON objects among them, whatever the format; null if there are records, and none is one.
    /// </summary>
    public async Task<(ColumnFormat Format, string? Schema)> ProposeAsync(
        TableMode mode,
        bool isKey,
        string[] keyFields,
        SchemaRegistryClient? registry,
        CancellationToken cancellation
    )
    {
        List<Payload> present = PayloadsOf(isKey);
        int most = present.Count - Math.Max(present.Count / 10, present.Count > 2 ? 1 : 0);
        if (present.Count == 0)
            return (
                !isKey ? ColumnFormat.Bytes
                : records.Count == 0 ? ColumnFormat.Auto
                : ColumnFormat.Text,
                DefinitionSchema.Empty
            );
        if (present.Count(static payload => SchemaId.Find(payload, out _) is not null) >= most)
            return (await CheckIdsAsync(present, most, isKey, registry, cancellation), null);
        var inference = new JsonInference();
        int objects = present.Count(static payload => JsonParts.IsObject(payload.Bytes.Span));
        foreach (Payload payload in present)
            inference.TryAdd(JsonDecoders.RowOf(payload.Bytes.Span, mode == TableMode.Debezium && !isKey, keyFields));
        string? schema = objects > 0 ? DefinitionSchema.Of(inference.Extend(new JsonShape(TypeKind.Struct))) : null;
        if (objects >= most)
            return (ColumnFormat.Json, schema);
        bool isText = present.TrueForAll(static payload => Utf8.IsValid(payload.Bytes.Span) && !payload.Bytes.Span.Contains((byte)0));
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
        if (DefinitionCheck.GivenOf(table, isKey) is { } given)
            return given;
        var decoders = new DecoderCache(new RowLayout(table), isKey, registry, owner: null);
        IcebergType none = IcebergType.StructOf([]);
        foreach (
            Payload payload in PayloadsOf(isKey)
                .Where(each => decoders.Json is not null || SchemaId.Find(each, out _) is not null)
                .TakeLast(1)
        )
        {
            try
            {
                if (decoders.Find(payload, none) is null)
                    await decoders.LoadAsync(payload, cancellation);
                return decoders.Find(payload, none)!.Decoder;
            }
            catch (SchemaRegistryException e) when (e.Status == 404)
            {
                // The registry has no such path, which the worker reports.
            }
        }
        return null;
    }

    public List<Payload> PayloadsOf(bool isKey) =>
        [.. records.Where(record => (isKey ? record.Key : record.Value).HasValue).Select(record => Payload.Of(record, isKey))];

    private static bool IsDocument(Payload value)
    {
        ReadOnlySpan<byte> json = value.Bytes.Span;
        ConnectJson.TryUnwrap(ref json, out _, needsSchema: false);
        return EnvelopeTest.Of(json, []) == EventForm.Document;
    }

    // Java's LongSerializer writes eight bytes that begin with a zero too. They have a schema only if the registry has one that reads them.
    private static async Task<ColumnFormat> CheckIdsAsync(
        List<Payload> present,
        int most,
        bool isKey,
        SchemaRegistryClient? registry,
        CancellationToken cancellation
    )
    {
        if (!present.TrueForAll(static payload => payload is { Bytes.Length: sizeof(long), Header.HasValue: false }))
            return ColumnFormat.Registry;
        if (present.Select(static payload => SchemaId.Find(payload, out _)).Distinct().Count() > NumberIdsMax)
            return ColumnFormat.Bytes;
        if (registry is null)
            return isKey ? ColumnFormat.Auto : ColumnFormat.Registry;
        (var decoders, var identity, int read) = (
            new RegisteredDecoders(registry, mapsConnectTypes: true, isGuess: true),
            new KeyIdentity(false),
            0
        );
        foreach (Payload payload in present)
        {
            if (decoders.Find(payload, out _) is null)
                await decoders.LoadAsync(payload, cancellation);
            read += decoders.Find(payload, out ReadOnlySpan<byte> data)!.Decoder is { } decoder && identity.TrySet(decoder, data) ? 1 : 0;
        }
        // The workers may have another registry.
        return read >= most ? ColumnFormat.Registry
            : isKey ? ColumnFormat.Auto
            : ColumnFormat.Bytes;
    }
}
