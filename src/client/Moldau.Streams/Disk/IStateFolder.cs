namespace Moldau.Streams.Disk;

/// <summary>Represents the files of one instance. Thread-safe. Calls block, and fail with an <see cref="IOException"/>.</summary>
/// <remarks>
/// Names are never flushed, for which .NET has no call. A power cut then leaves an earlier manifest with its tables, or one whose tables are
/// missing. The first is a valid state, and the second is found and restored.
/// </remarks>
internal interface IStateFolder : IDisposable
{
    /// <summary>Gets the path, for messages.</summary>
    string Name { get; }

    IReadOnlyList<string> List();

    /// <summary>Creates an empty file for reading and writing, instead of an existing one.</summary>
    IStateFile Create(string name);

    /// <summary>Opens a file for reading.</summary>
    /// <exception cref="FileNotFoundException">It does not exist.</exception>
    IStateFile Open(string name);

    /// <summary>Renames a closed file atomically, and replaces an existing one.</summary>
    void Rename(string from, string to);

    /// <summary>Deletes a closed file, which need not exist.</summary>
    void Delete(string name);
}

/// <summary>Represents a file that is written once, and then read by several threads.</summary>
internal interface IStateFile : IDisposable
{
    long Length { get; }

    /// <summary>Returns the number of bytes that were read, which is lower than requested only at the end of the file.</summary>
    int Read(long position, Span<byte> target);

    void Write(long position, ReadOnlySpan<byte> source);

    /// <summary>Makes the content durable.</summary>
    void Flush();
}
