using System.Text.Unicode;
using Moldau.Client.Schemas;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Schemas;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Working;

namespace Moldau.Tables.Writing;

/// <summary>Chooses the decoder for each key, or each value, of a table. Finding one never waits; <see cref="LoadAsync"/> does.</summary>
internal sealed class DecoderCache
{
    private readonly ColumnFormat format;
    private readonly RegisteredDecoders registered;
    private readonly KeyIdentity identity,
        trial = new(isDatabaseKey: false);
    private readonly DecoderEntry text = DecoderEntry.Of(static () => RecordDecoder.Of(ColumnFormat.Text, null)!),
        bytes = DecoderEntry.Of(static () => RecordDecoder.Of(ColumnFormat.Bytes, null)!);

    /// <summary>Initializes the decoders of a worker, which adds columns only for schemas that the table's owner may see.</summary>
    public DecoderCache(RowLayout layout, bool isKey, WorkerContext context)
        : this(
            layout,
            isKey,
            context.Options.Registry,
            layout.Definition.Owner is { } owner ? new OwnerSchemas(context.Owners, owner) : null
        ) { }

    public DecoderCache(RowLayout layout, bool isKey, SchemaRegistryClient? registry, OwnerSchemas? owner)
    {
        TableDefinition table = layout.Definition;
        (IsKey, format, identity) = (isKey, isKey ? table.KeyFormat : table.ValueFormat, new KeyIdentity(layout.IsDebezium));
        registered = new RegisteredDecoders(
            registry,
            !layout.IsLegacy,
            format == ColumnFormat.Auto && table.ValueFormat != ColumnFormat.Registry,
            owner
        );
        if (format is ColumnFormat.Json or ColumnFormat.Auto)
            Json = new JsonDecoders(layout, isKey, (isKey ? table.KeySchema : table.ValueSchema) ?? DefinitionSchema.Empty);
    }

    public bool IsKey { get; }

    public JsonDecoders? Json { get; }

    /// <summary>Gets why the owner may not see the schema of a record since <see cref="ForgetProblems"/>; null if there was none.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Returns the decoder that is known before the first record; null if there is none.</summary>
    public RecordDecoder? Given(IcebergType columns) => format == ColumnFormat.Json ? Json!.Of(columns) : RecordDecoder.Of(format, null);

    /// <summary>Returns a key or value. False means that its schema must be loaded, or bound to the batch.</summary>
    /// <param name="part">The part, which has no decoder for a tombstone, and for a key that none can read.</param>
    /// <exception cref="SchemaDataException">The value has no schema that fits.</exception>
    public bool TryFind(scoped in Payload payload, RowBatch batch, out RecordPart part)
    {
        part = default;
        if (Find(payload, batch.Table.Schema, out ReadOnlySpan<byte> data, out bool isNull) is not { } entry)
            return false;
        if (isNull)
            return true;
        Bind(entry, batch);
        if (entry.Problem is not null)
            return IsKey ? true : throw new SchemaDataException(entry.Problem);
        part = new RecordPart(entry.Bound, data);
        return entry.Bound is not null;
    }

    /// <summary>Returns the decoder of a key or value; null if its schema must be loaded.</summary>
    public DecoderEntry? Find(in Payload payload, IcebergType columns) => Find(payload, columns, out _, out _);

    /// <summary>Returns the bytes by which a key is compared, which last until the next call. False means that its schema must be loaded.</summary>
    public bool TryIdentify(scoped in Payload key, out ReadOnlySpan<byte> id)
    {
        id = key.Bytes.Span;
        if (format is ColumnFormat.Bytes or ColumnFormat.Text)
            return true;
        RecordDecoder? decoder = null;
        ReadOnlySpan<byte> data = id;
        if (format != ColumnFormat.Json && SchemaId.Find(key, out _) is not null)
        {
            if (registered.Find(key, out data) is not { } entry)
                return false;
            decoder = entry.Decoder;
        }
        // A converter that is replaced turns the keys of a database table from JSON into Avro, or back.
        bool isJson = decoder is null && (format == ColumnFormat.Json || JsonParts.Trim(id) is [(byte)'{', ..]);
        if (!(isJson ? identity.TrySetJson(id) : decoder is not null && identity.TrySet(decoder, data)))
            identity.SetBytes(id);
        id = identity.Bytes;
        return true;
    }

    /// <summary>Ensures that the identity of a key, which a table stores, names no field that its owner may not see.</summary>
    /// <exception cref="SchemaDataException">The owner may not see the schema of the key, and the table has no columns for it.</exception>
    public void CheckIdentity(scoped in Payload key, RowBatch batch)
    {
        if (!registered.HasRefusals || Find(key, batch.Table.Schema, out _, out _) is not { Refusal: { } refusal } entry)
            return;
        Bind(entry, batch);
        if (entry.Problem is not null)
            throw new SchemaDataException(refusal);
    }

    /// <inheritdoc cref="RegisteredDecoders.LoadAsync"/>
    public Task LoadAsync(Payload payload, CancellationToken cancellation) => registered.LoadAsync(payload, cancellation);

    /// <summary>Forgets why records did not fit: the registry or the table may have changed.</summary>
    public void ForgetProblems()
    {
        Refusal = null;
        registered.ForgetProblems();
        Json?.ForgetProblems();
        text.ForgetProblem();
        bytes.ForgetProblem();
    }

    private void Bind(DecoderEntry entry, RowBatch batch)
    {
        entry.Bind(batch, IsKey);
        if (entry.Refusal is not null)
            Refusal = entry.Refusal;
    }

    private DecoderEntry? Find(scoped in Payload payload, IcebergType columns, out ReadOnlySpan<byte> data, out bool isNull)
    {
        data = payload.Bytes.Span;
        isNull = false;
        return format switch
        {
            ColumnFormat.Registry => registered.Find(payload, out data),
            ColumnFormat.Json => Json!.Find(columns, ref data, out isNull),
            ColumnFormat.Auto => Guess(payload, columns, ref data),
            _ => format == ColumnFormat.Text ? text : bytes,
        };
    }

    // A key has a schema only if the registry knows the id, and the schema reads all of it.
    private DecoderEntry? Guess(scoped in Payload key, IcebergType columns, ref ReadOnlySpan<byte> data)
    {
        DecoderEntry? entry = registered.Find(key, out ReadOnlySpan<byte> body);
        if (entry is null || (entry.Decoder is { } decoder && trial.TrySet(decoder, body)))
        {
            data = body;
            return entry;
        }
        if (JsonParts.Trim(data) is [(byte)'{', ..] && trial.TrySetJson(data))
            return Json!.Find(columns, ref data, out _);
        return Utf8.IsValid(data) && !data.Contains((byte)0) ? text : bytes;
    }
}
