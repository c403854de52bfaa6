using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Json;
using Moldau.Schemas.Protobuf;
using Moldau.Tables.Columns;
using Moldau.Tables.Upserts;

namespace Moldau.Tables.Decoding;

/// <summary>Reads keys or values of one schema straight into columns. Not thread-safe.</summary>
internal abstract class RecordDecoder
{
    /// <summary>The most bytes of a value that is kept as JSON text.</summary>
    protected const int JsonBytesMax = 16 * 1024 * 1024;

    public abstract Shape Shape { get; }

    /// <summary>Gets the form of Debezium's events in JSON without a schema; null if the shape tells it.</summary>
    public EventForm? Form { get; init; }

    /// <summary>Gets whether the latest key or value should be read again, after the table has got other columns for it.</summary>
    public virtual bool HasWish => false;

    /// <summary>Returns the decoder of a format; null if the records name their schemas.</summary>
    /// <exception cref="FormatException">The schema is invalid or too large.</exception>
    public static RecordDecoder? Of(ColumnFormat format, string? schema) =>
        format switch
        {
            ColumnFormat.Bytes => new RawDecoder(TypeKind.Binary),
            ColumnFormat.Text => new RawDecoder(TypeKind.String),
            ColumnFormat.Json => new JsonRecordDecoder(DefinitionSchema.Parse(schema!)),
            _ => null,
        };

    /// <summary>Returns the decoder of a schema.</summary>
    /// <param name="message">The full name of the message, for Protobuf.</param>
    /// <param name="mapsConnectTypes">Whether the logical types of Kafka Connect and Debezium get their column types.</param>
    /// <exception cref="FormatException">The schema is invalid or too large.</exception>
    public static RecordDecoder Of(ParsedSchema schema, string? message, bool mapsConnectTypes = true) =>
        schema switch
        {
            ParsedAvroSchema avro => new AvroRecordDecoder(avro.Schema, mapsConnectTypes),
            ParsedProtoSchema proto => new ProtoRecordDecoder(proto, message!),
            _ => new JsonRecordDecoder(JsonShape.Of((ParsedJsonSchema)schema, isDefinition: false)),
        };

    /// <summary>Reads a key or value into a slot. After an exception the columns hold a part of it.</summary>
    /// <exception cref="SchemaDataException">The data does not fit.</exception>
    public abstract void Read(ReadOnlySpan<byte> data, Binding target, int slot);

    /// <summary>Adds the values of a key to its identity.</summary>
    /// <exception cref="SchemaDataException">The data is no such key.</exception>
    public virtual void Identify(ReadOnlySpan<byte> key, KeyIdentity identity) => identity.AddBytes(key);

    private sealed class RawDecoder(TypeKind kind) : RecordDecoder
    {
        public override Shape Shape { get; } = new(kind) { IsRaw = true };

        public override void Read(ReadOnlySpan<byte> data, Binding target, int slot)
        {
            if (kind == TypeKind.String)
                target.SetText(slot, data);
            else
                target.SetBytes(slot, data);
        }
    }
}
