using System.Buffers.Binary;
using Moldau.Protocol.Batches;

namespace Moldau.Streams.Disk;

/// <summary>Reads and replaces small files that end with a checksum.</summary>
internal static class CheckedFile
{
    private const int BytesMax = 64 << 20;

    /// <summary>Returns the content; null if the file does not exist.</summary>
    /// <exception cref="StoreDamagedException">The checksum is wrong.</exception>
    public static byte[]? Read(IStateFolder folder, string name)
    {
        try
        {
            using IStateFile file = folder.Open(name);
            byte[] bytes = new byte[Math.Min(file.Length, BytesMax)];
            int length = file.Read(0, bytes) - sizeof(uint);
            return length > 0 && Crc32C.Compute(bytes.AsSpan(0, length)) == BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(length))
                ? bytes[..length]
                : throw new StoreDamagedException($"{name} has a wrong checksum");
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Replaces a file. A crash leaves the old or the new content.</summary>
    public static void Write(IStateFolder folder, string name, ReadOnlySpan<byte> content)
    {
        byte[] bytes = new byte[content.Length + sizeof(uint)];
        content.CopyTo(bytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(content.Length), Crc32C.Compute(content));
        using (IStateFile file = folder.Create(name + ".new"))
        {
            file.Write(0, bytes);
            file.Flush();
        }

        folder.Rename(name + ".new", name);
    }
}

/// <summary>Thrown when files of a store cannot be read. The store is then emptied, and restored from its topic.</summary>
internal sealed class StoreDamagedException(string message, Exception? inner = null) : Exception(message, inner);
