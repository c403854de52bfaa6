using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Moldau.Runtime.Files;

/// <summary>Provides the C library calls that .NET does not have, for Linux and macOS.</summary>
internal static partial class UnixFiles
{
    private const int Interrupted = 4; // EINTR
    private const int NotPermitted = 1; // EPERM, from a filter of system calls
    private const int InvalidArgument = 22; // EINVAL
    private const int NotImplemented = 38; // ENOSYS
    private const int NotSupported = 95; // EOPNOTSUPP
    private const uint StartWrites = 2; // SYNC_FILE_RANGE_WRITE
    private const uint AwaitWrites = 1; // SYNC_FILE_RANGE_WAIT_BEFORE
    private const int ReadOnly = 0;
    private const int ReadWrite = 2;
    private const int CloseOnExecLinux = 0x80000;
    private const int CloseOnExecMac = 0x1000000;
    private const int SetOpenFileLock = 37; // F_OFD_SETLK
    private const int SetFlags = 4; // F_SETFL
    private const int Direct = 0x4000; // O_DIRECT
    private const int DirectArm = 0x10000;
    private const int WriteThrough = 0x1000; // O_DSYNC
    private const int NoAccessTime = 0x40000; // O_NOATIME
    private const int NoCacheMac = 48; // F_NOCACHE
    private const int NoReuse = 5; // POSIX_FADV_NOREUSE
    private const int HugePage = 14; // MADV_HUGEPAGE
    private const int ReadableAndWritable = 3; // PROT_READ | PROT_WRITE
    private const int SharedMapping = 1; // MAP_SHARED
    private const int Synchronous = 4; // MS_SYNC
    private const short WriteLock = 1; // F_WRLCK
    private const short NoLock = 2; // F_UNLCK

    private static int DirectFlag => RuntimeInformation.ProcessArchitecture is Architecture.Arm64 or Architecture.Arm ? DirectArm : Direct;

    /// <summary>Makes the names in a folder durable.</summary>
    /// <param name="directory">The folder.</param>
    /// <param name="flush">Flushes a handle, and returns 0 or an error number.</param>
    /// <exception cref="DiskException">The folder cannot be opened or flushed.</exception>
    public static void FlushDirectory(string directory, Func<SafeFileHandle, int> flush)
    {
        int flags = ReadOnly | (OperatingSystem.IsMacOS() ? CloseOnExecMac : CloseOnExecLinux),
            descriptor = -1;
        if (Retry(() => descriptor = open(directory, flags)) is not 0 and var refusal)
            throw DiskErrors.FromErrno(refusal, directory, "open", DiskFailure.Io);
        using var folder = new SafeFileHandle(descriptor, ownsHandle: true);
        // With EINVAL the file system cannot flush a folder, so no flush is needed.
        if (flush(folder) is not (0 or InvalidArgument) and var errno)
            throw DiskErrors.FromErrno(errno, directory, "fsync", DiskFailure.Flush);
    }

    /// <summary>
    /// Opens an existing file for reading and writing, without the three calls with which .NET imitates the share modes of Windows. Returns
    /// null if that fails, whatever the reason; also for another user's file (<see cref="KeepAccessTime"/>). Linux only.
    /// </summary>
    public static SafeFileHandle? TryOpen(string path) =>
        Environment.Is64BitProcess && open(path, ReadWrite | CloseOnExecLinux | NoAccessTime) is >= 0 and var descriptor
            ? new SafeFileHandle(descriptor, ownsHandle: true)
            : null;

    /// <summary>See <see cref="IFileSystem.OpenDirect"/>. Returns null if that fails, whatever the reason. Linux only.</summary>
    public static SafeFileHandle? TryOpenDirect(string path, bool writesThrough) =>
        RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64
        && open(path, ReadWrite | CloseOnExecLinux | DirectFlag | (writesThrough ? WriteThrough : 0)) is >= 0 and var descriptor
            ? new SafeFileHandle(descriptor, ownsHandle: true)
            : null;

    /// <summary>
    /// Writes to a handle of <see cref="TryOpenDirect"/>. A file system may accept the flag and refuse the write, as one with larger
    /// blocks does. The handle then uses the page cache, and still writes through if it did.
    /// </summary>
    /// <exception cref="DiskException">The write has failed.</exception>
    public static void WriteDirect(SafeFileHandle handle, long position, ReadOnlySpan<byte> source, string path)
    {
        bool isDirect = true;
        for (int done = 0; done < source.Length; )
        {
            int written = (int)pwrite(handle, in source[done], source.Length - done, position + done),
                errno = Marshal.GetLastPInvokeError();
            if (written >= 0)
                done += written;
            else if (errno == InvalidArgument && isDirect && fcntl(handle, SetFlags, 0, 0, 0, 0, 0, 0, 0) == 0)
                isDirect = false;
            else if (errno != Interrupted)
                throw DiskErrors.FromErrno(errno, path, "write", DiskFailure.Io);
        }
    }

