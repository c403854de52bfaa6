using System.Buffers;
using System.Runtime.CompilerServices;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Client.Schemas.Wire;
using Moldau.Client.Serialization;
using Moldau.Connect.Configuration;
using Moldau.Connect.Converters;
using Moldau.Connect.Data;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Connect.Avro;

/// <summary>Confluent's <c>AvroConverter</c>: Avro's binary encoding after the id that a schema registry has given the schema.</summary>
internal sealed class AvroConverter : Converter
{
    private const int InvalidSchema = 42201;
    private const string RegistryPrefix = "schema.registry.";

    public static readonly ConfigDef Config = new ConfigDef()
        .Require("schema.registry.url", ConfigType.String, "The addresses of the registry.")
        .Define("auto.register.schemas", ConfigType.Boolean, "true", "Whether new schemas are registered.")
        .Define(
            "use.latest.version",
            ConfigType.Boolean,
            "false",
            "Whether records are written with the subject's latest schema, if that keeps all their values."
        )
        .Define("normalize.schemas", ConfigType.Boolean, "false", "Whether the registry compares schemas in their normal form.")
        .Define("key.subject.name.strategy", ConfigType.Class, "TopicNameStrategy", "How the subjects of keys are named.")
        .Define("value.subject.name.strategy", ConfigType.Class, "TopicNameStrategy", "How the subjects of values are named.")
        .Choose(
            "basic.auth.credentials.source",
            "URL",
            ["URL", "USER_INFO"],
            "Whether the login is in the address, or in basic.auth.user.info."
        )
        .Define("basic.auth.user.info", ConfigType.Password, null, "The login, as user:password.")
        .Define("schema.registry.basic.auth.user.info", ConfigType.Password, null, "The older name of basic.auth.user.info.")
        .Define("bearer.auth.token", ConfigType.Password, null, "A fixed token.")
        .Include(TlsKeys(), RegistryPrefix)
        .Define(
            "max.retries",
            ConfigType.Int,
            "3",
            "How often a request to the registry is repeated before the task pauses.",
            ConfigDef.Between(0)
        )
        .Define("moldau.waived.rules", ConfigType.List, "", "The rules of schemas, such as encryption, without which records may pass.")
        .Refuse("use.schema.id", "-1", "Use use.latest.version.")
        .Ignore("Avro always has a schema.", "schemas.enable")
        .Include(AvroOptions.Config);

    private readonly Serde serde;
    private readonly RecordPart part;

    public AvroConverter(ConnectConfig config, ConverterRoles role)
    {
        part = role == ConverterRoles.Key ? RecordPart.Key : RecordPart.Value;
        Dictionary<string, string> properties = new(config.Originals)
        {
            ["value.subject.name.strategy"] = config.GetString(
                part == RecordPart.Key ? "key.subject.name.strategy" : "value.subject.name.strategy"
            ),
        };
        if (config.GetStringOrNull("schema.registry.basic.auth.user.info") is { } login)
            properties.TryAdd("basic.auth.user.info", login);
        try
        {
            // The worker checks the paths of files only under Kafka's names, so no other spelling may name one.
            var declared = new KafkaProperties(properties.Where(static each => Config.Find(each.Key) is not null));
            var options = SchemaRegistryOptions.From(new KafkaProperties(properties)) with
            {
                Tls = SchemaRegistryOptions.From(declared).Tls,
            };
            serde = new(new SchemaRegistryClient(options), new(config));
        }
        catch (Exception invalid) when (invalid is FormatException or ArgumentException)
        {
            throw new ConfigException("schema.registry.url", invalid.Message);
        }
    }

    public override async ValueTask<bool> FromConnectDataAsync(
        string topic,
        Schema? schema,
        object? value,
        IBufferWriter<byte> target,
        CancellationToken cancellation
    )
    {
        if (value is null && schema is not { IsOptional: false })
            return false;
        if (schema is null)
            throw new DataException("AvroConverter needs a schema, but the record has none; for such data use JsonConverter");
        try
        {
            await serde.PrepareAsync(new SchemaAndValue(schema, value), new(topic, part), cancellation);
            serde.Serialize(new(schema, value), target, new(topic, part));
            return true;
        }
        catch (Exception failure) when (Classify(failure, topic, isWriting: true) is { } classified)
        {
            throw classified;
        }
    }

