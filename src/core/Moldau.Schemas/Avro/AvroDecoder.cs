using System.Text.Json;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Avro;

/// <summary>
/// Reads values in Avro's binary encoding. Thread-safe. Values have the types that <see cref="AvroRecord"/> lists. Bytes after the value are
/// ignored, as in Java.
/// </summary>
public sealed class AvroDecoder
{
    private readonly AvroSchema schema;
    private readonly AvroReadStep steps;

    /// <summary>Initializes a decoder.</summary>
    /// <param name="writer">The schema with which the data was written.</param>
    /// <param name="reader">The schema that the values shall have; by default that of the writer.</param>
    /// <exception cref="SchemaException">The schemas cannot be compared.</exception>
    public AvroDecoder(AvroSchema writer, AvroSchema? reader = null)
    {
        schema = reader ?? writer;
        steps = new AvroResolver().Resolve(writer, schema);
    }

    /// <summary>Gets the maximum number of bytes that a value may have as JSON.</summary>
    public int JsonBytesMax { get; init; } = SchemaLimits.TextBytesMax;

    /// <summary>Reads a value.</summary>
    /// <exception cref="SchemaDataException">The bytes are no value of the writer's schema, or one that the reader's schema cannot represent.</exception>
    public object? Decode(ReadOnlySpan<byte> data) => Decode(new AvroInput(data));

    /// <summary>Reads a value and returns it as JSON.</summary>
    /// <exception cref="SchemaDataException">
    /// The bytes are no value of the writer's schema, or one that the reader's schema cannot represent, or the JSON is too long.
    /// </exception>
    public string DecodeToJson(ReadOnlySpan<byte> data, AvroJsonStyle style = AvroJsonStyle.Readable)
    {
        BoundedBuffer buffer = new(JsonBytesMax, data.Length);
        using (Utf8JsonWriter writer = new(buffer, AvroJson.WriterOptions))
            // A value and its comma have two bytes or more.
            AvroJson.Write(writer, schema, Decode(new AvroInput(data, JsonBytesMax / 2)), style);
        return buffer.ToString();
    }

    private object? Decode(AvroInput input)
    {
        input.Count(1);
        return steps.Read(ref input);
    }
}
