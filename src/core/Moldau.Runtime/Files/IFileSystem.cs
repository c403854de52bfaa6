using Moldau.Protocol;

namespace Moldau.Runtime.Files;

/// <summary>
/// Represents the disk as the log needs it: small, so that a simulated disk with power cuts can replace it. Reads and writes are
/// synchronous, since they reach the page cache only. A flush waits for the device: callers that must not block run it through
/// <see cref="IScheduler.RunBlocking"/>. Every failure is an <see cref="IOException"/>; a
/// <see cref="DiskException"/> tells its kind. Durability is that of Linux: file content survives a power cut after
/// <see cref="IFile.Flush"/>, and the creation, rename or deletion of a name after <see cref="FlushDirectory"/> of its folder.
/// </summary>
public interface IFileSystem
{
    /// <summary>Gets whether no file or folder can have one of the <see cref="DeviceNames"/>, as on Windows before version 11.</summary>
    bool ReservesDeviceNames => false;

    /// <summary>
    /// Gets whether open files cannot be deleted or replaced, nor their folders renamed, as on Windows. A node uses such a file system
    /// through <c>ReopeningFileSystem</c>.
    /// </summary>
    bool PinsOpenFiles => false;

    /// <summary>Opens a file. Throws <see cref="FileNotFoundException"/> if it is absent and the mode does not create it.</summary>
    IFile Open(string path, FileOpen mode);

    /// <summary>
    /// Opens an existing file for reads that come from the device and leave the page cache as it is, where the system allows that. Data
    /// that is appended later may not be seen. Used by one thread at a time.
    /// </summary>
    IFile OpenUncached(string path) => Open(path, FileOpen.Read);

    /// <summary>
    /// Opens an existing file for writes that bypass the page cache, where the system allows that. They must be whole blocks, from memory of
    /// <see cref="DirectFile.Allocate"/>. The file cannot be read.
    /// </summary>
    /// <param name="path">The path.</param>
    /// <param name="writesThrough">Whether each write is followed by a flush, so that the system may do both at once.</param>
    IFile OpenDirect(string path, bool writesThrough) => Open(path, FileOpen.ReadWrite);

    /// <summary>Returns the device that a folder is on; null if the system reports none.</summary>
    IBlockDevice? DeviceOf(string directory) => null;

    /// <summary>Returns the mounted file system that a folder is on; null if the folder is absent, or the system does not tell.</summary>
    Mount? MountOf(string directory) => null;

    /// <summary>
    /// Reads a whole file with fewer calls than opening it takes. Returns its length; -1 if the caller has to open it, because it is
    /// absent, fills the buffer or cannot be read, or because the system has no faster way.
    /// </summary>
    int TryReadSmall(string path, Span<byte> target) => -1;

    /// <summary>Returns whether a file exists.</summary>
    bool FileExists(string path);

    /// <summary>Returns whether a folder exists.</summary>
    bool DirectoryExists(string path);

    /// <summary>Returns the names of the files in a folder, without path, in ordinal order.</summary>
    IReadOnlyList<string> ListFiles(string directory);

    /// <summary>Returns the names of the folders in a folder, without path, in ordinal order.</summary>
    IReadOnlyList<string> ListDirectories(string directory);

    /// <summary>Creates a folder and its parents. Does nothing if the folder exists.</summary>
    void CreateDirectory(string path);

    /// <summary>Deletes a file. Does nothing if it is absent. Open files stay readable.</summary>
    void DeleteFile(string path);

    /// <summary>Deletes a folder and its content. Does nothing if it is absent.</summary>
    void DeleteDirectory(string path);

    /// <summary>Renames a file or folder atomically. An existing file of the new name is replaced.</summary>
    void Rename(string from, string to);

    /// <summary>Returns the length of a file.</summary>
    long FileLength(string path);

    /// <summary>Returns the time of the last modification, UTC.</summary>
    DateTimeOffset LastModified(string path);

    /// <summary>Sets the modification time.</summary>
    void SetLastModified(string path, DateTimeOffset time);

    /// <summary>Returns the bytes that are free for this user on the volume of a folder.</summary>
    long FreeBytes(string directory);

    /// <summary>Returns the size of the volume of a folder.</summary>
    long TotalBytes(string directory);

