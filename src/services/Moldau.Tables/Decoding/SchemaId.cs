using System.Buffers.Binary;
using Moldau.Client.Consuming;
using Moldau.Client.Schemas;
using Moldau.DataFiles;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Schemas.Protobuf;

namespace Moldau.Tables.Decoding;

/// <summary>Represents a key or value, with the header that names its schema if it has one.</summary>
internal readonly record struct Payload(ReadOnlyMemory<byte> Bytes, NullableBytes Header = default)
{
    public static Payload Of(in ConsumedRecord record, bool isKey) =>
        new((isKey ? record.Key : record.Value).Memory, record.Headers.Count == 0 ? default : FindHeader(record.Headers, isKey));

    private static NullableBytes FindHeader(RecordHeaders headers, bool isKey)
    {
        NullableBytes found = default;
        foreach (RecordHeader header in headers)
        {
            if (header.Key.Span.SequenceEqual(isKey ? "__key_schema_id"u8 : "__value_schema_id"u8))
                found = header.Value;
        }
        return found;
    }
}

/// <summary>Represents the id that Confluent's serializers write before the data or into a header: a number, or a global id.</summary>
internal readonly record struct SchemaId(int Number, Guid Global)
{
    /// <summary>Returns the id of a key or value; null if it has none.</summary>
    /// <param name="data">The data without the id.</param>
    public static SchemaId? Find(scoped in Payload payload, out ReadOnlySpan<byte> data)
    {
        data = payload.Bytes.Span;
        if (!payload.Header.HasValue)
            return Read(ref data);
        ReadOnlySpan<byte> text = payload.Header.Span;
        return Read(ref text);
    }

    /// <summary>Returns the name of the Protobuf message of a key or value with an id; null for other languages.</summary>
    /// <param name="data">The data without the id and the position of the message.</param>
    /// <exception cref="SchemaDataException">The schema has no such message.</exception>
    public static string? MessageOf(ParsedSchema schema, scoped in Payload payload, out ReadOnlySpan<byte> data)
    {
        Find(payload, out data);
        if (schema is not ParsedProtoSchema proto)
            return null;
        if (!payload.Header.HasValue)
            return proto.FindMessage(ProtoDecoder.ReadIndexes(ref data));
        ReadOnlySpan<byte> rest = payload.Header.Span;
        Read(ref rest);
        return proto.FindMessage(rest.IsEmpty ? [0] : ProtoDecoder.ReadIndexes(ref rest));
    }

    public Task<RegisteredSchema> FetchAsync(SchemaRegistryClient registry, CancellationToken cancellation) =>
        Number < 0 ? registry.GetAsync(Global, cancellation) : registry.GetAsync(Number, cancellation);

    public Task<IReadOnlyList<string>> FetchSubjectsAsync(SchemaRegistryClient registry, CancellationToken cancellation) =>
        Number < 0 ? registry.GetSubjectsAsync(Global, cancellation) : registry.GetSubjectsAsync(Number, cancellation);

    public override string ToString() => Number < 0 ? Global.ToString() : Number.ToString();

    private static SchemaId? Read(ref ReadOnlySpan<byte> data)
    {
        // Registries count from 1, and five zeros begin any small number of eight bytes.
        SchemaId? id =
            data is [0, < 0x80, _, _, _, ..] and not [0, 0, 0, 0, 0, ..]
                ? new SchemaId(BinaryPrimitives.ReadInt32BigEndian(data[1..]), default)
            : data is [1, ..] && data.Length >= 17 ? new SchemaId(-1, new Guid(data[1..17], bigEndian: true))
            : null;
        if (id is not null)
            data = data[(data[0] == 0 ? 5 : 17)..];
        return id;
    }
}
