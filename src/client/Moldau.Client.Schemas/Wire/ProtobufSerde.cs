using System.Buffers;
using System.Collections.Concurrent;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Moldau.Client.Serialization;
using Moldau.Schemas;
using Moldau.Schemas.Protobuf;

namespace Moldau.Client.Schemas.Wire;

/// <summary>Writes and reads messages that protoc has generated. Between the id and the message stands the place of its type in the file.</summary>
internal sealed class ProtobufSerde<T>(SchemaRegistryClient registry) : RegistrySerde<T>(registry)
    where T : IMessage<T>, new()
{
    private readonly MessageParser<T> parser = new(static () => new T());
    private readonly MessageDescriptor descriptor = new T().Descriptor;
    private readonly ParsedSchema schema = FileOf(new T().Descriptor.File).Parse();
    private readonly ConcurrentDictionary<ParsedSchema, byte[]> places = new();

    public override SchemaType Language => SchemaType.Protobuf;

    // The name of the schema is that of the first message in the file.
    public override IReadOnlyList<string> Names => [descriptor.FullName];

    protected override bool NeedsWriterSchema => false;

    // The place of a nested message depends on the entries of maps before it, which a normal form leaves out.
    protected override bool NeedsStoredSchema => descriptor.ContainingType is not null;

    protected override ParsedSchema SchemaOf(T value) => schema;

    protected override SchemaFile FileOf(ParsedSchema schema) => FileOf(descriptor.File) with { Name = descriptor.FullName };

    protected override void Write(T value, ParsedSchema schema, IBufferWriter<byte> target)
    {
        target.Write(places.GetOrAdd(schema, FindPlace));
        value.WriteTo(target);
    }

    protected override T Read(
        RegisteredSchema? schema,
        ReadOnlyMemory<byte> afterId,
        ReadOnlyMemory<byte> data,
        SerializationContext context
    )
    {
        ReadOnlySpan<byte> message = afterId.Span;
        ProtoDecoder.ReadIndexes(ref message);
        // With the id, the place is in a header too.
        bool isHeader = !afterId.Equals(data);
        return parser.ParseFrom(isHeader ? data.Span : message);
    }

    private static SchemaFile FileOf(FileDescriptor file) =>
        new(
            SchemaType.Protobuf,
            file.Name,
            file.SerializedData.ToBase64(),
            [.. file.Dependencies.Where(static import => !IsKnown(import)).Select(FileOf)]
        );

    // All registries have these files.
    private static bool IsKnown(FileDescriptor file) =>
        file.Name.StartsWith("google/protobuf/", StringComparison.Ordinal)
        || file.Name.StartsWith("google/type/", StringComparison.Ordinal)
        || file.Name.StartsWith("confluent/", StringComparison.Ordinal);

    private byte[] FindPlace(ParsedSchema schema)
    {
        ArrayBufferWriter<byte> buffer = new();
        ProtoDecoder.WriteIndexes(((ParsedProtoSchema)schema).FindIndexes(descriptor.FullName), buffer);
        return buffer.WrittenSpan.ToArray();
    }
}
