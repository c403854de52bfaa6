using System.Buffers.Binary;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Runtime;

namespace Moldau.Mirroring.Service.Copying;

/// <summary>Finds the schema ids with which keys and values begin, in Confluent's wire format.</summary>
internal static class SchemaIds
{
    /// <summary>The ids that are listed for a partition. Binary data can look like any id.</summary>
    public const int CountMax = 32;

    /// <summary>Returns the first distinct ids in the batches of some responses.</summary>
    public static int[] In(IEnumerable<ReadOnlyMemory<byte>> responses, int most)
    {
        HashSet<int> ids = [];
        using DecompressionLimit limit = DecompressionLimit.Enter(DecompressionMemory.UnleasedBytes);
        foreach (ReadOnlyMemory<byte> batches in responses)
        {
            for (var walk = new RecordBatchEnumerator(batches.Span); ids.Count < most && walk.MoveNext(); )
            {
                if (!walk.Current.IsControl)
                    AddFrom(batches.Slice(walk.Position, walk.CurrentBytes.Length), ids);
            }
        }

        return [.. ids.Take(most)];
    }

    private static void AddFrom(ReadOnlyMemory<byte> batch, HashSet<int> ids)
    {
        try
        {
            foreach (Record record in RecordReader.Open(batch))
            {
                Add(record.Value.Span);
                Add(record.Key.Span);
            }
        }
        catch (Exception unread) when (unread is DecompressionLimitException or RecordFormatException)
        {
            // The ids of such a batch stay unknown. Whether it is copied depends only on its checksum.
        }

        void Add(ReadOnlySpan<byte> data)
        {
            if (data is [0, _, _, _, _, ..] && BinaryPrimitives.ReadInt32BigEndian(data[1..]) is > 0 and var id)
                ids.Add(id);
        }
    }
}
