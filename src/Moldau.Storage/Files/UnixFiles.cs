using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Moldau.Protocol.Transport;

namespace Moldau.Storage.Files;

/// <summary>Provides the C library calls that .NET does not have, for Linux and macOS.</summary>
internal static partial class UnixFiles
{
    private const int Interrupted = 4; // EINTR
    private const int ReadOnly = 0;
    private const int CloseOnExecLinux = 0x80000;
    private const int CloseOnExecMac = 0x1000000;
    private const int SetOpenFileLock = 37; // F_OFD_SETLK
    private const short WriteLock = 1; // F_WRLCK

    /// <summary>Makes the names in a folder durable.</summary>
    public static void FlushDirectory(string directory) => FolderFlush.Run(directory, new FolderCalls());

    /// <summary>
    /// Locks the whole file for an open handle. Such a lock also excludes the record locks of a JVM, so that Apache Kafka never uses the
    /// folder at the same time, and it survives closing another handle of the file. Returns false if the file is locked. Linux, 64 bit
    /// only.
    /// </summary>
    public static bool TryLock(SafeFileHandle handle)
    {
        LockRange whole = new() { Type = WriteLock };
        return Retry(() => fcntl(handle, SetOpenFileLock, ref whole)) == 0;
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
    private static partial int close(int descriptor);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(SafeFileHandle handle, int command, ref LockRange range);

    private sealed class FolderCalls : IFolderCalls
    {
        public int Open(string directory, out int descriptor)
        {
            int closeOnExec = OperatingSystem.IsMacOS() ? CloseOnExecMac : CloseOnExecLinux;
            int opened = -1;
            int errno = Retry(() => opened = open(directory, ReadOnly | closeOnExec));
            descriptor = opened;
            return errno;
        }

        public int Flush(int descriptor)
        {
            using var handle = new SafeFileHandle(descriptor, ownsHandle: false);
            return DiskFlush.WithMetadata(handle);
        }

        public void Close(int descriptor) => _ = close(descriptor);
    }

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
