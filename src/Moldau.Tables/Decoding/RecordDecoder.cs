using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Json;
using Moldau.Schemas.Protobuf;
using Moldau.Tables.Columns;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Decoding;

/// <summary>Reads keys or values of one schema straight into columns. Not thread-safe.</summary>
internal abstract class RecordDecoder
{
    /// <summary>The most bytes of a value that is kept as JSON text.</summary>
    protected const int JsonBytesMax = 16 * 1024 * 1024;

    public abstract Shape Shape { get; }

    /// <summary>Gets the first field that a record had and the schema has not; null if there was none.</summary>
    public string? UnknownField { get; protected set; }

    /// <summary>Returns the decoder of a format; null if the records name their schemas.</summary>
    /// <exception cref="FormatException">The schema is invalid or too large.</exception>
    public static RecordDecoder? Of(ColumnFormat format, string? schema) =>
        format switch
        {
            ColumnFormat.Bytes => new RawDecoder(TypeKind.Binary),
            ColumnFormat.Text => new RawDecoder(TypeKind.String),
            ColumnFormat.Json => Of(ParsedSchema.Parse(SchemaType.Json, schema!.TrimStart('\uFEFF')), null),
            _ => null,
        };

    /// <summary>Returns the decoder of a schema.</summary>
    /// <param name="message">The full name of the message, for Protobuf.</param>
    /// <exception cref="FormatException">The schema is invalid or too large.</exception>
    public static RecordDecoder Of(ParsedSchema schema, string? message) =>
        schema switch
        {
            ParsedAvroSchema avro => new AvroRecordDecoder(avro.Schema),
            ParsedProtoSchema proto => new ProtoRecordDecoder(proto, message!),
            _ => new JsonRecordDecoder((ParsedJsonSchema)schema),
        };

    /// <summary>Reads a key or value into a slot. After an exception the columns hold a part of it.</summary>
    /// <exception cref="SchemaDataException">The data does not fit.</exception>
    public abstract void Read(ReadOnlySpan<byte> data, Binding target, int slot);

    private sealed class RawDecoder(TypeKind kind) : RecordDecoder
    {
        public override Shape Shape { get; } = new(kind);

        public override void Read(ReadOnlySpan<byte> data, Binding target, int slot)
        {
            if (kind == TypeKind.String)
                target.SetText(slot, data);
            else
                target.SetBytes(slot, data);
        }
    }
}