    /// <summary>Returns the numbers of the device that a path is on; null if they are not known. Linux only.</summary>
    public static (uint Major, uint Minor)? DeviceOf(string path)
    {
        // The C library of some systems has no wrapper for statx, whose structure is the same on all processors.
        const int CurrentFolder = -100,
            MajorAt = 34;
        nint call = RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => 332,
            Architecture.Arm64 => 291,
            _ => 0,
        };
        Span<uint> status = stackalloc uint[64];
        return call != 0 && syscall(call, CurrentFolder, path, 0, 0, ref status[0]) == 0 ? (status[MajorAt], status[MajorAt + 1]) : null;
    }

    /// <summary>
    /// Keeps reads from changing the access time, which only the owner of a file may. With the usual <c>relatime</c>, each read that follows
    /// a write would change the inode, and so would the next write. Linux only.
    /// </summary>
    public static void KeepAccessTime(SafeFileHandle handle) => _ = fcntl(handle, SetFlags, NoAccessTime, 0, 0, 0, 0, 0, 0);

    /// <summary>See <see cref="IFileSystem.TryReadSmall"/>. Linux only.</summary>
    public static int TryReadSmall(string path, Span<byte> target)
    {
        int descriptor = open(path, ReadOnly | CloseOnExecLinux);
        if (descriptor < 0)
            return -1;
        int length = 0,
            count = -1;
        while (length < target.Length && (count = (int)read(descriptor, ref target[length], target.Length - length)) > 0)
            length += count;
        _ = close(descriptor);
        return count == 0 ? length : -1;
    }

    /// <summary>
    /// Locks or unlocks the whole file for an open handle. Such a lock also excludes the record locks of a JVM, so that Apache Kafka never
    /// uses the folder at the same time, and it survives closing another handle of the file. Returns false if the file is locked. Linux, 64
    /// bit only.
    /// </summary>
    public static bool TrySetLock(SafeFileHandle handle, bool isLocked)
    {
        LockRange whole = new() { Type = isLocked ? WriteLock : NoLock };
        return Retry(() => fcntl(handle, SetOpenFileLock, ref whole)) == 0;
    }

    /// <summary>
    /// Has the reads of a handle bypass the page cache. Returns false if the file system refuses that, as tmpfs does before Linux 6.6. The
    /// pages that are read then are the first to be evicted.
    /// </summary>
    public static bool TryBypassCache(SafeFileHandle handle)
    {
        if (OperatingSystem.IsMacOS())
            return fcntl(handle, NoCacheMac, 1, 0, 0, 0, 0, 0, 1) == 0;
        if (fcntl(handle, SetFlags, DirectFlag, 0, 0, 0, 0, 0, 0) == 0)
            return true;
        if (Environment.Is64BitProcess)
            _ = posix_fadvise(handle, 0, 0, NoReuse);
        return false;
    }

    /// <summary>Asks Linux for huge pages for memory that has not been used yet. Nothing changes if it has none.</summary>
    public static void PreferHugePages(nint address, nuint bytes) => _ = madvise(address, bytes, HugePage);

    /// <summary>See <see cref="IFile.TryWriteBack"/>. Returns 0 or an error number; null if the call is not available. Linux, 64 bit only.</summary>
    public static int? WriteBack(SafeFileHandle handle, long position, int bytes, bool waits)
    {
        int errno = Retry(() => sync_file_range(handle, position, bytes, waits ? AwaitWrites : StartWrites));
        // A call that waits also returns the errors of earlier writes, whatever their numbers.
        return !waits && errno is NotPermitted or InvalidArgument or NotImplemented or NotSupported ? null : errno;
    }

    /// <summary>
    /// See <see cref="IFile.FlushTo"/>. Linux has no fdatasync for a range, other than msync of a shared mapping. Returns false on other
    /// systems, and if the file cannot be mapped.
    /// </summary>
    /// <exception cref="IOException">The flush has failed.</exception>
    public static bool TryFlushTo(SafeFileHandle handle, int length, string path)
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess)
            return false;
        // The mapping is writable because msync silently skips that of a read-only descriptor. No page of it is touched.
        nint mapping = mmap(0, (nuint)length, ReadableAndWritable, SharedMapping, handle, 0);
        if (mapping == -1)
            return false;
        int errno = Retry(() => msync(mapping, (nuint)length, Synchronous));
        _ = munmap(mapping, (nuint)length);
        return errno == 0 ? true : throw new IOException($"{path}: flush: {Marshal.GetPInvokeErrorMessage(errno)}", errno);
    }

    private static int Retry(Func<int> call)
    {
        while (true)
        {
            if (call() >= 0)
                return 0;
            int errno = Marshal.GetLastPInvokeError();
            if (errno != Interrupted)
                return errno;
        }
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags);

    [LibraryImport("libc")]
    private static partial nint read(int descriptor, ref byte target, nint bytes);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint pwrite(SafeFileHandle handle, in byte source, nint bytes, long position);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint syscall(nint call, nint folder, string path, nint flags, nint mask, ref uint status);

    [LibraryImport("libc")]
    private static partial int close(int descriptor);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(SafeFileHandle handle, int command, ref LockRange range);

    // The function is variadic: macOS on arm64 reads its argument from the stack, where the ninth parameter is passed.
    [LibraryImport("libc")]
    private static partial int fcntl(SafeFileHandle handle, int command, nint value, nint d, nint e, nint f, nint g, nint h, nint onStack);

    [LibraryImport("libc")]
    private static partial int posix_fadvise(SafeFileHandle handle, long position, long length, int advice);

    [LibraryImport("libc")]
    private static partial int madvise(nint address, nuint length, int advice);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int sync_file_range(SafeFileHandle handle, long position, long length, uint flags);

    [LibraryImport("libc")]
    private static partial nint mmap(nint address, nuint length, int protection, int flags, SafeFileHandle handle, long position);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int msync(nint address, nuint length, int flags);

    [LibraryImport("libc")]
    private static partial int munmap(nint address, nuint length);

    /// <summary><c>struct flock</c>. Start 0 and length 0 stand for the whole file.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct LockRange
    {
        public short Type;
        public short Whence;
        public long Start;
        public long Length;
        public int ProcessId;
    }
}
