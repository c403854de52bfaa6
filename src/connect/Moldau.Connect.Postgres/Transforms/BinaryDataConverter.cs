using System.Buffers;
using Moldau.Connect.Converters;
using Moldau.Protocol.Batches;

namespace Moldau.Connect.Postgres;

/// <summary>Passes on bytes as they are, such as the payloads of an outbox, and leaves other values to a second converter.</summary>
internal sealed class BinaryDataConverter(Converter? other) : Converter
{
    private const string OtherKey = "delegate.converter.type";

    private static readonly Schema OptionalBytes = Schema.Bytes.Optional();

    public static ConfigDef Keys { get; } =
        new ConfigDef()
            .Define(OtherKey, ConfigType.Class, null, "The converter for other values, such as heartbeats. Its keys follow this one.")
            .Open(OtherKey + ".");

    public static BinaryDataConverter Create(ConnectConfig config, ConverterRoles role, ConnectPlugins plugins)
    {
        if (config.Text(OtherKey) is not { } name)
            return new(null);
        if (plugins.WhyMissing(role == ConverterRoles.Header ? PluginKind.HeaderConverter : PluginKind.Converter, name) is { } missing)
            throw new ConfigException(OtherKey, missing);
        try
        {
            return new(plugins.CreateConverter(name, config.WithPrefix(OtherKey + "."), role));
        }
        catch (ConfigException invalid)
        {
            throw new ConfigException($"{OtherKey}.{invalid.Key}", invalid.Problem);
        }
    }

    public override ValueTask<bool> FromConnectDataAsync(
        string topic,
        Schema? schema,
        object? value,
        IBufferWriter<byte> target,
        CancellationToken cancellation
    )
    {
        if (schema is null or { Type: DataType.Bytes } && value is null or byte[])
        {
            target.Write((byte[]?)value);
            return new(value is not null);
        }
        return other?.FromConnectDataAsync(topic, schema, value, target, cancellation)
            ?? throw new DataException($"a value for the topic '{topic}' is not bytes. Name a converter for such values in {OtherKey}");
    }

    public override ValueTask<SchemaAndValue> ToConnectDataAsync(string topic, NullableBytes bytes, CancellationToken cancellation) =>
        new(new SchemaAndValue(OptionalBytes, bytes.HasValue ? bytes.Span.ToArray() : null));

    public override void Dispose()
    {
        other?.Dispose();
        base.Dispose();
    }
}
