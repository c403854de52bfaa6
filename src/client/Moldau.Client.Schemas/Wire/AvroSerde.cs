using System.Buffers;
using System.Runtime.CompilerServices;
using Moldau.Client.Serialization;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Client.Schemas.Wire;

/// <summary>Writes and reads Avro records.</summary>
/// <param name="registry">The registry.</param>
/// <param name="reader">The schema that records have when they are read; null for that of their writer.</param>
/// <param name="toRecord">Converts a value to a record.</param>
/// <param name="fromRecord">Converts a record to a value.</param>
internal sealed class AvroSerde<T>(
    SchemaRegistryClient registry,
    AvroRecordSchema? reader,
    Func<T, AvroRecord> toRecord,
    Func<AvroRecord, T> fromRecord
) : RegistrySerde<T>(registry)
{
    private readonly ConditionalWeakTable<AvroRecordSchema, ParsedSchema> schemas = [];
    private readonly ConditionalWeakTable<ParsedSchema, AvroDecoder> decoders = [];

    public override SchemaType Language => SchemaType.Avro;

    public override IReadOnlyList<string> Names { get; } =
        reader is null ? [] : [reader.FullName, .. reader.Aliases.Select(static alias => alias.FullName)];

    protected override bool NeedsWriterSchema => true;

    protected override ParsedSchema SchemaOf(T value) =>
        // The schema of a mapping is known before a value is converted.
        schemas.GetValue(reader ?? toRecord(value).Schema, static schema => ParsedSchema.Parse(SchemaType.Avro, schema.ToString()));

    protected override void Write(T value, ParsedSchema schema, IBufferWriter<byte> target) =>
        AvroEncoder.EncodeLossless(((ParsedAvroSchema)schema).Schema, toRecord(value), target);

    protected override T Read(
        RegisteredSchema? schema,
        ReadOnlyMemory<byte> afterId,
        ReadOnlyMemory<byte> data,
        SerializationContext context
    )
    {
        if (schema!.Schema is not ParsedAvroSchema)
            throw new FormatException($"the schema {schema.Id} of the data is {schema.Schema.Type}, not Avro");
        AvroDecoder decoder = decoders.GetValue(schema.Schema, writer => new AvroDecoder(((ParsedAvroSchema)writer).Schema, reader));
        return decoder.Decode(data.Span) is AvroRecord record
            ? fromRecord(record)
            : throw new FormatException($"the schema {schema.Id} of the data is no record");
    }
}
