using System.Buffers;
using System.Text.Json;
using Moldau.Encodings;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Protobuf;

/// <summary>Reads messages in Protobuf's binary encoding as JSON. Thread-safe.</summary>
/// <param name="schema">The schema of the messages.</param>
public sealed class ProtoDecoder(ParsedProtoSchema schema)
{
    // More than one would need: the position of a message in messages around it.
    private const int IndexesMax = SchemaLimits.ProtoDepthMax;

    private static readonly JsonWriterOptions Options = new()
    {
        Encoder = ReadableJsonEncoder.Instance,
        MaxDepth = SchemaLimits.JsonDepthMax * 2,
    };

    /// <summary>Gets the maximum number of bytes that a message may have as JSON.</summary>
    public int JsonBytesMax { get; init; } = SchemaLimits.TextBytesMax;

    /// <summary>Reads a message after the position of its type, as Confluent's serializers write both.</summary>
    /// <exception cref="SchemaDataException">The bytes are no message of the schema.</exception>
    public string DecodeToJson(ReadOnlySpan<byte> data)
    {
        IReadOnlyList<int> indexes = ReadIndexes(ref data);
        return DecodeToJson(data, schema.FindMessage(indexes));
    }

    /// <summary>Reads a message.</summary>
    /// <param name="data">The message.</param>
    /// <param name="type">The full name of its type.</param>
    /// <exception cref="SchemaDataException">The bytes are no message of this type.</exception>
    public string DecodeToJson(ReadOnlySpan<byte> data, string type)
    {
        if (schema.Types.Get(type) is not { Message: not null } found)
            throw new SchemaDataException($"the schema has no message '{type}'");
        BoundedBuffer buffer = new(JsonBytesMax, data.Length);
        using (Utf8JsonWriter writer = new(buffer, Options))
            new ProtoJsonWriter(writer, schema.Types).WriteMessage(found, data.ToArray());
        return buffer.ToString();
    }

    /// <summary>Reads the position of a message type, and moves the data behind it.</summary>
    /// <exception cref="SchemaDataException">The position is damaged.</exception>
    public static IReadOnlyList<int> ReadIndexes(ref ReadOnlySpan<byte> data)
    {
        ProtoInput input = new(data, SchemaDataException.Of);
        long count = ZigZag.Decode64(input.ReadVarint());
        if (count is < 0 or > IndexesMax)
            throw input.Error($"expected the position of the message type, which has at most {IndexesMax} parts, instead of {count}");
        List<int> indexes = [];
        for (; count > 0; count--)
            indexes.Add((int)Math.Clamp(ZigZag.Decode64(input.ReadVarint()), -1, int.MaxValue));
        data = data[input.Position..];
        // The first message is so frequent that it needs no more than the count.
        return indexes.Count == 0 ? [0] : indexes;
    }

    /// <summary>Writes the position of a message type.</summary>
    public static void WriteIndexes(IReadOnlyList<int> indexes, IBufferWriter<byte> target)
    {
        if (indexes is [0])
        {
            target.Write([(byte)0]);
            return;
        }

        Avro.AvroEncoder.WriteLong(target, indexes.Count);
        foreach (int index in indexes)
            Avro.AvroEncoder.WriteLong(target, index);
    }
}
