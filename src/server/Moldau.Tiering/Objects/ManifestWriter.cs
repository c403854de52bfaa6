using System.Buffers;
using System.Globalization;
using System.Text.Json;

namespace Moldau.Tiering.Objects;

/// <summary>Writes a manifest, with the properties in the order of Aiven's plugin.</summary>
internal static class ManifestWriter
{
    public static byte[] Write(SegmentManifest manifest)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(bytes);
        json.WriteStartObject();
        json.WriteString("version", "1");
        WriteChunks(json, manifest.Chunks);
        json.WriteStartObject("segmentIndexes");
        for (int i = 0; i < SegmentManifest.IndexNames.Length; i++)
            WriteIndex(json, SegmentManifest.IndexNames[i], manifest.Indexes[i]);
        json.WriteEndObject();
        json.WriteBoolean("compression", manifest.Chunks.IsCompressed);
        if (manifest.Segment is { } segment)
            WriteSegment(json, segment);
        json.WriteEndObject();
        json.Flush();
        return bytes.WrittenSpan.ToArray();
    }

    private static void WriteChunks(Utf8JsonWriter json, ChunkIndex chunks)
    {
        json.WriteStartObject("chunkIndex");
        json.WriteString("type", chunks.IsCompressed ? "variable" : "fixed");
        json.WriteNumber("originalChunkSize", chunks.ChunkBytes);
        json.WriteNumber("originalFileSize", chunks.LogBytes);
        if (chunks.IsCompressed)
        {
            int[] sizes = [.. Enumerable.Range(0, chunks.Count).Select(chunks.StoredSizeOf)];
            json.WriteBase64String("transformedChunks", ChunkSizes.Encode(sizes));
        }
        else
        {
            json.WriteNumber("transformedChunkSize", chunks.ChunkBytes);
            json.WriteNumber("finalTransformedChunkSize", chunks.SizeOf(Math.Max(0, chunks.Count - 1)));
        }

        json.WriteEndObject();
    }

    private static void WriteIndex(Utf8JsonWriter json, string name, IndexRange? index)
    {
        if (index is not { } range)
        {
            json.WriteNull(name);
            return;
        }

        json.WriteStartObject(name);
        json.WriteNumber("position", range.Position);
        json.WriteNumber("size", range.SizeBytes);
        json.WriteEndObject();
    }

    private static void WriteSegment(Utf8JsonWriter json, RemoteSegment segment)
    {
        json.WriteStartObject("remoteLogSegmentMetadata");
        json.WriteStartObject("remoteLogSegmentId");
        json.WriteStartObject("topicIdPartition");
        json.WriteString("topicId", segment.Partition.TopicId.ToString());
        json.WriteStartObject("topicPartition");
        json.WriteString("topic", segment.Partition.Topic);
        json.WriteNumber("partition", segment.Partition.Partition);
        json.WriteEndObject();
        json.WriteEndObject();
        json.WriteString("id", segment.Id.ToString());
        json.WriteEndObject();
        json.WriteNumber("startOffset", segment.StartOffset);
        json.WriteNumber("endOffset", segment.EndOffset);
        json.WriteNumber("maxTimestampMs", segment.MaxTimestampMs);
        json.WriteNumber("brokerId", segment.BrokerId);
        json.WriteNumber("eventTimestampMs", segment.EventTimeMs);
        json.WriteStartObject("segmentLeaderEpochs");
        foreach (SegmentEpoch epoch in segment.Epochs)
            json.WriteNumber(epoch.Epoch.ToString(CultureInfo.InvariantCulture), epoch.StartOffset);
        json.WriteEndObject();
        json.WriteBoolean("txnIdxEmpty", segment.IsTransactionIndexEmpty);
        json.WriteEndObject();
    }
}