    public override async ValueTask<SchemaAndValue> ToConnectDataAsync(string topic, NullableBytes bytes, CancellationToken cancellation)
    {
        if (!bytes.HasValue)
            return default;
        try
        {
            await serde.PrepareAsync(bytes.Memory, new(topic, part), cancellation);
            return serde.Deserialize(bytes.Memory, new(topic, part));
        }
        catch (Exception failure) when (Classify(failure, topic, isWriting: false) is { } classified)
        {
            throw classified;
        }
    }

    public override void Dispose()
    {
        serde.Registry.Dispose();
        base.Dispose();
    }

    private static ConfigDef TlsKeys()
    {
        var keys = new ConfigDef();
        foreach (string name in KafkaProperties.Names.Where(static name => name.StartsWith("ssl.", StringComparison.Ordinal)))
        {
            bool isSecret = name is "ssl.keystore.key" || name.EndsWith(".password", StringComparison.Ordinal);
            keys.Define(name, isSecret ? ConfigType.Password : ConfigType.String, null, $"As {name} of a client, for the registry.");
        }

        return keys;
    }

    // Only the registry's own codes prove that a schema is unknown or refused. A bare 404 may come from a proxy, or a wrong address.
    // A record to write waits for a registry that is read-only, and for a schema that someone else must register.
    private static ConnectException? Classify(Exception failure, string topic, bool isWriting) =>
        failure switch
        {
            SchemaRegistryException { Status: 404, RegistryCode: > 40400 } when !isWriting => new DataException(
                $"Avro of the topic {topic}: {failure.Message}",
                failure
            ),
            SchemaRegistryException { Status: 409 }
            or SchemaRegistryException { Status: 422, RegistryCode: InvalidSchema }
            or SchemaDataException
            or SchemaException
            or FormatException => new DataException($"Avro of the topic {topic}: {failure.Message}", failure),
            SchemaRegistryException => new RetriableException($"the schema registry fails: {failure.Message}", failure),
            _ => null,
        };

    private sealed class Serde(SchemaRegistryClient registry, AvroOptions options) : RegistrySerde<SchemaAndValue>(registry)
    {
        private readonly AvroValues values = new(options);
        private readonly SchemaCache<ParsedAvroSchema> written = new(schema => AvroSchemaWriter.Translate(schema, options));
        private readonly ConditionalWeakTable<ParsedSchema, Tuple<AvroDecoder, Schema>> read = [];

        public override SchemaType Language => SchemaType.Avro;

        public override IReadOnlyList<string> Names => [];

        protected override bool NeedsWriterSchema => true;

        protected override ParsedSchema SchemaOf(SchemaAndValue value) => written.Get(value.Schema!);

        // Bytes at the top are written without their length.
        protected override void Write(SchemaAndValue value, ParsedSchema schema, IBufferWriter<byte> target)
        {
            AvroSchema own = written.Get(value.Schema!).Schema;
            AvroSchema registered = ((ParsedAvroSchema)schema).Schema;
            object? datum = values.ToAvro(value.Schema!, own, value.Value);
            if (datum is byte[] bytes && registered.Type == AvroType.Bytes)
                target.Write(bytes);
            else if (datum is AvroRecord record && registered != own)
                AvroEncoder.EncodeLossless(registered, record, target);
            else
                AvroEncoder.Encode(registered, datum, target);
        }

        protected override SchemaAndValue Read(
            RegisteredSchema? schema,
            ReadOnlyMemory<byte> afterId,
            ReadOnlyMemory<byte> data,
            SerializationContext context
        )
        {
            AvroSchema avro = (schema!.Schema as ParsedAvroSchema)?.Schema
                ?? throw new FormatException($"the schema {schema.Id} of the data is {schema.Schema.Type}, not Avro");
            if (!read.TryGetValue(schema.Schema, out Tuple<AvroDecoder, Schema>? known))
            {
                known = new(new(avro), new AvroSchemaReader(options).Translate(avro));
                read.Add(schema.Schema, known);
            }
            (AvroDecoder decoder, Schema translated) = known;
            return new(
                translated,
                values.ToConnect(translated, avro, avro.Type == AvroType.Bytes ? data.ToArray() : decoder.Decode(data.Span))
            );
        }
    }
}
