using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using Moldau.Encodings;

namespace Moldau.Schemas.Avro;

/// <summary>Writes values in Avro's binary encoding. They have the types that <see cref="AvroRecord"/> lists, or numbers that fit.</summary>
public static class AvroEncoder
{
    // Refuses text that could not be restored, instead of replacing parts of it.
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Writes a value.</summary>
    /// <exception cref="SchemaDataException">The schema has no such value.</exception>
    public static void Encode(AvroSchema schema, object? value, IBufferWriter<byte> target)
    {
        SchemaLimits.CheckStack();
        switch (schema)
        {
            case AvroUnionSchema union:
                int index = AvroBranches.Find(union, value);
                WriteLong(target, index);
                Encode(union.Branches[index], value, target);
                break;
            case AvroRecordSchema record:
                WriteRecord(record, AvroBranches.Expect<AvroRecord>(schema, value), target);
                break;
            case AvroArraySchema array:
                WriteArray(array, AvroBranches.Expect<IReadOnlyCollection<object?>>(schema, value), target);
                break;
            case AvroMapSchema map:
                WriteMap(map, AvroBranches.Expect<IReadOnlyDictionary<string, object?>>(schema, value), target);
                break;
            case AvroEnumSchema choice:
                WriteLong(target, AvroBranches.IndexOf(choice, value));
                break;
            case AvroFixedSchema bytes:
                target.Write(value is byte[] raw ? new AvroFixed(bytes, raw).Bytes : AvroBranches.Expect<AvroFixed>(schema, value).Bytes);
                break;
            default:
                WritePrimitive(schema, value, target);
                break;
        }
    }

    /// <summary>Writes a record as <see cref="Encode"/> does, provided that a schema other than its own keeps all of its values.</summary>
    /// <exception cref="SchemaDataException">The schema has no such value, lacks a field that has one, or would change its meaning.</exception>
    public static void EncodeLossless(AvroSchema schema, AvroRecord record, IBufferWriter<byte> target)
    {
        AvroLosses.Check(record.Schema, schema, record);
        Encode(schema, record, target);
    }

    /// <summary>Writes a value that is given as JSON, as <see cref="AvroJson.Read(AvroSchema, string)"/> reads it.</summary>
    /// <exception cref="SchemaDataException">The schema has no such value.</exception>
    public static void EncodeJson(AvroSchema schema, string json, IBufferWriter<byte> target) =>
        Encode(schema, AvroJson.Read(schema, json), target);

    internal static void WriteLong(IBufferWriter<byte> target, long value) => Varint.Append(target, ZigZag.Encode(value));

    private static void WriteRecord(AvroRecordSchema schema, AvroRecord record, IBufferWriter<byte> target)
    {
        foreach (AvroField field in schema.Fields)
        {
            SchemaDataException failure;
            try
            {
                Encode(field.Schema, ValueOf(record, schema, field), target);
                continue;
            }
            catch (SchemaDataException error)
            {
                failure = error;
            }

            throw AvroBranches.InField(schema, field, failure);
        }
    }

    // A record of another version of the schema has its fields at other places, or lacks them.
    private static object? ValueOf(AvroRecord record, AvroRecordSchema schema, AvroField field)
    {
        if (record.Schema == schema)
            return record[field.Position];
        if (AvroLosses.SourceOf(field, record.Schema) is { } source)
            return record[source.Position];
        return field.Default is { } value
            ? AvroJson.ReadDefault(field.Schema, value)
            : throw new SchemaDataException("the record does not have the field, which has no default");
    }

    private static void WriteArray(AvroArraySchema schema, IReadOnlyCollection<object?> items, IBufferWriter<byte> target)
    {
        if (items.Count > 0)
            WriteLong(target, items.Count);
        foreach (object? item in items)
            Encode(schema.Items, item, target);
        WriteLong(target, 0);
    }

    private static void WriteMap(AvroMapSchema schema, IReadOnlyDictionary<string, object?> entries, IBufferWriter<byte> target)
    {
        if (entries.Count > 0)
            WriteLong(target, entries.Count);
        foreach ((string key, object? value) in entries)
        {
            WriteText(target, key);
            Encode(schema.Values, value, target);
        }

        WriteLong(target, 0);
    }

    private static void WritePrimitive(AvroSchema schema, object? value, IBufferWriter<byte> target)
    {
        switch (schema.Type, AvroBranches.Convert(schema, value))
        {
            case (AvroType.Null, _):
                break;
            case (AvroType.Boolean, bool flag):
                target.Write([flag ? (byte)1 : (byte)0]);
                break;
            case (AvroType.Int, int number):
                WriteLong(target, number);
                break;
            case (AvroType.Long, long number):
                WriteLong(target, number);
                break;
            case (AvroType.Float, float number):
                BinaryPrimitives.WriteSingleLittleEndian(target.GetSpan(4), number);
                target.Advance(4);
                break;
            case (AvroType.Double, double number):
                BinaryPrimitives.WriteDoubleLittleEndian(target.GetSpan(8), number);
                target.Advance(8);
                break;
            case (_, string text):
                WriteText(target, text);
                break;
            case (_, byte[] bytes):
                WriteLong(target, bytes.Length);
                target.Write(bytes);
                break;
        }
    }

    private static void WriteText(IBufferWriter<byte> target, string text)
    {
        try
        {
            WriteLong(target, Strict.GetByteCount(text));
            Strict.GetBytes(text, target);
        }
        catch (EncoderFallbackException error)
        {
            throw new SchemaDataException("the text is no valid Unicode", error);
        }
    }
}
