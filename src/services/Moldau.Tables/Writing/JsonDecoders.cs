using System.IO.Hashing;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Upserts;

namespace Moldau.Tables.Writing;

/// <summary>
/// Holds the decoders of keys or values that are JSON without a registry. JSON that brings a schema of Kafka Connect follows that. Other JSON
/// follows the definition and the columns of the table, so that the table is all that a worker needs to remember.
/// </summary>
internal sealed class JsonDecoders(RowLayout layout, bool isKey, string schema)
{
    private const int SchemasMax = 256;

    private readonly JsonShape defined = RowOf(DefinitionSchema.Parse(schema), layout.IsDebezium && !isKey);
    private readonly string[] keyFields = FieldsOf(layout.Definition.KeySchema);
    private readonly Dictionary<UInt128, DecoderEntry> described = [];
    private (IcebergType? Columns, JsonShape Row, DecoderEntry[] Forms, bool Unwraps) current;

    public JsonGrowth Growth { get; } = new(widens: !layout.IsLegacy);

    /// <summary>Gets whether the definition declares no types.</summary>
    public bool IsInferred => !defined.IsStrict;

    private bool HasEnvelopes => layout.IsDebezium && !isKey;

    /// <summary>Returns the names of the top-level fields in the schema of a definition.</summary>
    public static string[] FieldsOf(string? schema) =>
        schema is null ? [] : [.. DefinitionSchema.Parse(schema).Parts.Select(static each => each.Name)];

    /// <summary>Returns the JSON from which the columns of a key or value are inferred; empty if it has a schema or no row.</summary>
    public static ReadOnlySpan<byte> RowOf(
        ReadOnlySpan<byte> json,
        bool hasEnvelopes,
        string[] keyFields,
        bool unwraps = true,
        bool followsSchemas = true
    )
    {
        if (
            unwraps
            && ConnectJson.TryUnwrap(ref json, out ReadOnlySpan<byte> schema, needsSchema: !hasEnvelopes)
            && followsSchemas
            && !schema.IsEmpty
        )
            return default;
        return hasEnvelopes && EnvelopeTest.IsEnvelope(EnvelopeTest.Of(json, keyFields)) ? JsonParts.Find(json, "after"u8) : json;
    }

    /// <summary>Returns the decoder of the definition and some columns; null while neither has a field.</summary>
    public RecordDecoder? Of(IcebergType columns)
    {
        Follow(columns);
        return current.Row is { IsRecord: true, IsStrict: false, Parts: [] } ? null : current.Forms[0].Decoder;
    }

    /// <summary>Returns the decoder of JSON, and replaces that by its payload, if it has one.</summary>
    /// <param name="isNull">Whether the payload is null, as that of a tombstone.</param>
    public DecoderEntry Find(IcebergType columns, ref ReadOnlySpan<byte> json, out bool isNull)
    {
        Follow(columns);
        isNull = false;
        if (current.Unwraps && ConnectJson.TryUnwrap(ref json, out ReadOnlySpan<byte> own, needsSchema: !HasEnvelopes))
        {
            isNull = json.SequenceEqual("null"u8);
            if (!own.IsEmpty && !layout.IsLegacy)
                return Describe(own);
        }
        return current.Forms[HasEnvelopes ? (int)EnvelopeTest.Of(json, keyFields) : 0];
    }

    /// <summary>Returns a decoder that also has the new fields of some keys or values.</summary>
    public RecordDecoder Grow(IEnumerable<Payload> upcoming)
    {
        var inference = new JsonInference();
        foreach (Payload payload in upcoming)
            inference.TryAdd(RowOf(payload.Bytes.Span, HasEnvelopes, keyFields, current.Unwraps, !layout.IsLegacy));
        return new JsonRecordDecoder(inference.Extend(current.Row)) { Form = EventForm.Row };
    }

    public void ForgetProblems()
    {
        Growth.IsSuspended = false;
        foreach (DecoderEntry entry in described.Values.Concat(current.Forms ?? []))
            entry.ForgetProblem();
    }

    // An inferred schema is that of the row. A declared one may be that of the envelope.
    private static JsonShape RowOf(JsonShape defined, bool hasEnvelopes) =>
        hasEnvelopes && defined.IsStrict ? (JsonShape)defined.At(EnvelopeTest.Locate(defined).Path) : defined;

    private static DecoderEntry EntryOf(EventForm form, JsonShape row, JsonGrowth? growth) =>
        form == EventForm.Document
            ? new DecoderEntry { Problem = EnvelopeTest.DocumentProblem }
            : DecoderEntry.Of(() =>
                new JsonRecordDecoder(EnvelopeTest.IsEnvelope(form) ? ChangeEvent.EnvelopeOf(row) : row, growth) { Form = form }
            );

    private void Follow(IcebergType columns)
    {
        if (!ReferenceEquals(columns, current.Columns))
            Build(columns);
    }

    private void Build(IcebergType columns)
    {
        JsonShape row = isKey || defined.IsRecord ? defined.Join(ShapeOf(columns)) : defined;
        JsonGrowth? growth = row.IsRecord ? Growth : null;
        Growth.Follow(row);
        EventForm[] forms = HasEnvelopes ? Enum.GetValues<EventForm>() : [EventForm.Row];
        // A table that began with these two columns was made from records that were not unwrapped.
        JsonShape first = layout.IsLegacy ? row : defined;
        bool unwraps = HasEnvelopes || (row.IsRecord && (first.Find("schema") is null || first.Find("payload") is null));
        current = (columns, row, [.. forms.Select(form => EntryOf(form, row, growth))], unwraps);
    }

    private JsonShape? ShapeOf(IcebergType columns)
    {
        if (isKey)
            return
                columns.Fields.FirstOrDefault(static each => each is { Source: RowLayout.KeyColumn, Type.Kind: TypeKind.Struct }) is { } key
                ? JsonShape.Of(key)
                : null;
        JsonShape values = JsonShape.Of(
            new IcebergField(0, "", IcebergType.StructOf([.. columns.Fields.Where(static each => !each.IsOwn)]))
        );
        return values.With(values.Parts.Select(static part => part.Named(SchemaEvolution.FieldOf(part.Name))));
    }

    private DecoderEntry Describe(ReadOnlySpan<byte> own)
    {
        UInt128 hash = XxHash128.HashToUInt128(own);
        if (described.TryGetValue(hash, out DecoderEntry? entry))
            return entry;
        if (described.Count >= SchemasMax)
            described.Clear();
        return described[hash] = Create(own.ToArray());

        static DecoderEntry Create(byte[] text) => DecoderEntry.Of(() => new JsonRecordDecoder(ConnectJson.ShapeOf(text)));
    }
}
