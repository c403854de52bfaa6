using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Moldau.Client.Serialization;
using Moldau.Schemas;

namespace Moldau.Client.Schemas.Wire;

/// <summary>Writes and reads JSON with a schema.</summary>
internal sealed class JsonSchemaSerde<T>(SchemaRegistryClient registry, JsonTypeInfo<T> type, ParsedSchema schema)
    : RegistrySerde<T>(registry)
{
    private readonly ISerde<T> json = Serdes.Json(type);

    public override SchemaType Language => SchemaType.Json;

    public override IReadOnlyList<string> Names => schema.Name is { } title ? [title] : [];

    protected override bool NeedsWriterSchema => false;

    protected override ParsedSchema SchemaOf(T value) => schema;

    protected override void Write(T value, ParsedSchema schema, IBufferWriter<byte> target) => json.Serialize(value, target, default);

    protected override T Read(RegisteredSchema? schema, ReadOnlyMemory<byte> afterId, ReadOnlyMemory<byte> data) =>
        JsonSerializer.Deserialize(data.Span, type)!;
}
