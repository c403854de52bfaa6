using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Moldau.Connect.Avro;
using Moldau.Connect.Configuration;
using Moldau.Connect.Data;
using Moldau.Connect.Java;

namespace Moldau.Connect.Converters;

/// <summary>Registers the built-in converters under their Java names.</summary>
internal static class KafkaConverters
{
    private const string Package = "org.apache.kafka.connect.";

    private static readonly ConfigDef StringConfig = new ConfigDef().Choose(
        "converter.encoding",
        "UTF-8",
        ["UTF-8", "UTF8", "US-ASCII", "ISO-8859-1", "UTF-16BE", "UTF-16LE"],
        "The encoding of the strings."
    );

    private static readonly ConfigDef HeaderConfig = new ConfigDef().Define(
        "replace.null.with.default",
        ConfigType.Boolean,
        "false",
        "Whether the null of a struct's field becomes its default, as in Kafka."
    );

    public static void AddTo(ConnectPlugins plugins)
    {
        plugins
            .AddConverter(Package + "json.JsonConverter", JsonConverter.Config, static (config, _) => new JsonConverter(config))
            .AddConverter(
                "io.confluent.connect.avro.AvroConverter",
                AvroConverter.Config,
                static (config, role) => new AvroConverter(config, role),
                ConverterRoles.Key | ConverterRoles.Value
            )
            .AddConverter(Package + "storage.StringConverter", StringConfig, static (config, _) => Strings(config))
            .AddConverter(
                Package + "storage.SimpleHeaderConverter",
                HeaderConfig,
                static (config, _) => Headers(config),
                ConverterRoles.Header
            );
        Add<byte[]>(
            plugins,
            "ByteArray",
            Schema.Bytes,
            size: null,
            static bytes => bytes.ToArray(),
            static (value, target) => target.Write(value)
        );
        AddFixed<bool>(plugins, "Boolean", Schema.Boolean, 1, ReadBoolean, static (target, value) => target[0] = value ? (byte)1 : (byte)0);
        AddFixed<short>(plugins, "Short", Schema.Int16, 2, BinaryPrimitives.ReadInt16BigEndian, BinaryPrimitives.WriteInt16BigEndian);
        AddFixed<int>(plugins, "Integer", Schema.Int32, 4, BinaryPrimitives.ReadInt32BigEndian, BinaryPrimitives.WriteInt32BigEndian);
        AddFixed<long>(plugins, "Long", Schema.Int64, 8, BinaryPrimitives.ReadInt64BigEndian, BinaryPrimitives.WriteInt64BigEndian);
        AddFixed<float>(plugins, "Float", Schema.Float32, 4, BinaryPrimitives.ReadSingleBigEndian, static (target, value) =>
            BinaryPrimitives.WriteSingleBigEndian(target, JavaCast.WithJavaBits(value))
        );
        AddFixed<double>(plugins, "Double", Schema.Float64, 8, BinaryPrimitives.ReadDoubleBigEndian, static (target, value) =>
            BinaryPrimitives.WriteDoubleBigEndian(target, JavaCast.WithJavaBits(value))
        );
    }

    private static PlainConverter Strings(ConnectConfig config)
    {
        string name = config.GetString("converter.encoding");
        Encoding encoding = name == "UTF8" ? Encoding.UTF8 : Encoding.GetEncoding(name);
        Schema schema = Schema.String.Optional();
        return new(
            schema,
            (value, target) => encoding.GetBytes(JavaText.Of(value), target),
            bytes => new(schema, encoding.GetString(bytes))
        );
    }

    private static PlainConverter Headers(ConnectConfig config)
    {
        bool replacesNull = config.GetBoolean("replace.null.with.default");
        return new(null, (value, target) => Encoding.UTF8.GetBytes(HeaderText.Format(value, replacesNull), target), HeaderTextParser.Parse);
    }

    private static void AddFixed<T>(
        ConnectPlugins plugins,
        string name,
        Schema schema,
        int size,
        Func<ReadOnlySpan<byte>, T> read,
        Action<Span<byte>, T> write
    ) => Add(plugins, name, schema, size, read, (value, target) =>
        {
            write(target.GetSpan(size), value);
            target.Advance(size);
        });

    private static void Add<T>(
        ConnectPlugins plugins,
        string name,
        Schema required,
        int? size,
        Func<ReadOnlySpan<byte>, T> read,
        Action<T, IBufferWriter<byte>> write
    )
    {
        Schema schema = required.Optional();
        PlainConverter converter = new(
            schema,
            (value, target) =>
                write(
                    value is T typed
                        ? typed
                        : throw new DataException($"{name}Converter cannot write a value of the type {value.GetType().Name}"),
                    target
                ),
            bytes =>
                size is null || bytes.Length == size
                    ? new(schema, read(bytes))
                    : throw new DataException($"{name}Converter needs {size} bytes, but there are {bytes.Length}")
        );
        plugins.AddConverter($"{Package}converters.{name}Converter", new(), (_, _) => converter);
    }

    private static bool ReadBoolean(ReadOnlySpan<byte> bytes) =>
        bytes[0] <= 1 ? bytes[0] == 1 : throw new DataException("BooleanConverter needs the byte 0 or 1");
}
