using System.Buffers;
using Moldau.Client.Serialization;

namespace Moldau.Client.Schemas.Tests;

/// <summary>Calls serializers as the typed producers and consumers do.</summary>
internal static class SerdeRunner
{
    public static readonly SerializationContext Orders = new("orders", RecordPart.Value);

    public static async Task<byte[]> WriteAsync<T>(this ISerde<T> serde, T value)
    {
        await serde.PrepareAsync(value, Orders, TestContext.Current.CancellationToken);
        ArrayBufferWriter<byte> buffer = new();
        serde.Serialize(value, buffer, Orders);
        return buffer.WrittenSpan.ToArray();
    }

    public static async Task<T> ReadAsync<T>(this ISerde<T> serde, ReadOnlyMemory<byte> data)
    {
        await serde.PrepareAsync(data, Orders, TestContext.Current.CancellationToken);
        return serde.Deserialize(data, Orders);
    }
}
