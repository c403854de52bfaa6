using System.Buffers.Binary;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Transport;

namespace Moldau.Mirroring.Hosting.Copying;

/// <summary>Finds the schema ids with which keys and values begin, in Confluent's wire format.</summary>
internal static class SchemaIds
{
    /// <summary>The ids that are listed for a partition. Binary data can look like any id.</summary>
    public const int CountMax = 32;

    /// <summary>Returns the first distinct ids in batches.</summary>
    public static List<int> In(ReadOnlyMemory<byte> batches)
    {
        List<int> ids = [];
        using DecompressionLimit limit = DecompressionLimit.Enter(DecompressionMemory.UnleasedBytes);
        for (var walk = new RecordBatchEnumerator(batches.Span); ids.Count < CountMax && walk.MoveNext(); )
        {
            if (walk.Current.IsControl)
                continue;
            try
            {
                foreach (Record record in RecordReader.Open(batches.Slice(walk.Position, walk.CurrentBytes.Length)))
                {
                    Add(record.Value.Span);
                    Add(record.Key.Span);
                }
            }
            catch (Exception unread) when (unread is DecompressionLimitException or RecordFormatException)
            {
                // The batch is copied all the same, and the status reports the registry's failure without these ids.
            }
        }

        return ids;

        void Add(ReadOnlySpan<byte> data)
        {
            int id = data is [0, _, _, _, _, ..] ? BinaryPrimitives.ReadInt32BigEndian(data[1..]) : 0;
            if (id > 0 && ids.Count < CountMax && !ids.Contains(id))
                ids.Add(id);
        }
    }
}