    /// <summary>Makes the names in a folder durable. Blocking.</summary>
    void FlushDirectory(string directory);

    /// <summary>Flushes as <see cref="FlushDirectory"/> does. Returns false if Windows cannot flush the folder.</summary>
    bool TryFlushDirectory(string directory)
    {
        FlushDirectory(directory);
        return true;
    }

    /// <summary>
    /// Locks a folder (Kafka's <c>.lock</c>) until the result is disposed. Throws <see cref="DiskFailure.Taken"/> if another process, which
    /// may be Apache Kafka, or this one has locked it. <paramref name="path"/> is the lock file, or the folder that contains <c>.lock</c>.
    /// </summary>
    IDisposable Lock(string path);
}

/// <summary>Specifies how a file is opened.</summary>
public enum FileOpen
{
    /// <summary>Opens an existing file for reading.</summary>
    Read,

    /// <summary>Opens an existing file for reading and writing.</summary>
    ReadWrite,

    /// <summary>Opens a file for reading and writing, and creates it if it is absent.</summary>
    OpenOrCreate,

    /// <summary>Creates an empty file for reading and writing. Replaces an existing one.</summary>
    CreateEmpty,
}

/// <summary>Represents an open file. Reads may run concurrently with one write. The owner writes one at a time.</summary>
public interface IFile : IRegionFile, IDisposable
{
    /// <summary>Gets the length of the file.</summary>
    long Length { get; }

    /// <summary>Gets whether <see cref="IRegionFile.ReadCached"/> can tell bytes in the page cache from those on the disk.</summary>
    bool TellsCached => true;

    /// <summary>Closes the file. A response that shares its file with others has a reference of <c>OpenFile</c> instead.</summary>
    void IRegionFile.Release() => Dispose();

    /// <summary>Writes bytes at a position and extends the file as needed.</summary>
    void Write(long position, ReadOnlySpan<byte> source);

    /// <summary>Truncates or extends the file.</summary>
    void SetLength(long length);

    /// <summary>
    /// Makes content and length durable (fdatasync). Blocking. A failure is final for the file, and later calls fail too.
    /// </summary>
    void Flush();

    /// <summary>
    /// Makes the first bytes of the file durable, as <see cref="Flush"/> does for all. Later bytes may stay in the page cache, which can
    /// save a commit of the file system. Blocking.
    /// </summary>
    void FlushTo(int length) => Flush();

    /// <summary>
    /// Begins to write the dirty pages of a range to the device, so that a later flush has less to do. Nothing becomes durable. Returns
    /// false if the system cannot do that. Blocking. A failure is final, as that of a flush is.
    /// </summary>
    /// <param name="position">The start of the range.</param>
    /// <param name="bytes">Its length, above 0.</param>
    /// <param name="waits">Whether to wait instead for the writes that an earlier call has begun.</param>
    bool TryWriteBack(long position, int bytes, bool waits) => false;
}

/// <summary>
/// The exception for a disk failure. The log directory goes offline, unless only space, descriptors or memory are missing.
/// </summary>
public sealed class DiskException(DiskFailure failure, string path, string message, Exception? inner = null) : IOException(message, inner)
{
    /// <summary>Gets the kind of failure.</summary>
    public DiskFailure Failure { get; } = failure;

    /// <summary>Gets the file or folder.</summary>
    public string Path { get; } = path;
}

/// <summary>Specifies the kind of a disk failure.</summary>
public enum DiskFailure
{
    /// <summary>EIO and other errors of the device.</summary>
    Io,

    /// <summary>ENOSPC, EDQUOT.</summary>
    Full,

    /// <summary>A flush failed. What it covered may be lost, and the page cache no longer shows what the disk has.</summary>
    Flush,

    /// <summary>Another process has locked the folder. Not a failure of the disk.</summary>
    Taken,

    /// <summary>
    /// EMFILE, ENFILE, ENOMEM: the system lacks descriptors or memory. Not a failure of the disk: the operation had no effect.
    /// </summary>
    Exhausted,

    /// <summary>EACCES, EPERM: the user of the node lacks a permission.</summary>
    Denied,

    /// <summary>A file is held open (Windows). Not a failure of the disk: the operation had no effect.</summary>
    InUse,
}
