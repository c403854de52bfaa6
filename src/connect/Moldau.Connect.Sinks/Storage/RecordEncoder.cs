using System.Buffers;
using Moldau.Connect.Converters;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Represents one encoded part of a record.</summary>
internal readonly record struct EncodedPart(FilePart Part, Schema? Schema, Range Bytes);

/// <summary>Encodes the value of a record, and its key and headers if they get files too. It holds one record at a time.</summary>
internal sealed class RecordEncoder(StorageSettings settings)
{
    private static readonly Schema HeaderSchema = Schema.Struct(("key", Schema.String), ("value", Schema.String.Optional()));
    private static readonly Schema HeadersSchema = Schema.Array(HeaderSchema);

    private readonly ArrayBufferWriter<byte> buffer = new();
    private readonly List<EncodedPart> parts = [];
    private readonly SchemaCache<Schema> keyRows = new(static key => Schema.Struct(("key", key)));
    private readonly Schema headersRow = Schema.Struct(("headers", HeadersSchema));

    public List<EncodedPart> Parts => parts;

    public ReadOnlySpan<byte> BytesOf(EncodedPart part) => buffer.WrittenSpan[part.Bytes];

    /// <param name="value">The value to write, which may have been given a newer schema.</param>
    /// <exception cref="DataException">A format cannot hold the record.</exception>
    /// <exception cref="MismatchException">A format can hold no record of its schema.</exception>
    public void Encode(SinkRecord record, SchemaAndValue value)
    {
        buffer.ResetWrittenCount();
        parts.Clear();
        if (value.Value is not null)
            Add(record, FilePart.Values, value.Schema, value.Value);
        else if (settings.Tombstones != TombstoneMode.Write)
            throw new DataException("the record is a tombstone; behavior.on.null.values=ignore leaves those out");
        if (settings.Keys is { } keys)
            AddKey(record, keys);
        if (settings.Headers is { } headers)
            AddHeaders(record, headers);
    }

    private static Struct RowOf(Header header) =>
        new(HeaderSchema, [header.Key, header.Value is null ? null : HeaderText.Format(header.Value)]);

    // A file of Parquet has rows, so keys and headers become their one field.
    private void AddKey(SinkRecord record, FileFormat format)
    {
        object key = record.Key ?? throw new DataException("the record has no key, which store.kafka.keys=true needs");
        Schema? row = format is ParquetFormat && record.KeySchema is { } schema ? keyRows.Get(schema) : null;
        Add(record, FilePart.Keys, row ?? record.KeySchema, row is null ? key : new Struct(row, [key]));
    }

    private void AddHeaders(SinkRecord record, FileFormat format)
    {
        object?[] headers = [.. record.Headers.Select(RowOf)];
        if (format is ParquetFormat)
            Add(record, FilePart.Headers, headersRow, new Struct(headersRow, [headers]));
        else
            Add(record, FilePart.Headers, HeadersSchema, headers);
    }

    private void Add(SinkRecord record, FilePart part, Schema? schema, object value)
    {
        FileFormat format = settings.FormatOf(part);
        try
        {
            format.Check(schema);
        }
        catch (DataException fault)
        {
            throw new MismatchException(
                record,
                $"its {(part == FilePart.Values ? "value" : "key or headers")} cannot be written: {fault.Message}"
            );
        }
        int start = buffer.WrittenCount;
        format.Encode(schema, value, buffer);
        parts.Add(new(part, schema, start..buffer.WrittenCount));
    }
}
