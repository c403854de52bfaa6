using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Runtime;

/// <summary>
/// Encodes and decodes the records of a coordinator's topic: a key begins with the int16 number of the record type, a value with its int16
/// version.
/// </summary>
/// <param name="kind">The coordinator, by which the numbers of record types are looked up.</param>
public sealed class CoordinatorRecordCodec(CoordinatorKind kind)
{
    /// <summary>Encodes a record. The bytes belong to the writer, whose earlier content is dropped. A tombstone has no value.</summary>
    /// <exception cref="MessageVersionException">A field does not fit, or the version does not have it.</exception>
    public static (ReadOnlyMemory<byte> Key, NullableBytes Value) Encode(in CoordinatorRecord record, WireWriter writer)
    {
        writer.Reset();
        RecordFraming.WriteCoordinatorKey(writer, record.Key);
        int keyBytes = (int)writer.Length;
        if (record.Value is { } value)
            RecordFraming.WriteCoordinatorValue(writer, value, record.ValueVersion);
        // Only record batches would begin another segment.
        Invariant.That(writer.Segments.Count == 1);
        ReadOnlyMemory<byte> bytes = writer.Segments[0].Memory;
        return (bytes[..keyBytes], record.Value is null ? default(NullableBytes) : bytes[keyBytes..]);
    }

    /// <summary>Encodes a key.</summary>
    /// <exception cref="MessageVersionException">A field does not fit.</exception>
    public static byte[] EncodeKey(IMessage key)
    {
        using var writer = new WireWriter();
        RecordFraming.WriteCoordinatorKey(writer, key);
        return writer.ToArray();
    }

    /// <summary>Encodes a value; null for a tombstone.</summary>
    /// <exception cref="MessageVersionException">A field does not fit, or the version does not have it.</exception>
    public static byte[]? EncodeValue(CoordinatorRecord record)
    {
        if (record.Value is not { } value)
            return null;
        using var writer = new WireWriter();
        RecordFraming.WriteCoordinatorValue(writer, value, record.ValueVersion);
        return writer.ToArray();
    }

    /// <summary>Decodes a record. Returns null for an unknown record type, which a later release of Kafka may have written, and for
    /// an unknown version of a transaction.</summary>
    /// <exception cref="WireFormatException">The bytes do not match their type, or the value has an unknown version.</exception>
    public CoordinatorRecord? Decode(ReadOnlyMemory<byte> keyBytes, NullableBytes valueBytes)
    {
        var keyReader = new WireReader(keyBytes);
        short type = keyReader.ReadInt16();
        if (MessageCatalog.CreateCoordinatorKey(kind, type) is not { } key)
            return null;
        key.Read(ref keyReader, version: 0);
        if (!valueBytes.HasValue)
            return CoordinatorRecord.Tombstone(key);

        IMessage value = MessageCatalog.CreateCoordinatorValue(kind, type)!;
        var valueReader = new WireReader(valueBytes.Memory);
        short version = valueReader.ReadInt16();
        bool isKnown = value.Schema.Versions.Contains(version);
        // As in Kafka, such a record of a transaction is left over from an upgrade that was given up.
        if (!isKnown && kind == CoordinatorKind.Transaction)
            return null;
        if (!isKnown)
            throw new WireFormatException(value.Schema.Name, $"version {version} is not known", valueReader.Position);
        value.Read(ref valueReader, version);
        return new CoordinatorRecord(key, value, version);
    }
}
