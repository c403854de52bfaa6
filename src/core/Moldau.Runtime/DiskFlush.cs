using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Moldau.Runtime;

/// <summary>
/// Makes files and folders durable, and reports when that fails. Every flush to a disk goes through this class, because
/// <c>RandomAccess.FlushToDisk</c> and <c>FileStream.Flush(true)</c> return normally after a failed fsync.
/// </summary>
public static partial class DiskFlush
{
    private const int Interrupted = 4; // EINTR
    private const int InvalidArgument = 22; // EINVAL
    private const int NoSuchControl = 25; // ENOTTY
    private const int NotSupportedMac = 45; // ENOTSUP
    private const int FullFlushMac = 51; // F_FULLFSYNC

    /// <summary>
    /// Flushes the content and the length of a file that is open for writing. Blocking. After a failure the written bytes may be lost, even
    /// if a later flush succeeds.
    /// </summary>
    /// <param name="file">The file.</param>
    /// <param name="path">Its path, for the message of the exception.</param>
    /// <exception cref="IOException">The flush has failed.</exception>
    public static void File(SafeFileHandle file, string path)
    {
        // fdatasync leaves out the modification time, which fsync would have to journal too.
        int error = OperatingSystem.IsLinux() ? Retry(file, fdatasync) : WithMetadata(file);
        if (error != 0)
            throw new IOException($"{path}: flush: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    /// <summary>Flushes a file or a folder with all of its metadata. Blocking. Returns 0, or the error number of the system.</summary>
    public static int WithMetadata(SafeFileHandle handle)
    {
        if (OperatingSystem.IsWindows())
            return FlushFileBuffers(handle) ? 0 : Marshal.GetLastPInvokeError();
        return OperatingSystem.IsMacOS()
            ? OnMacOS(() => Retry(handle, static each => fcntl(each, FullFlushMac)), () => Retry(handle, fsync))
            : Retry(handle, fsync);
    }

    /// <summary>
    /// Runs F_FULLFSYNC, since fsync on macOS only reaches the cache of the drive, which a power cut empties. File systems without it, such
    /// as network mounts, get fsync. Any other failure is returned: fsync would hide it.
    /// </summary>
    internal static int OnMacOS(Func<int> fullFlush, Func<int> flush) =>
        fullFlush() is var errno && errno is NotSupportedMac or InvalidArgument or NoSuchControl ? flush() : errno;

    private static int Retry(SafeFileHandle handle, Func<SafeFileHandle, int> call)
    {
        while (call(handle) < 0)
        {
            if (Marshal.GetLastPInvokeError() is var errno and not Interrupted)
                return errno;
        }

        return 0;
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fdatasync(SafeFileHandle handle);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(SafeFileHandle handle);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(SafeFileHandle handle, int command);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool FlushFileBuffers(SafeFileHandle handle);
}
