using System.Text.Json.Serialization.Metadata;

namespace Moldau.Client.Serialization;

/// <summary>Provides serializers for common types. Their formats are those of the serializers of Java's client with the same name.</summary>
public static class Serdes
{
    /// <summary>Gets the serializer for text in UTF-8.</summary>
    public static ISerde<string> String { get; } = new StringSerde();

    /// <summary>Gets the serializer for bytes, which are copied when they are read.</summary>
    public static ISerde<byte[]> Bytes { get; } = new ByteArraySerde();

    /// <summary>
    /// Gets the serializer for bytes that are not copied when they are read. They are a slice of an array with several records, and keep all of
    /// it in memory.
    /// </summary>
    public static ISerde<ReadOnlyMemory<byte>> Memory { get; } = new MemorySerde();

    /// <summary>Gets the serializer for 16-bit integers, in 2 bytes in big-endian order (Java: <c>ShortSerializer</c>).</summary>
    public static ISerde<short> Int16 { get; } = new IntegerSerde<short>();

    /// <summary>Gets the serializer for 32-bit integers, in 4 bytes in big-endian order (Java: <c>IntegerSerializer</c>).</summary>
    public static ISerde<int> Int32 { get; } = new IntegerSerde<int>();

    /// <summary>Gets the serializer for 64-bit integers, in 8 bytes in big-endian order (Java: <c>LongSerializer</c>).</summary>
    public static ISerde<long> Int64 { get; } = new IntegerSerde<long>();

    /// <summary>Gets the serializer for GUIDs, as text of 36 characters (Java: <c>UUIDSerializer</c>).</summary>
    public static ISerde<Guid> Guid { get; } = new GuidSerde();

    /// <summary>Returns a serializer for JSON that needs no reflection, so that it works with Native AOT.</summary>
    /// <param name="type">The metadata of the type, from a source-generated <c>JsonSerializerContext</c>.</param>
    public static ISerde<T> Json<T>(JsonTypeInfo<T> type) => new JsonSerde<T>(type);

    /// <summary>Returns the serializer of a value type for its nullable type, so that null can be sent as a tombstone.</summary>
    public static ISerde<T?> Nullable<T>(ISerde<T> serde)
        where T : struct => new NullableSerde<T>(serde);
}
