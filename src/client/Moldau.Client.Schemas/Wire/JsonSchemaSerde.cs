using System.Buffers;
using System.Text.Json.Serialization.Metadata;
using Moldau.Client.Serialization;
using Moldau.Schemas;
using Moldau.Schemas.Json;

namespace Moldau.Client.Schemas.Wire;

/// <summary>Writes and reads JSON with a schema.</summary>
internal sealed class JsonSchemaSerde<T>(SchemaRegistryClient registry, JsonTypeInfo<T> type, ParsedSchema schema)
    : RegistrySerde<T>(registry)
{
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? idle;

    private readonly ISerde<T> json = Serdes.Json(type);

    public override SchemaType Language => SchemaType.Json;

    public override IReadOnlyList<string> Names => schema.Name is { } title ? [title] : [];

    protected override bool NeedsWriterSchema => false;

    protected override ParsedSchema SchemaOf(T value) => schema;

    protected override void Write(T value, ParsedSchema schema, IBufferWriter<byte> target)
    {
        if (schema is not ParsedJsonSchema rules)
            throw new InvalidOperationException($"the latest version of the subject is {schema.Type}, not JSON Schema");
        // The target cannot be read. A converter of the application may serialize another value in the meantime.
        ArrayBufferWriter<byte> buffer = idle ?? new ArrayBufferWriter<byte>();
        idle = null;
        json.Serialize(value, buffer, default);
        rules.Validate(buffer.WrittenSpan);
        target.Write(buffer.WrittenSpan);
        buffer.ResetWrittenCount();
        idle = buffer.Capacity <= Client.Limits.IdleRecordBytes ? buffer : null;
    }

    protected override T Read(
        RegisteredSchema? schema,
        ReadOnlyMemory<byte> afterId,
        ReadOnlyMemory<byte> data,
        SerializationContext context
    ) => json.Deserialize(data, context);
}
