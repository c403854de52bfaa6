using System.Buffers;
using Microsoft.Win32.SafeHandles;
using Moldau.Storage.Files;

namespace Moldau.Storage.Verification;

/// <summary>
/// Contains the content of a file in a dry run: pages that were written, and the file on the disk up to the shortest length that the file
/// had.
/// </summary>
internal sealed class DryRunContent(DryRunFileSystem owner, string? source, long length)
{
    private const int PageBytes = 4096;
    private readonly Dictionary<long, byte[]> pages = [];

    /// <summary>Gets the file on the disk with the data that was not written; null for a file that was created in the run.</summary>
    public string? Source => source;

    public long Length { get; private set; } = length;

    /// <summary>Gets whether the file was written.</summary>
    public bool IsWritten { get; private set; }

    /// <summary>Gets the shortest length that the file had.</summary>
    public long SourceBytes { get; private set; } = length;

    public int Read(IFile? disk, long position, Span<byte> target)
    {
        int wanted = (int)Math.Min(target.Length, Math.Max(0, Length - position));
        for (int done = 0; done < wanted; )
        {
            long at = position + done,
                page = at / PageBytes;
            int inPage = (int)(at % PageBytes),
                bytes = Math.Min(wanted - done, PageBytes - inPage);
            Span<byte> part = target.Slice(done, bytes);
            if (pages.TryGetValue(page, out byte[]? written))
                written.AsSpan(inPage, bytes).CopyTo(part);
            else
                ReadDisk(disk, at, part);
            done += bytes;
        }

        return wanted;
    }

    public void Write(IFile? disk, long position, ReadOnlySpan<byte> bytes)
    {
        // Recovery writes again what it finds. That would fill the memory, and look like a change.
        using IMemoryOwner<byte> buffer = MemoryPool<byte>.Shared.Rent(bytes.Length);
        Span<byte> present = buffer.Memory.Span[..bytes.Length];
        if (bytes.SequenceEqual(present[..Read(disk, position, present)]))
            return;
        IsWritten = true;
        for (int done = 0; done < bytes.Length; )
        {
            long at = position + done,
                page = at / PageBytes;
            int inPage = (int)(at % PageBytes),
                count = Math.Min(bytes.Length - done, PageBytes - inPage);
            bytes.Slice(done, count).CopyTo(Page(disk, page).AsSpan(inPage, count));
            done += count;
        }

        Length = Math.Max(Length, position + bytes.Length);
    }

    public void SetLength(IFile? disk, long length)
    {
        if (length < Length)
        {
            foreach (long page in pages.Keys.Where(page => page * PageBytes >= length).ToArray())
                pages.Remove(page);
            if (length % PageBytes != 0 && pages.ContainsKey(length / PageBytes))
                Page(disk, length / PageBytes).AsSpan((int)(length % PageBytes)).Clear();
            SourceBytes = Math.Min(SourceBytes, length);
        }

        Length = length;
    }

    private byte[] Page(IFile? disk, long page)
    {
        if (pages.TryGetValue(page, out byte[]? known))
            return known;
        owner.CountPage();
        byte[] bytes = new byte[PageBytes];
        ReadDisk(disk, page * PageBytes, bytes);
        pages.Add(page, bytes);
        return bytes;
    }

    private void ReadDisk(IFile? disk, long position, Span<byte> target)
    {
        int there = (int)Math.Clamp(SourceBytes - position, 0, target.Length);
        if (there > 0 && disk!.ReadFully(position, target[..there]) < there)
            throw new EndOfStreamException($"{source}: the file became shorter while it was read");
        target[there..].Clear();
    }
}

/// <summary>Represents an open file of a dry run.</summary>
internal sealed class DryRunFile(DryRunFileSystem owner, DryRunContent content, IFile? disk) : IFile
{
    public SafeFileHandle? Handle => null;

    public long Length
    {
        get
        {
            lock (owner.Gate)
                return content.Length;
        }
    }

    public int Read(long position, Span<byte> target)
    {
        lock (owner.Gate)
            return content.Read(disk, position, target);
    }

    public void Write(long position, ReadOnlySpan<byte> source)
    {
        lock (owner.Gate)
            content.Write(disk, position, source);
    }

    public void SetLength(long length)
    {
        lock (owner.Gate)
            content.SetLength(disk, length);
    }

    public void Flush() { }

    public void Dispose() => disk?.Dispose();
}
