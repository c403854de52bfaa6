using System.Buffers;
using System.Runtime.CompilerServices;
using Moldau.Client.Serialization;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Client.Schemas.Wire;

/// <summary>Writes and reads values of one of Avro's primitive types. As in Java's serializer, bytes are written without their length.</summary>
internal sealed class AvroPrimitiveSerde<T>(SchemaRegistryClient registry, string type) : RegistrySerde<T>(registry)
{
    private readonly ParsedAvroSchema own = (ParsedAvroSchema)ParsedSchema.Parse(SchemaType.Avro, $"\"{type}\"");
    private readonly ConditionalWeakTable<ParsedAvroSchema, AvroDecoder> decoders = [];

    public override SchemaType Language => SchemaType.Avro;

    public override IReadOnlyList<string> Names => [];

    protected override bool NeedsWriterSchema => true;

    protected override ParsedSchema SchemaOf(T value) => own;

    protected override void Write(T value, ParsedSchema schema, IBufferWriter<byte> target) => AvroPrimitives.Write(schema, value, target);

    protected override T Read(
        RegisteredSchema? schema,
        ReadOnlyMemory<byte> afterId,
        ReadOnlyMemory<byte> data,
        SerializationContext context
    )
    {
        if (schema!.Schema is not ParsedAvroSchema writer)
            throw new FormatException($"the schema {schema.Id} of the data is {schema.Schema.Type}, not Avro");
        object? value = AvroPrimitives.IsBytes(writer)
            ? data.ToArray()
            : decoders.GetValue(writer, each => new AvroDecoder(each.Schema, own.Schema)).Decode(data.Span);
        return value is T typed ? typed : throw new FormatException($"the schema {schema.Id} of the data is not {type}");
    }
}

/// <summary>Defines how Avro values that are no records are written.</summary>
internal static class AvroPrimitives
{
    /// <summary>Returns the name of the Avro type for a .NET type; null if there is none.</summary>
    public static string? NameOf(Type type) =>
        type == typeof(string) ? "string"
        : type == typeof(int) ? "int"
        : type == typeof(long) ? "long"
        : type == typeof(float) ? "float"
        : type == typeof(double) ? "double"
        : type == typeof(bool) ? "boolean"
        : type == typeof(byte[]) ? "bytes"
        : null;

    /// <summary>Returns whether values of a schema are written as they are.</summary>
    public static bool IsBytes(ParsedSchema schema) => schema is ParsedAvroSchema { Schema: { Type: AvroType.Bytes, LogicalType: null } };

    /// <summary>Writes a value with its own schema, or with the latest version of its subject.</summary>
    public static void Write(ParsedSchema schema, object? value, IBufferWriter<byte> target)
    {
        if (schema is not ParsedAvroSchema avro)
            throw new InvalidOperationException($"the latest version of the subject is {schema.Type}, not Avro");
        if (IsBytes(avro))
            target.Write(value as byte[] ?? throw new InvalidOperationException("the latest version of the subject is of the type bytes"));
        else
            AvroEncoder.Encode(avro.Schema, value, target);
    }
}
