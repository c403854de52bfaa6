using Moldau.Client.Schemas.Wire;
using Moldau.Protocol.Batches;

namespace Moldau.Operations.Registries;

/// <summary>Finds the id of the schema with which a serializer wrote a key or value: before the data, or in a header.</summary>
internal static class SchemaIdReader
{
    /// <summary>Returns whether the data names a schema.</summary>
    /// <param name="data">The data.</param>
    /// <param name="headers">The headers of the record.</param>
    /// <param name="isKey">Whether the data is the key.</param>
    /// <param name="id">The id.</param>
    /// <param name="afterId">What follows the id. For Protobuf it begins with the position of the message type.</param>
    /// <param name="isInHeader">Whether the id is in a header, so that the data has nothing but the content.</param>
    public static bool TryRead(
        NullableBytes data,
        RecordHeaders headers,
        bool isKey,
        out SchemaIdentifier id,
        out ReadOnlyMemory<byte> afterId,
        out bool isInHeader
    )
    {
        (id, afterId, isInHeader) = (default, data.Memory, false);
        if (!data.HasValue)
            return false;
        foreach (RecordHeader header in headers)
        {
            if (!header.Key.Span.SequenceEqual(isKey ? "__key_schema_id"u8 : "__value_schema_id"u8))
                continue;
            (afterId, isInHeader) = (header.Value.Memory, true);
            return TryRead(ref afterId, out id);
        }

        // Ids begin with 1. Numbers as keys often begin with five zeros.
        return data.Span is [0, _, _, _, _, ..] && TryRead(ref afterId, out id) && id.Id > 0;
    }

    private static bool TryRead(ref ReadOnlyMemory<byte> bytes, out SchemaIdentifier id)
    {
        try
        {
            id = SchemaIdentifier.Read(ref bytes);
            return true;
        }
        catch (FormatException)
        {
            id = default;
            return false;
        }
    }
}
