using System.Buffers.Binary;
using System.Text;

namespace Moldau.KafkaTools;

/// <summary>Returns the text that Java prints for a deserialized key, value or header.</summary>
internal delegate string Deserializer(ReadOnlySpan<byte> bytes);

/// <summary>Provides the deserializers that come with Kafka's clients.</summary>
internal static class StockDeserializers
{
    private const string Package = "org.apache.kafka.common.serialization.";

    /// <summary>Takes the properties of the deserializer for a field. Returns null if the bytes are to be printed as they are.</summary>
    public static Deserializer? Take(Dictionary<string, string> properties, string field)
    {
        string key = $"{field}.deserializer";
        Encoding encoding = EncodingOf(properties.Take($"{key}.{key}.encoding") ?? properties.Take($"{key}.deserializer.encoding"));
        return properties.Take(key)?.Trim() switch
        {
            null or $"{Package}ByteArrayDeserializer" or $"{Package}ByteBufferDeserializer" => null,
            $"{Package}StringDeserializer" => encoding.GetString,
            $"{Package}ShortDeserializer" => Sized("Short", 2, static bytes => $"{BinaryPrimitives.ReadInt16BigEndian(bytes)}"),
            $"{Package}IntegerDeserializer" => Sized("Integer", 4, static bytes => $"{BinaryPrimitives.ReadInt32BigEndian(bytes)}"),
            $"{Package}LongDeserializer" => Sized("Long", 8, static bytes => $"{BinaryPrimitives.ReadInt64BigEndian(bytes)}"),
            $"{Package}FloatDeserializer" => Sized("Float", 4, static bytes =>
                JavaText.Floating(BinaryPrimitives.ReadSingleBigEndian(bytes))
            ),
            $"{Package}DoubleDeserializer" => Sized("Double", 8, static bytes =>
                JavaText.Floating(BinaryPrimitives.ReadDoubleBigEndian(bytes))
            ),
            $"{Package}BooleanDeserializer" => static bytes =>
                bytes is [0 or 1] ? JavaText.Of(bytes[0] == 1) : throw Invalid("A boolean is one byte, 0 or 1"),
            $"{Package}UUIDDeserializer" => bytes =>
                Guid.TryParseExact(encoding.GetString(bytes), "D", out Guid id) ? $"{id}" : throw Invalid("Error parsing data into UUID"),
            $"{Package}BytesDeserializer" => static bytes => string.Concat(bytes.ToArray().Select(Escape)),
            $"{Package}VoidDeserializer" => static _ => throw JavaException.IllegalArgument("Data should be null for a VoidDeserializer."),
            var other => throw JavaException.ClassNotFound(key, other),
        };
    }

    private static string Escape(byte value) => (char)value is >= ' ' and <= '~' and not '\\' ? $"{(char)value}" : $"\\x{value:X2}";

    private static Deserializer Sized(string type, int size, Deserializer read) =>
        bytes => bytes.Length == size ? read(bytes) : throw Invalid($"Size of data received by {type}Deserializer is not {size}");

    private static Encoding EncodingOf(string? name)
    {
        try
        {
            return name is null or "UTF8" ? Encoding.UTF8 : Encoding.GetEncoding(name);
        }
        catch (ArgumentException)
        {
            throw Invalid($"Unsupported encoding {name}");
        }
    }

    private static JavaException Invalid(string message) => new("org.apache.kafka.common.errors.SerializationException", message);
}
