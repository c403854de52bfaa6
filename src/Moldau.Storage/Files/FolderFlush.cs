using Microsoft.Win32.SafeHandles;
using Moldau.Protocol.Transport;

namespace Moldau.Storage.Files;

/// <summary>The system calls of a folder's flush. Each returns 0 or an error number.</summary>
internal interface IFolderCalls
{
    int Open(string directory, out int descriptor);

    int Flush(int descriptor)
    {
        using var handle = new SafeFileHandle(descriptor, ownsHandle: false);
        return DiskFlush.WithMetadata(handle);
    }

    void Close(int descriptor);
}

/// <summary>Makes the names in a folder durable.</summary>
internal static class FolderFlush
{
    private const int InvalidArgument = 22; // EINVAL: the file system cannot flush a folder, so no flush is needed
    private const int WindowsInvalidFunction = 1;
    private const int WindowsDenied = 5;
    private const int WindowsNotSupported = 50;
    private const int WindowsInvalidParameter = 87;

    /// <summary>Flushes a folder on Linux or macOS.</summary>
    /// <exception cref="DiskException">The folder cannot be opened or flushed.</exception>
    public static void Run(string directory, IFolderCalls calls)
    {
        int errno = calls.Open(directory, out int descriptor);
        if (errno != 0)
            throw DiskErrors.FromErrno(errno, directory, "open", DiskFailure.Io);
        errno = calls.Flush(descriptor);
        calls.Close(descriptor);
        if (errno is not (0 or InvalidArgument))
            throw DiskErrors.FromErrno(errno, directory, "fsync", DiskFailure.Flush);
    }

    /// <summary>
    /// Flushes a folder on Windows. Returns false if its file system has no such flush, as network shares, or if the user may not write the
    /// folder, which Windows requires for it.
    /// </summary>
    /// <exception cref="DiskException">The folder cannot be opened or flushed.</exception>
    public static bool TryRunOnWindows(string directory, IFolderCalls calls)
    {
        int error = calls.Open(directory, out int descriptor);
        if (error == WindowsDenied)
            return false;
        if (error != 0)
            throw DiskErrors.FromWindows(error, directory, "CreateFile", DiskFailure.Io);
        error = calls.Flush(descriptor);
        calls.Close(descriptor);
        if (error is WindowsInvalidFunction or WindowsDenied or WindowsNotSupported or WindowsInvalidParameter)
            return false;
        return error == 0 ? true : throw DiskErrors.FromWindows(error, directory, "FlushFileBuffers", DiskFailure.Flush);
    }
}
