namespace Moldau.Protocol.Messages;

/// <summary>
/// A tagged field that the schema does not contain. It is kept and written back, as Kafka does with fields of later versions (KIP-482).
/// </summary>
/// <param name="Tag">The tag.</param>
/// <param name="Data">The encoded field.</param>
public readonly record struct UnknownTag(int Tag, byte[] Data);

/// <summary>Reads and writes unknown tagged fields for generated messages.</summary>
internal static class TagSection
{
    /// <summary>Reads a tagged section of a struct that has no tagged fields.</summary>
    public static List<UnknownTag>? ReadUnknownTags(this ref WireReader reader)
    {
        List<UnknownTag>? tags = null;
        for (uint n = reader.ReadUnsignedVarint(); n > 0; n--)
            Keep(ref tags, ref reader, reader.ReadTag(out int size), size);
        return tags;
    }

    public static int ReadTag(this ref WireReader reader, out int size)
    {
        int tag = (int)reader.ReadUnsignedVarint();
        size = (int)reader.ReadUnsignedVarint();
        return tag;
    }

    public static void Keep(ref List<UnknownTag>? tags, ref WireReader reader, int tag, int size) =>
        (tags ??= []).Add(new UnknownTag(tag, reader.ReadRaw(size).ToArray()));

    /// <summary>Writes a tagged section of a struct that has no tagged fields.</summary>
    public static void WriteTags(this WireWriter writer, List<UnknownTag>? tags)
    {
        writer.WriteUnsignedVarint((uint)(tags?.Count ?? 0));
        int next = 0;
        writer.WriteTagsBelow(tags, int.MaxValue, ref next);
    }

    /// <summary>Writes the unknown tags with a number below <paramref name="known"/>, starting at index <paramref name="next"/>.</summary>
    public static void WriteTagsBelow(this WireWriter writer, List<UnknownTag>? tags, int known, ref int next)
    {
        if (tags is null)
            return;
        // int.MaxValue means all remaining tags. No schema uses it as a tag, but bytes on the wire may.
        for (; next < tags.Count && (tags[next].Tag < known || known == int.MaxValue); next++)
        {
            (int tag, byte[] data) = tags[next];
            if (tag < 0 || (next > 0 && tags[next - 1].Tag >= tag))
                throw new MessageVersionException($"unknown tag {tag} is not in ascending order");
            writer.WriteUnsignedVarint((uint)tag);
            writer.WriteUnsignedVarint((uint)data.Length);
            writer.WriteRaw(data);
        }

        if (next < tags.Count && tags[next].Tag == known && known != int.MaxValue)
            throw new MessageVersionException($"tag {known} of the schema is among the unknown tags");
    }

    /// <summary>Throws if there are unknown tags and the version has no tagged sections.</summary>
    public static void RefuseTags(List<UnknownTag>? tags, string name, short version)
    {
        if (tags is { Count: > 0 })
            throw new MessageVersionException($"{name} v{version} has no tagged fields");
    }
}
