using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Moldau.Client.Consuming;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Schemas;

/// <summary>
/// Lets deserializers read records whose producers write the id of the schema into a header (<c>HeaderSchemaIdSerializer</c>). Add it to
/// <see cref="ConsumerOptions.Interceptors"/>.
/// </summary>
/// <remarks>Deserializers get no headers, but the bytes of the record in memory, by which they find the id here.</remarks>
public sealed class SchemaIdHeaders : IConsumerInterceptor
{
    // The entries live as long as the memory of the response that the consumer has fetched.
    private static readonly ConditionalWeakTable<byte[], ConcurrentDictionary<int, byte[]>> Known = new();

    /// <inheritdoc/>
    public void OnRead(IReadOnlyList<ConsumedRecord> records)
    {
        foreach (ConsumedRecord record in records)
        {
            NullableBytes key = NullableBytes.Null;
            NullableBytes value = NullableBytes.Null;
            foreach (RecordHeader header in record.Headers)
            {
                if (header.Key.Span.SequenceEqual("__value_schema_id"u8))
                    value = header.Value;
                else if (header.Key.Span.SequenceEqual("__key_schema_id"u8))
                    key = header.Value;
            }

            Set(record.Key, key);
            Set(record.Value, value);
        }
    }

    /// <summary>Returns the header with the id of the schema of some data; false if there is none.</summary>
    internal static bool TryFind(ReadOnlyMemory<byte> data, out byte[] header)
    {
        header = [];
        return MemoryMarshal.TryGetArray(data, out ArraySegment<byte> part)
            && part.Array is { } array
            && Known.TryGetValue(array, out ConcurrentDictionary<int, byte[]>? headers)
            && headers.TryGetValue(part.Offset, out header!);
    }

    private static void Set(NullableBytes data, NullableBytes header)
    {
        if (!data.HasValue || !MemoryMarshal.TryGetArray(data.Memory, out ArraySegment<byte> part) || part.Array is not { } array)
            return;
        if (header.HasValue)
            Known.GetValue(array, static _ => new ConcurrentDictionary<int, byte[]>())[part.Offset] = header.Memory.ToArray();
        // The memory can have had other records before.
        else if (Known.TryGetValue(array, out ConcurrentDictionary<int, byte[]>? headers))
            headers.TryRemove(part.Offset, out _);
    }
}
