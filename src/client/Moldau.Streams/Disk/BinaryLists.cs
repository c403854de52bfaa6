namespace Moldau.Streams.Disk;

/// <summary>Reads and writes lists with their length, in manifests and in the data of rebalances.</summary>
internal static class BinaryLists
{
    public static byte[] Write(Action<BinaryWriter> write)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        write(writer);
        return bytes.ToArray();
    }

    public static void WriteList<T>(this BinaryWriter writer, IReadOnlyCollection<T> items, Action<T> write)
    {
        writer.Write7BitEncodedInt(items.Count);
        foreach (T item in items)
            write(item);
    }

    /// <exception cref="EndOfStreamException">The list is longer than the remaining bytes.</exception>
    public static T[] ReadList<T>(this BinaryReader reader, Func<T> read)
    {
        int count = reader.Read7BitEncodedInt();
        if (count < 0 || count > reader.BaseStream.Length - reader.BaseStream.Position)
            throw new EndOfStreamException($"a list has {count} items, which are more than the remaining bytes");
        var items = new T[count];
        for (int i = 0; i < count; i++)
            items[i] = read();
        return items;
    }
}
