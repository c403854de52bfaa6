using System.Globalization;
using System.Text.Json;
using Moldau.Protocol;

namespace Moldau.Tiering.Objects;

/// <summary>Reads a manifest. Every size is checked, since readers of the segment allocate by them.</summary>
internal static class ManifestReader
{
    public static SegmentManifest Read(ReadOnlyMemory<byte> json)
    {
        if (json.Length > SegmentManifest.BytesMax)
            throw new InvalidDataException($"the manifest has {json.Length} bytes, above the limit of {SegmentManifest.BytesMax}");
        try
        {
            using var document = JsonDocument.Parse(json);
            return Read(document.RootElement);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // An invalid escape in a name is noticed only when names are compared.
            throw new InvalidDataException($"the manifest is not JSON: {failure.Message}", failure);
        }
    }

    public static bool IsEncrypted(ReadOnlyMemory<byte> json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return IsEncrypted(document.RootElement);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or InvalidDataException)
        {
            return false;
        }
    }

    private static bool IsEncrypted(JsonElement root) => Optional(root, "encryption") is not null;

    private static SegmentManifest Read(JsonElement root)
    {
        if (Text(root, "version") != "1")
            throw new InvalidDataException("the manifest has a version other than 1");
        if (IsEncrypted(root))
        {
            throw new InvalidDataException(
                "the segment is encrypted (rsm.config.encryption.enabled), and Moldau cannot decrypt it. Read it with Apache Kafka"
            );
        }

        bool isCompressed = Optional(root, "compression")?.ValueKind switch
        {
            JsonValueKind.True => true,
            JsonValueKind.False => false,
            _ => throw Lacks("compression", "true or false"),
        };
        ChunkIndex chunks = ReadChunks(Child(root, "chunkIndex"), isCompressed);
        JsonElement indexes = Child(root, "segmentIndexes");
        return new SegmentManifest(
            chunks,
            [.. SegmentManifest.IndexNames.Select(name => ReadIndex(indexes, name))],
            TryReadSegment(root, chunks.LogBytes)
        );
    }

    private static ChunkIndex ReadChunks(JsonElement index, bool isCompressed)
    {
        string type = isCompressed ? "variable" : "fixed";
        if (Text(index, "type") != type)
            throw Lacks("type", $"\"{type}\"");
        int chunkBytes = Size(index, "originalChunkSize"),
            logBytes = Size(index, "originalFileSize");
        if (isCompressed)
        {
            string text = Text(index, "transformedChunks");
            byte[] frame = new byte[text.Length];
            return Convert.TryFromBase64String(text, frame, out int length)
                ? ChunkIndex.Compressed(chunkBytes, logBytes, ChunkSizes.Decode(frame.AsSpan(0, length)))
                : throw Lacks("transformedChunks", "Base64");
        }

        var plain = ChunkIndex.Plain(chunkBytes, logBytes);
        int lastBytes = plain.SizeOf(Math.Max(0, plain.Count - 1));
        return Size(index, "transformedChunkSize") == chunkBytes && Size(index, "finalTransformedChunkSize") == lastBytes
            ? plain
            : throw new InvalidDataException("the chunks are stored with other sizes, although they are neither compressed nor encrypted");
    }

    private static IndexRange? ReadIndex(JsonElement indexes, string name)
    {
        if (Optional(indexes, name) is { } index)
            return new IndexRange(Size(index, "position"), Size(index, "size"));
        // Without this property, aborted records would be taken for committed ones.
        return indexes.TryGetProperty(name, out _) ? null : throw Lacks(name, "an object or null");
    }

    // The plugin never reads this part, so a segment is readable whatever it contains.
    private static RemoteSegment? TryReadSegment(JsonElement root, int logBytes)
    {
        try
        {
            return Optional(root, "remoteLogSegmentMetadata") is { } segment ? ReadSegment(segment, logBytes) : null;
        }
        catch (Exception failure) when (failure is InvalidDataException or InvalidOperationException)
        {
            return null;
        }
    }

    private static RemoteSegment ReadSegment(JsonElement segment, int logBytes)
    {
        JsonElement id = Child(segment, "remoteLogSegmentId"),
            topic = Child(id, "topicIdPartition"),
            partition = Child(topic, "topicPartition");
        return new RemoteSegment
        {
            Partition = new RemotePartition(Id(topic, "topicId"), Text(partition, "topic"), Size(partition, "partition")),
            Id = Id(id, "id"),
            StartOffset = Number(segment, "startOffset"),
            EndOffset = Number(segment, "endOffset"),
            MaxTimestampMs = Number(segment, "maxTimestampMs"),
            SizeBytes = logBytes,
            Epochs = [.. Child(segment, "segmentLeaderEpochs").EnumerateObject().Select(ReadEpoch)],
            BrokerId = (int)Number(segment, "brokerId"),
            EventTimeMs = Number(segment, "eventTimestampMs"),
            IsTransactionIndexEmpty = Optional(segment, "txnIdxEmpty")?.ValueKind == JsonValueKind.True,
        };
    }

    private static SegmentEpoch ReadEpoch(JsonProperty epoch) =>
        int.TryParse(epoch.Name, CultureInfo.InvariantCulture, out int number) && epoch.Value.TryGetInt64(out long offset)
            ? new SegmentEpoch(number, offset)
            : throw Lacks("segmentLeaderEpochs", "offsets by epoch");

    private static JsonElement? Optional(JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object
        && parent.TryGetProperty(name, out JsonElement value)
        && value.ValueKind != JsonValueKind.Null
            ? value
            : null;

    private static JsonElement Child(JsonElement parent, string name) =>
        Optional(parent, name) is { ValueKind: JsonValueKind.Object } child ? child : throw Lacks(name, "an object");

    private static string Text(JsonElement parent, string name)
    {
        try
        {
            return Optional(parent, name)?.GetString() ?? throw Lacks(name, "a string");
        }
        catch (InvalidOperationException)
        {
            // Another kind of value, or bytes that are not UTF-8.
            throw Lacks(name, "a string");
        }
    }

    private static long Number(JsonElement parent, string name) =>
        Optional(parent, name) is { ValueKind: JsonValueKind.Number } value && value.TryGetInt64(out long number)
            ? number
            : throw Lacks(name, "an integer");

    private static int Size(JsonElement parent, string name) =>
        Number(parent, name) is >= 0 and <= int.MaxValue and var size ? (int)size : throw Lacks(name, $"a number from 0 to {int.MaxValue}");

    private static Uuid Id(JsonElement parent, string name) =>
        Uuid.TryParse(Text(parent, name), out Uuid id) ? id : throw Lacks(name, "an id");

    private static InvalidDataException Lacks(string name, string expected) => new($"\"{name}\" in the manifest must be {expected}");
}
