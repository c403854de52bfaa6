using System.Buffers;
using CsCheck;
using global::Avro.Generic;
using global::Avro.IO;
using Moldau.Schemas.Avro;

namespace Moldau.Schemas.Tests.Avro;

/// <summary>Random schemas and values. The Apache Avro library for .NET reads and writes the same bytes.</summary>
public sealed class AvroPropertyTests
{
    private static readonly Gen<int> Seeds = Gen.Int[0, int.MaxValue];

    [Fact]
    public void Apache_Avro_reads_what_is_written_and_writes_the_same_bytes() =>
        Seeds.Sample(
            seed =>
            {
                string text = new SchemaGenerator(seed).Record().ToJsonString();
                AvroSchema schema = AvroSchema.Parse(text);
                // A map has no order, so that Apache Avro may write it in another one.
                byte[] bytes = Encode(schema, new ValueGenerator(seed).Value(schema));
                var other = global::Avro.Schema.Parse(text);
                object? value = new GenericDatumReader<object>(other, other).Read(null!, new BinaryDecoder(new MemoryStream(bytes)));
                MemoryStream written = new();
                new GenericDatumWriter<object>(other).Write(value, new BinaryEncoder(written));
                AvroDecoder decoder = new(schema);
                Assert.Equal(bytes.Length, written.Length);
                Assert.Equal(decoder.DecodeToJson(bytes, AvroJsonStyle.Avro), decoder.DecodeToJson(written.ToArray(), AvroJsonStyle.Avro));
            },
            iter: 300
        );

    [Fact]
    public void Fingerprints_are_those_of_Apache_Avro() =>
        Seeds.Sample(
            seed =>
            {
                string text = new SchemaGenerator(seed).Record().ToJsonString();
                AvroSchema schema = AvroSchema.Parse(text);
                var other = global::Avro.Schema.Parse(text);
                Assert.Equal(global::Avro.SchemaNormalization.ToParsingForm(other), AvroFingerprint.CanonicalForm(schema));
                Assert.Equal(global::Avro.SchemaNormalization.ParsingFingerprint64(other), (long)AvroFingerprint.Rabin(schema));
            },
            iter: 300
        );

    [Fact]
    public void Printed_schemas_read_back_as_the_same_schema() =>
        Seeds.Sample(
            seed =>
            {
                ParsedSchema schema = ParsedSchema.Parse(SchemaType.Avro, new SchemaGenerator(seed).Record().ToJsonString());
                Assert.Equal(schema.Text, ParsedSchema.Parse(SchemaType.Avro, schema.Text).Text);
                string normal = schema.Normalize().Text;
                Assert.Equal(normal, ParsedSchema.Parse(SchemaType.Avro, normal).Normalize().Text);
            },
            iter: 300
        );

    [Fact]
    public void Values_written_as_JSON_read_back_as_the_same_value() =>
        Seeds.Sample(
            seed =>
            {
                AvroSchema schema = AvroSchema.Parse(new SchemaGenerator(seed).Record().ToJsonString());
                byte[] bytes = Encode(schema, new ValueGenerator(seed).Value(schema));
                ArrayBufferWriter<byte> again = new();
                AvroEncoder.EncodeJson(schema, new AvroDecoder(schema).DecodeToJson(bytes, AvroJsonStyle.Avro), again);
                Assert.Equal(bytes, again.WrittenSpan.ToArray());
            },
            iter: 300
        );

    [Fact]
    public void Data_can_be_read_with_every_schema_that_is_called_compatible()
    {
        int compatible = 0;
        Seeds.Sample(
            seed =>
            {
                SchemaGenerator generator = new(seed);
                var first = generator.Record();
                AvroSchema writer = AvroSchema.Parse(first.ToJsonString());
                if (!TryParse(generator.Change(first).ToJsonString(), out AvroSchema? reader))
                    return;
                if (new AvroComparison().Compare(reader!, writer).Count > 0)
                    return;
                Interlocked.Increment(ref compatible);
                AvroDecoder decoder = new(writer, reader);
                for (int i = 0; i < 5; i++)
                    decoder.DecodeToJson(Encode(writer, new ValueGenerator(seed + i).Value(writer)));
            },
            iter: 1000
        );
        // Otherwise the changes prove nothing.
        Assert.True(compatible > 200, $"only {compatible} changes were compatible");
    }

    private static bool TryParse(string text, out AvroSchema? schema)
    {
        try
        {
            schema = AvroSchema.Parse(text);
            return true;
        }
        catch (SchemaException)
        {
            schema = null;
            return false;
        }
    }

    private static byte[] Encode(AvroSchema schema, object? value)
    {
        ArrayBufferWriter<byte> buffer = new();
        AvroEncoder.Encode(schema, value, buffer);
        return buffer.WrittenSpan.ToArray();
    }
}
