namespace Moldau.Testing.Disks;

/// <summary>Holds the bytes of a file in pages, so that a hole, such as the unused end of an index, takes no memory. Thread-safe.</summary>
internal sealed class MemoryFileContent
{
    private const int PageBytes = 4096;

    private readonly Lock gate = new();
    private byte[]?[] pages = [];
    private long length;

    /// <summary>Gets or sets the time of the last modification.</summary>
    public DateTimeOffset Modified { get; set; }

    public long Length
    {
        get
        {
            lock (gate)
                return length;
        }
    }

    public int Read(long position, Span<byte> target)
    {
        lock (gate)
        {
            int count = (int)Math.Clamp(length - position, 0, target.Length);
            for (int done = 0, chunk; done < count; done += chunk)
            {
                (long page, long start) = Math.DivRem(position + done, PageBytes);
                chunk = (int)Math.Min(PageBytes - start, count - done);
                Span<byte> part = target.Slice(done, chunk);
                if (page < pages.Length && pages[page] is { } bytes)
                    bytes.AsSpan((int)start, chunk).CopyTo(part);
                else
                    part.Clear();
            }

            return count;
        }
    }

    public void Write(long position, ReadOnlySpan<byte> source)
    {
        lock (gate)
        {
            for (int done = 0, chunk; done < source.Length; done += chunk)
            {
                (long page, long start) = Math.DivRem(position + done, PageBytes);
                chunk = (int)Math.Min(PageBytes - start, source.Length - done);
                source.Slice(done, chunk).CopyTo(Page(page).AsSpan((int)start));
            }

            length = Math.Max(length, position + source.Length);
        }
    }

    public void SetLength(long value)
    {
        lock (gate)
        {
            length = value;
            long kept = (value + PageBytes - 1) / PageBytes;
            if (kept < pages.Length)
                Array.Resize(ref pages, (int)kept);
            // Bytes beyond the end read as zeros when the file grows again.
            if (value % PageBytes is > 0 and var end && kept <= pages.Length && pages[kept - 1] is { } last)
                last.AsSpan((int)end).Clear();
        }
    }

    private byte[] Page(long number)
    {
        if (number >= pages.Length)
            Array.Resize(ref pages, (int)Math.Max(number + 1, Math.Min(pages.Length * 2L, number + 4096)));
        return pages[number] ??= new byte[PageBytes];
    }
}
