using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Avro.IO;
using Avro.Specific;
using Moldau.Client.Schemas;
using Moldau.Client.Serialization;
using Moldau.Schemas.Avro;

namespace Moldau.Client.ApacheAvro;

/// <summary>Creates serializers for the classes that <c>avrogen</c> of Apache.Avro generates.</summary>
public static class SpecificRecordSerdes
{
    private const string Reflection = "Apache.Avro finds and creates the classes of nested types by reflection.";

    /// <summary>Returns a serializer for a generated class. Data of other versions of its schema is converted.</summary>
    /// <typeparam name="T">The class.</typeparam>
    /// <exception cref="Moldau.Schemas.SchemaException">The schema of the class is invalid.</exception>
    [RequiresUnreferencedCode(Reflection)]
    [RequiresDynamicCode(Reflection)]
    public static ISerde<T> Avro<T>(this SchemaRegistryClient registry)
        where T : ISpecificRecord, new()
    {
        var converter = new Converter<T>(new T().Schema);
        return registry.Avro<T>(converter.Schema, converter.ToRecord, converter.FromRecord);
    }

    // Apache.Avro sees only data in the schema of the class. Bytes of strangers, and other versions, go through Moldau's decoder, which has limits.
    private sealed class Converter<T>
        where T : ISpecificRecord, new()
    {
        private readonly SpecificWriter<T> writer;
        private readonly SpecificReader<T> reader;
        private readonly AvroDecoder decoder;

        public Converter(global::Avro.Schema generated)
        {
            writer = new SpecificWriter<T>(generated);
            reader = new SpecificReader<T>(generated, generated);
            Schema = (AvroRecordSchema)AvroSchema.Parse(generated.ToString());
            decoder = new AvroDecoder(Schema);
        }

        public AvroRecordSchema Schema { get; }

        public AvroRecord ToRecord(T value)
        {
            using var bytes = new MemoryStream();
            writer.Write(value, new BinaryEncoder(bytes));
            return (AvroRecord)decoder.Decode(bytes.GetBuffer().AsSpan(0, (int)bytes.Length))!;
        }

        public T FromRecord(AvroRecord record)
        {
            var buffer = new ArrayBufferWriter<byte>();
            AvroEncoder.Encode(Schema, record, buffer);
            using var bytes = new MemoryStream(buffer.WrittenSpan.ToArray(), writable: false);
            return reader.Read(new T(), new BinaryDecoder(bytes));
        }
    }
}
