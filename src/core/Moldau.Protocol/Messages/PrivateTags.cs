using System.Runtime.InteropServices;
using System.Text;

namespace Moldau.Protocol.Messages;

/// <summary>Decodes and encodes private fields among the unknown tags, for the generated properties.</summary>
internal static class PrivateTags
{
    public delegate T Reader<T>(ref WireReader reader);

    /// <summary>Returns the data of a tag; null if it is absent.</summary>
    public static byte[]? Find(List<UnknownTag>? tags, int tag)
    {
        foreach (UnknownTag each in CollectionsMarshal.AsSpan(tags))
        {
            if (each.Tag == tag)
                return each.Data;
        }

        return null;
    }

    /// <summary>Returns the value of a tag; null if it is absent or malformed. Bytes after the value are left for later releases.</summary>
    public static T? Decode<T>(List<UnknownTag>? tags, int tag, Reader<T> read)
    {
        if (Find(tags, tag) is not { } data)
            return default;
        try
        {
            var reader = new WireReader(data);
            return read(ref reader);
        }
        catch (WireFormatException)
        {
            return default;
        }
    }

    public static byte[] Encode<T>(T value, Action<WireWriter, T> write)
    {
        using var writer = new WireWriter();
        write(writer, value);
        return writer.ToArray();
    }

    /// <summary>Returns tags in ascending order, of which one has new data or is removed. Two messages may share the given list.</summary>
    public static List<UnknownTag>? With(List<UnknownTag>? tags, int tag, byte[]? data)
    {
        if (data is null && Find(tags, tag) is null)
            return tags;
        List<UnknownTag> changed = [];
        foreach (UnknownTag each in CollectionsMarshal.AsSpan(tags))
        {
            if (each.Tag != tag)
                changed.Add(each);
        }

        if (data is not null)
            changed.Add(new UnknownTag(tag, data));
        changed.Sort(static (left, right) => left.Tag.CompareTo(right.Tag));
        return changed.Count > 0 ? changed : null;
    }

    public static string ReadText(this ref WireReader reader) => Encoding.UTF8.GetString(reader.ReadRaw(reader.Remaining).Span);

    public static void WriteText(this WireWriter writer, string text) => writer.WriteRaw(Encoding.UTF8.GetBytes(text));

    /// <summary>Reads as many elements as a compact length says, or up to the end of the field.</summary>
    public static List<T> ReadList<T>(this ref WireReader reader, bool isCounted, Reader<T> read)
    {
        List<T> items = [];
        int count = isCounted ? reader.ReadCount(compact: true) : 0;
        while (isCounted ? items.Count < count : reader.Remaining > 0)
            items.Add(read(ref reader));
        return items;
    }

    public static void WriteList<T>(this WireWriter writer, IReadOnlyList<T> items, bool isCounted, Action<WireWriter, T> write)
    {
        if (isCounted)
            writer.WriteCount(items.Count, compact: true);
        foreach (T item in items)
            write(writer, item);
    }
}
