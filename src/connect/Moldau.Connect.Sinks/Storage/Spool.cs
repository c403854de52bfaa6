using Microsoft.Win32.SafeHandles;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>
/// Keeps encoded records in a temporary file when memory is short. Writing their files early instead would make the files' ends depend on the
/// load, and a rewind could then not make the same files. The file has no name, so a crash leaves nothing behind.
/// </summary>
internal sealed class Spool : IDisposable
{
    private const int BlockBytes = 16 << 10;

    private readonly Stack<int> free = [];
    private SafeFileHandle? file;
    private int blocks;

    /// <summary>Stores bytes, and returns the blocks that have them.</summary>
    /// <exception cref="IOException">The temporary folder is full or missing.</exception>
    public int[] Write(ReadOnlySpan<byte> bytes)
    {
        file ??= Create();
        int[] used = new int[(bytes.Length + BlockBytes - 1) / BlockBytes];
        for (int i = 0; i < used.Length; i++)
        {
            used[i] = free.TryPop(out int block) ? block : blocks++;
            RandomAccess.Write(file, bytes[(i * BlockBytes)..Math.Min(bytes.Length, (i + 1) * BlockBytes)], (long)used[i] * BlockBytes);
        }
        return used;
    }

    public void Read(int[] used, Span<byte> target)
    {
        for (int i = 0; i < used.Length; i++)
        {
            Span<byte> part = target[(i * BlockBytes)..Math.Min(target.Length, (i + 1) * BlockBytes)];
            if (RandomAccess.Read(file!, part, (long)used[i] * BlockBytes) != part.Length)
                throw new IOException("the temporary file is shorter than what was written to it");
        }
    }

    public void Release(int[] used)
    {
        Array.ForEach(used, free.Push);
        if (free.Count == blocks)
            Dispose();
    }

    public void Dispose()
    {
        file?.Dispose();
        file = null;
        blocks = 0;
        free.Clear();
    }

    private static SafeFileHandle Create()
    {
        string path = Path.GetTempFileName();
        SafeFileHandle created = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete);
        File.Delete(path);
        return created;
    }
}
