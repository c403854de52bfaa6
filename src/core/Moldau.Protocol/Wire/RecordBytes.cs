namespace Moldau.Protocol;

/// <summary>
/// The wire type <c>records</c>: record batches that are passed on without a copy. Either a slice of the frame in which they arrived, a
/// region of a log file (sent with sendfile), or null.
/// </summary>
public readonly struct RecordBytes
{
    private readonly bool present;

    /// <summary>
    /// Initializes a field with batches in memory. The memory belongs to the owner of the frame and is valid as long as the frame.
    /// </summary>
    public RecordBytes(ReadOnlyMemory<byte> memory)
    {
        Memory = memory;
        Length = memory.Length;
        present = true;
    }

    /// <summary>Initializes a field with batches in a file.</summary>
    public RecordBytes(FileRegion region)
    {
        Region = region;
        Length = region.Length;
        present = true;
    }

    /// <summary>Gets the null field (length -1 on the wire).</summary>
    public static RecordBytes Null => default;

    /// <summary>Gets an empty field.</summary>
    public static RecordBytes Empty => new(ReadOnlyMemory<byte>.Empty);

    /// <summary>Gets whether the field is null.</summary>
    public bool IsNull => !present;

    /// <summary>Gets the length in bytes; 0 if the field is null.</summary>
    public int Length { get; }

    /// <summary>Gets the bytes if they are in memory; empty otherwise.</summary>
    public ReadOnlyMemory<byte> Memory { get; }

    /// <summary>Gets the file region if the bytes are in a file.</summary>
    public FileRegion? Region { get; }

    /// <summary>
    /// Returns the bytes, read from the file if necessary. For clients, tools and tests; the data path of a node never copies records.
    /// </summary>
    public ReadOnlyMemory<byte> ToMemory() => Region is { } region ? region.ReadAll() : Memory;
}

/// <summary>A range of a file that is sent without changes.</summary>
/// <param name="File">The file, kept open until <see cref="IRegionFile.Release"/>.</param>
/// <param name="Position">Position of the first byte.</param>
/// <param name="Length">Length in bytes. The range lies within the file.</param>
public readonly record struct FileRegion(IRegionFile File, long Position, int Length)
{
    /// <summary>Reads the whole region.</summary>
    public byte[] ReadAll()
    {
        byte[] bytes = new byte[Length];
        ReadInto(bytes);
        return bytes;
    }

    /// <summary>Fills the target from the beginning of the region.</summary>
    /// <exception cref="EndOfStreamException">The file ends before the target is full.</exception>
    public void ReadInto(Span<byte> target)
    {
        int read = 0;
        while (read < target.Length)
        {
            int count = Read(Position + read, target[read..]);
            if (count == 0)
                throw new EndOfStreamException($"file ends {target.Length - read} bytes before the end of the region");
            read += count;
        }
    }

    /// <summary>Fills the target as <see cref="ReadInto"/> does. Returns false instead of waiting for the disk.</summary>
    internal bool TryReadCached(Span<byte> target)
    {
        int count;
        try
        {
            count = File.ReadCached(Position, target);
        }
        catch (IOException failure)
        {
            File.ReadFailed(failure);
            throw;
        }

        if (count >= 0 && count < target.Length)
            ReadInto(target);
        return count >= 0;
    }

    /// <summary>
    /// Reads from the file at a position. The owner of the file learns of a failure: the client that the bytes are sent to cannot be told.
    /// </summary>
    internal int Read(long position, Span<byte> target)
    {
        try
        {
            return File.Read(position, target);
        }
        catch (IOException failure)
        {
            File.ReadFailed(failure);
            throw;
        }
    }
}

/// <summary>A file of which regions can be sent.</summary>
public interface IRegionFile
{
    /// <summary>Gets the handle for sendfile, or null for a simulated file, which is read through <see cref="Read"/> instead.</summary>
    Microsoft.Win32.SafeHandles.SafeFileHandle? Handle { get; }

    /// <summary>Reads at a position. Returns the number of bytes read, 0 at the end of the file.</summary>
    int Read(long position, Span<byte> target);

    /// <summary>Reads as <see cref="Read"/> does, but returns -1 instead of waiting for the disk, where the system can tell that.</summary>
    int ReadCached(long position, Span<byte> target) =>
        PageCache.TryRead(Handle, position, target) switch
        {
            PageCacheRead.Done => target.Length,
            PageCacheRead.Missing => -1,
            _ => Read(position, target),
        };

    /// <summary>
    /// Runs a read that waits for the disk on threads for this disk, so that one that hangs delays no reads from others. Null if there are
    /// none.
    /// </summary>
    Task? RunRead(Action read) => null;

    /// <summary>Called when a region could not be read while it was being sent. No lock is held.</summary>
    void ReadFailed(IOException failure) { }

    /// <summary>
    /// Releases the reference that keeps the file open for a region. Called once for each region, after it has been sent or dropped.
    /// </summary>
    void Release();
}
