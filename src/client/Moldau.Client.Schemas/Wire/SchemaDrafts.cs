using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using Moldau.Client.Serialization;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Json;
using Moldau.Schemas.Protobuf;

namespace Moldau.Client.Schemas.Wire;

/// <summary>
/// Completes the drafts of a registry's serializers. A draft is the length of a <see cref="SchemaFile"/> in 4 bytes, that file, and the data as
/// written with it. Outboxes store drafts, so the format must stay readable. Thread-safe.
/// </summary>
internal sealed class SchemaDrafts(SchemaRegistryClient registry) : IDraftCompleter
{
    private readonly ConcurrentDictionary<(string Topic, RecordPart Part, Guid File), Conversion> known = new();

    /// <summary>Returns the bytes before the data of a draft.</summary>
    public static byte[] HeadOf(SchemaFile file)
    {
        var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(0);
        file.Write(writer);
        writer.Seek(0, SeekOrigin.Begin);
        writer.Write((int)bytes.Length - sizeof(int));
        return bytes.ToArray();
    }

    public async ValueTask<byte[]> CompleteAsync(byte[] draft, SerializationContext context, CancellationToken cancellation)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(draft));
            int headBytes = sizeof(int) + reader.ReadInt32();
            var key = (context.Topic, context.Part, new Guid(SHA256.HashData(draft.AsSpan(0, headBytes)).AsSpan(0, 16)));
            if (!known.TryGetValue(key, out Conversion? conversion))
            {
                SchemaFile file = SchemaFile.Read(reader);
                ParsedSchema own = file.Parse();
                bool needsStored = file.Language == SchemaType.Protobuf;
                conversion = new Conversion(file.Name, own, await file.ResolveAsync(registry, own, context, needsStored, cancellation));
                if (known.Count >= Limits.CachedSchemas)
                    known.Clear();
                known[key] = conversion;
            }

            return conversion.Apply(draft.AsSpan(headBytes));
        }
        catch (Exception e)
            when (e
                    is not (
                        OperationCanceledException
                        or SchemaRegistryException { IsRetriable: true }
                        or SchemaRegistryException { Status: 401 }
                    )
            )
        {
            throw SerializationException.ForWriting(context, typeof(RegisteredSchema), e);
        }
    }

    /// <summary>Converts data from the writer's schema to that of the registry, which may be the latest version of the subject.</summary>
    private sealed class Conversion(string? name, ParsedSchema own, RegisteredSchema registered)
    {
        private readonly AvroDecoder? decoder = own is ParsedAvroSchema avro ? new(avro.Schema) : null;

        public byte[] Apply(ReadOnlySpan<byte> data)
        {
            var target = new ArrayBufferWriter<byte>();
            new SchemaIdentifier(registered.Id, default).Write(target.GetSpan(SchemaIdentifier.PrefixBytes));
            target.Advance(SchemaIdentifier.PrefixBytes);
            if (registered.Schema.Type != own.Type)
                throw new InvalidOperationException($"the latest version of the subject is {registered.Schema.Type}, not {own.Type}");
            switch (registered.Schema == own ? null : registered.Schema)
            {
                case ParsedAvroSchema avro:
                    object? value = AvroPrimitives.IsBytes(own) ? data.ToArray() : decoder!.Decode(data);
                    if (value is AvroRecord record)
                        AvroEncoder.EncodeLossless(avro.Schema, record, target);
                    else
                        AvroPrimitives.Write(avro, value, target);
                    return target.WrittenSpan.ToArray();
                case ParsedProtoSchema proto:
                    ProtoDecoder.ReadIndexes(ref data);
                    ProtoDecoder.WriteIndexes(proto.FindIndexes(name!), target);
                    break;
                case ParsedJsonSchema json:
                    json.Validate(data);
                    break;
            }

            target.Write(data);
            return target.WrittenSpan.ToArray();
        }
    }
}
