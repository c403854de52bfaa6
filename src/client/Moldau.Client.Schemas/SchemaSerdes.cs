using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;
using Moldau.Client.Schemas.Wire;
using Moldau.Client.Serialization;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Client.Schemas;

/// <summary>
/// Creates serializers whose schemas are in a registry. Their format is that of Confluent's serializers. None of them needs reflection, so that
/// they work with Native AOT.
/// </summary>
public static class SchemaSerdes
{
    /// <summary>Returns a serializer for Avro records of any schema. Records that are read have the schema of their writer.</summary>
    public static ISerde<AvroRecord> Avro(this SchemaRegistryClient registry) =>
        new AvroSerde<AvroRecord>(registry, null, static record => record, static record => record);

    /// <summary>Returns a serializer for Avro records of any schema. Records that are read are converted to one schema.</summary>
    /// <param name="registry">The registry.</param>
    /// <param name="reader">The schema of records that are read.</param>
    public static ISerde<AvroRecord> Avro(this SchemaRegistryClient registry, AvroRecordSchema reader) =>
        new AvroSerde<AvroRecord>(registry, reader, static record => record, static record => record);

    /// <summary>Returns a serializer for a type that is written as Avro records.</summary>
    /// <param name="registry">The registry.</param>
    /// <param name="schema">The schema of the type. Data of other versions is converted to it.</param>
    /// <param name="toRecord">Converts a value to a record of the schema.</param>
    /// <param name="fromRecord">Converts a record of the schema to a value.</param>
    /// <example><code>
    /// ISerde&lt;Order&gt; orders = registry.Avro(schema, order => new AvroRecord(schema) { ["number"] = order.Number }, record => new Order(record.Get&lt;int&gt;("number")));
    /// </code></example>
    public static ISerde<T> Avro<T>(
        this SchemaRegistryClient registry,
        AvroRecordSchema schema,
        Func<T, AvroRecord> toRecord,
        Func<AvroRecord, T> fromRecord
    ) => new AvroSerde<T>(registry, schema, toRecord, fromRecord);

    /// <summary>Returns a serializer for one of Avro's primitive types, in which keys are often written.</summary>
    /// <typeparam name="T">
    /// <see cref="string"/>, <see cref="int"/>, <see cref="long"/>, <see cref="float"/>, <see cref="double"/>, <see cref="bool"/> or an array of
    /// <see cref="byte"/>.
    /// </typeparam>
    /// <exception cref="NotSupportedException">Avro has no such primitive type.</exception>
    /// <example><code>SerdeSet serdes = SerdeSet.Default.With("orders", RecordPart.Key, registry.AvroPrimitive&lt;string&gt;());</code></example>
    public static ISerde<T> AvroPrimitive<T>(this SchemaRegistryClient registry) =>
        new AvroPrimitiveSerde<T>(
            registry,
            AvroPrimitives.NameOf(typeof(T))
                ?? throw new NotSupportedException(
                    $"{typeof(T)} is no primitive type of Avro: expected string, int, long, float, double, bool or byte[]"
                )
        );

    /// <summary>Returns a serializer for JSON with a schema.</summary>
    /// <param name="registry">The registry.</param>
    /// <param name="type">The metadata of the type, from a source-generated <c>JsonSerializerContext</c>.</param>
    /// <param name="schema">The JSON schema; null for one that follows from the metadata.</param>
    /// <exception cref="SchemaException">The schema is invalid.</exception>
    public static ISerde<T> Json<T>(this SchemaRegistryClient registry, JsonTypeInfo<T> type, string? schema = null) =>
        new JsonSchemaSerde<T>(registry, type, ParsedSchema.Parse(SchemaType.Json, schema ?? Describe(type)));

    /// <summary>Returns a serializer for messages that protoc has generated. The files that their file imports are registered too.</summary>
    /// <typeparam name="T">The type of the messages.</typeparam>
    public static ISerde<T> Protobuf<T>(this SchemaRegistryClient registry)
        where T : IMessage<T>, new() => new ProtobufSerde<T>(registry);

    /// <summary>
    /// Returns a serializer for a topic with several types, which are added with <see cref="OneOfSerde{T}.With"/>. To register them, set
    /// <see cref="SchemaRegistryOptions.Naming"/> to <see cref="SubjectNaming.Record"/> or <see cref="SubjectNaming.TopicRecord"/>.
    /// </summary>
    /// <typeparam name="T">What the types have in common: a base class, an interface or <see cref="object"/>.</typeparam>
    public static OneOfSerde<T> OneOf<T>(this SchemaRegistryClient registry) => new(registry);

    private static string Describe(JsonTypeInfo type)
    {
        JsonSchemaExporterOptions options = new()
        {
            TreatNullObliviousAsNonNullable = true,
            TransformSchemaNode = static (_, node) => Close(node),
        };
        JsonNode schema = type.GetJsonSchemaAsNode(options);
        if (schema is JsonObject root)
        {
            root.Insert(0, "$schema", "http://json-schema.org/draft-07/schema#");
            root.Insert(1, "title", type.Type.Name);
        }

        return schema.ToJsonString();
    }

    // Registries let an object get new properties only if others are forbidden.
    private static JsonNode Close(JsonNode node)
    {
        if (node is JsonObject schema && schema.ContainsKey("properties"))
            schema.TryAdd("additionalProperties", false);
        return node;
    }
}
