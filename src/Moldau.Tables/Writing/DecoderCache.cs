using Moldau.Client.Consuming;
using Moldau.Client.Schemas;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Tables.Decoding;

namespace Moldau.Tables.Writing;

/// <summary>Holds the decoders of a table's keys, or of its values. Finding one never waits; <see cref="LoadAsync"/> does.</summary>
internal sealed class DecoderCache(TableDefinition definition, bool isKey, SchemaRegistryClient? registry)
{
    private const int EntriesMax = 256;

    private readonly Dictionary<(SchemaId Id, string? Message), Entry> entries = [];
    private readonly Dictionary<SchemaId, (ParsedSchema? Schema, string? Problem)> schemas = [];
    private readonly Entry? given = RecordDecoder.Of(
        isKey ? definition.KeyFormat : definition.ValueFormat,
        isKey ? definition.KeySchema : definition.ValueSchema
    )
        is { } decoder
        ? new Entry { Decoder = decoder }
        : null;

    // The bytes before the data of the latest record. The next one mostly has the same.
    private (byte[] Prefix, Entry Entry)? latest;

    public bool IsKey => isKey;

    /// <summary>Gets the decoder of all records; null if they name their schemas.</summary>
    public RecordDecoder? Given => given?.Decoder;

    /// <summary>Returns the key or value of a record. False means that its schema must be loaded, or bound to the batch.</summary>
    /// <exception cref="SchemaDataException">The record has no schema that fits.</exception>
    public bool TryFind(scoped in ConsumedRecord record, RowBatch batch, out RecordPart part)
    {
        part = default;
        if (!(isKey ? record.Key : record.Value).HasValue)
            return true;
        if (Find(record, out ReadOnlySpan<byte> data) is not { } entry)
            return false;
        if (entry.Problem is null && entry.Bound?.Batch != batch)
            entry.Bind(batch, isKey);
        part = entry.Problem is null ? new RecordPart(entry.Bound, data) : throw new SchemaDataException(entry.Problem);
        return entry.Bound is not null;
    }

    /// <summary>Does the next step for a record that <see cref="TryFind"/> has refused: fetches its schema, or evolves the table.</summary>
    /// <exception cref="SchemaRegistryException">The registry does not answer, or refuses the worker.</exception>
    public async Task LoadAsync(ConsumedRecord record, Func<RecordDecoder, Task> evolve, CancellationToken cancellation)
    {
        if (Find(record, out _) is { } entry)
        {
            try
            {
                await evolve(entry.Decoder!);
            }
            catch (SchemaDataException e)
            {
                entry.Problem = e.Message;
            }
            return;
        }
        if (schemas.Count >= EntriesMax)
            schemas.Clear();
        SchemaId id = SchemaId.Find(record, isKey, out _)!.Value;
        try
        {
            schemas[id] = ((await id.FetchAsync(registry!, cancellation)).Schema, null);
        }
        catch (Exception e) when (e is SchemaException or SchemaRegistryException { IsServiceFailure: false })
        {
            schemas[id] = (null, $"the schema {id} cannot be had: {e.Message}");
        }
    }

    /// <summary>Forgets why schemas did not fit: the registry or the table may have changed.</summary>
    public void ForgetProblems()
    {
        foreach (SchemaId id in schemas.Where(static each => each.Value.Schema is null).Select(static each => each.Key).ToArray())
            schemas.Remove(id);
        foreach (Entry entry in All().Where(static each => each.Decoder is not null))
            entry.Problem = null;
    }

    /// <summary>Returns fields that records had and their schemas have not, each once.</summary>
    public IEnumerable<string> TakeUnknownFields()
    {
        foreach (Entry entry in All().Where(static each => each is { IsReported: false, Decoder.UnknownField: not null }))
        {
            entry.IsReported = true;
            yield return entry.Decoder!.UnknownField!;
        }
    }

    private IEnumerable<Entry> All() => given is null ? entries.Values : [given];

    private Entry? Find(scoped in ConsumedRecord record, out ReadOnlySpan<byte> data)
    {
        ReadOnlySpan<byte> all = data = (isKey ? record.Key : record.Value).Span;
        if (given is not null)
            return given;
        NullableBytes header = SchemaId.HeaderOf(record, isKey);
        if (!header.HasValue && latest is var (prefix, known) && all.StartsWith(prefix))
        {
            data = all[prefix.Length..];
            return known;
        }
        SchemaId id = SchemaId.Find(record, isKey, out _)
            ?? throw new SchemaDataException($"the {(isKey ? "key" : "value")} has no id of a schema");
        if (!schemas.TryGetValue(id, out (ParsedSchema? Schema, string? Problem) loaded))
            return null;
        ParsedSchema schema = loaded.Schema ?? throw new SchemaDataException(loaded.Problem!);
        Entry entry = EntryOf(id, schema, SchemaId.MessageOf(schema, record, isKey, out data));
        if (!header.HasValue)
            latest = (all[..^data.Length].ToArray(), entry);
        return entry;
    }

    private Entry EntryOf(SchemaId id, ParsedSchema schema, string? message)
    {
        if (entries.TryGetValue((id, message), out Entry? entry))
            return entry;
        if (entries.Count >= EntriesMax)
            entries.Clear();
        return entries[(id, message)] = Create(schema, message);

        static Entry Create(ParsedSchema schema, string? message)
        {
            var created = new Entry();
            created.Try(() => created.Decoder = RecordDecoder.Of(schema, message));
            return created;
        }
    }

    private sealed class Entry
    {
        public RecordDecoder? Decoder { get; set; }
        public BoundDecoder? Bound { get; set; }
        public string? Problem { get; set; }
        public bool IsReported { get; set; }

        public void Try(Action work)
        {
            try
            {
                work();
            }
            catch (FormatException e)
            {
                Problem = $"the schema does not fit the table: {e.Message}";
            }
        }

        // A method of its own, so that finding a bound decoder allocates no closure.
        public void Bind(RowBatch batch, bool isKey) => Try(() => Bound = batch.TryBind(Decoder!, isKey));
    }
}
