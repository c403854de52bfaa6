using Microsoft.Win32.SafeHandles;

namespace Moldau.Runtime.Files;

/// <summary>Holds the lock of a log directory. The lock file stays, as in Kafka.</summary>
internal sealed class DirectoryLock(SafeFileHandle handle) : IDisposable
{
    private static readonly bool ExcludesJava = OperatingSystem.IsLinux() && Environment.Is64BitProcess;

    /// <summary>Locks a directory by its lock file, until the result is disposed.</summary>
    public static IDisposable Take(string path)
    {
        SafeFileHandle handle;
        try
        {
            // FileShare.None is flock on Unix, which excludes other nodes of this implementation, in this process and in others.
            handle = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (Exception failure) when (DiskErrors.IsUntranslated(failure))
        {
            throw DiskErrors.IsLocked(failure) ? Taken(path, failure) : DiskErrors.From(failure, path);
        }

        if (ExcludesJava && !UnixFiles.TrySetLock(handle, isLocked: true))
        {
            handle.Dispose();
            throw Taken(path, null);
        }

        return new DirectoryLock(handle);
    }

    /// <summary>Unlocks the directory. Closing is not enough: a child process that is being started shares the handle, and with it the lock.</summary>
    public void Dispose()
    {
        if (ExcludesJava && !handle.IsClosed)
            UnixFiles.TrySetLock(handle, isLocked: false);
        handle.Dispose();
    }

    private static DiskException Taken(string path, Exception? inner) =>
        new(
            DiskFailure.Taken,
            path,
            $"cannot lock {path}: another node may be running on this directory{(inner is null ? "" : $" ({inner.Message})")}",
            inner
        );
}
