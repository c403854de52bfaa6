using System.Text;

namespace Moldau.Tiering.Objects;

/// <summary>Represents what Aiven's plugin notes in the metadata of a segment: tagged fields as in Kafka's messages.</summary>
/// <param name="RemoteSizeBytes">The size of the segment's objects together (tag 0).</param>
/// <param name="ObjectPrefix">The <c>key.prefix</c> at the time of the copy (tag 1).</param>
/// <param name="ObjectKey">The key of the objects, without prefix and suffix (tag 2).</param>
public readonly record struct CustomMetadata(long? RemoteSizeBytes, string? ObjectPrefix, string? ObjectKey)
{
    /// <summary>Reads the fields, and skips unknown ones.</summary>
    /// <exception cref="InvalidDataException">The bytes are not tagged fields.</exception>
    public static CustomMetadata Parse(byte[]? bytes)
    {
        if (bytes is not { Length: > 0 })
            return default;
        try
        {
            using var reader = new BinaryReader(new MemoryStream(bytes));
            CustomMetadata found = default;
            for (uint left = (uint)reader.Read7BitEncodedInt(); left > 0; left--)
                found = ReadField(reader, found);
            return found;
        }
        catch (Exception failure) when (failure is EndOfStreamException or FormatException)
        {
            throw new InvalidDataException("the custom metadata is damaged, or not that of Aiven's plugin", failure);
        }
    }

    /// <summary>Returns the encoded fields; null if none is set.</summary>
    public byte[]? ToBytes()
    {
        // The size is zigzag-encoded, and never negative.
        byte[]?[] fields = [RemoteSizeBytes is { } size ? Varint(size << 1) : null, Text(ObjectPrefix), Text(ObjectKey)];
        List<byte> bytes = [0];
        for (byte tag = 0; tag < fields.Length; tag++)
        {
            if (fields[tag] is not { } field)
                continue;
            bytes[0]++;
            bytes.AddRange([tag, .. Varint(field.Length), .. field]);
        }

        return bytes[0] == 0 ? null : [.. bytes];
    }

    private static CustomMetadata ReadField(BinaryReader reader, CustomMetadata found)
    {
        int tag = reader.Read7BitEncodedInt();
        using var field = new BinaryReader(new MemoryStream(Take(reader, reader.Read7BitEncodedInt())));
        return tag switch
        {
            0 => found with { RemoteSizeBytes = field.Read7BitEncodedInt64() >>> 1 },
            1 => found with { ObjectPrefix = ReadText(field) },
            2 => found with { ObjectKey = ReadText(field) },
            _ => found,
        };
    }

    private static string ReadText(BinaryReader field) => Encoding.UTF8.GetString(Take(field, field.Read7BitEncodedInt() - 1));

    private static byte[] Take(BinaryReader reader, int count) =>
        count >= 0 && count <= reader.BaseStream.Length - reader.BaseStream.Position
            ? reader.ReadBytes(count)
            : throw new EndOfStreamException();

    private static byte[] Varint(long value)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write7BitEncodedInt64(value);
        return bytes.ToArray();
    }

    private static byte[]? Text(string? text) =>
        text is null ? null : [.. Varint(Encoding.UTF8.GetByteCount(text) + 1), .. Encoding.UTF8.GetBytes(text)];
}
