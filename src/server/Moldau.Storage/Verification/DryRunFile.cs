using System.Buffers;
using Microsoft.Win32.SafeHandles;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;

namespace Moldau.Storage.Verification;

/// <summary>
/// Contains the content of a file in a dry run: pages that were written, and the file on the disk up to the shortest length that the file
/// had.
/// </summary>
internal sealed class DryRunContent(string? source, long length)
{
    /// <summary>Gets the file on the disk with the data that was not written; null for a file that was created in the run.</summary>
    public string? Source => source;

    /// <summary>Gets the pages that were written, by their number.</summary>
    public Dictionary<long, byte[]> Pages { get; } = [];

    public long Length { get; set; } = length;

    /// <summary>Gets or sets whether the file was written.</summary>
    public bool IsWritten { get; set; }

    /// <summary>Gets or sets the shortest length that the file had.</summary>
    public long SourceBytes { get; set; } = length;
}

/// <summary>Represents an open file of a dry run. Reads and changes its content under the lock of the file system.</summary>
internal sealed class DryRunFile(DryRunFileSystem owner, DryRunContent content, IFile? disk) : IFile
{
    private const int PageBytes = 4096;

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
        using Lock.Scope held = owner.Gate.EnterScope();
        int wanted = (int)Math.Clamp(content.Length - position, 0, target.Length);
        foreach ((long page, int inPage, Range part) in PagesOf(position, wanted))
        {
            if (content.Pages.TryGetValue(page, out byte[]? written))
                written.AsSpan(inPage, target[part].Length).CopyTo(target[part]);
            else
                ReadDisk(page * PageBytes + inPage, target[part]);
        }

        return wanted;
    }

    public void Write(long position, ReadOnlySpan<byte> source)
    {
        using Lock.Scope held = owner.Gate.EnterScope();
        // Recovery writes again what it finds. That would fill the memory, and look like a change.
        using IMemoryOwner<byte> buffer = MemoryPool<byte>.Shared.Rent(source.Length);
        Span<byte> present = buffer.Memory.Span[..source.Length];
        if (source.SequenceEqual(present[..Read(position, present)]))
            return;
        content.IsWritten = true;
        foreach ((long page, int inPage, Range part) in PagesOf(position, source.Length))
            source[part].CopyTo(Page(page).AsSpan(inPage));
        content.Length = Math.Max(content.Length, position + source.Length);
    }

    public void SetLength(long length)
    {
        using Lock.Scope held = owner.Gate.EnterScope();
        if (length < content.Length)
        {
            foreach (long page in content.Pages.Keys.Where(page => page * PageBytes >= length).ToArray())
                content.Pages.Remove(page);
            if (content.Pages.TryGetValue(length / PageBytes, out byte[]? last))
                last.AsSpan((int)(length % PageBytes)).Clear();
            content.SourceBytes = Math.Min(content.SourceBytes, length);
        }

        content.Length = length;
    }

    public void Flush() { }

    public void Dispose() => disk?.Dispose();

    // Splits a read or write at the borders of pages. Each part is a range of the caller's buffer.
    private static IEnumerable<(long Page, int InPage, Range Part)> PagesOf(long position, int bytes)
    {
        for (int from = 0, to; from < bytes; from = to)
        {
            (long page, long inPage) = Math.DivRem(position + from, PageBytes);
            to = (int)Math.Min(bytes, from + PageBytes - inPage);
            yield return (page, (int)inPage, from..to);
        }
    }

    private byte[] Page(long page)
    {
        if (content.Pages.TryGetValue(page, out byte[]? known))
            return known;
        owner.CountPage();
        byte[] bytes = new byte[PageBytes];
        ReadDisk(page * PageBytes, bytes);
        content.Pages.Add(page, bytes);
        return bytes;
    }

    private void ReadDisk(long position, Span<byte> target)
    {
        int there = (int)Math.Clamp(content.SourceBytes - position, 0, target.Length);
        if (there > 0 && disk!.ReadFully(position, target[..there]) < there)
            throw new EndOfStreamException($"{content.Source}: the file became shorter while it was read");
        target[there..].Clear();
    }
}
