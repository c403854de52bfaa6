using Microsoft.Win32.SafeHandles;

namespace Moldau.Storage.Files;

/// <summary>Locks log directories. The lock file stays, as in Kafka.</summary>
internal static class DirectoryLock
{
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

        if (OperatingSystem.IsLinux() && Environment.Is64BitProcess && !UnixFiles.TryLock(handle))
        {
            handle.Dispose();
            throw Taken(path, null);
        }

        return handle;
    }

    private static DiskException Taken(string path, Exception? inner) =>
        new(
            DiskFailure.Taken,
            path,
            $"cannot lock {path}: another node may be running on this directory{(inner is null ? "" : $" ({inner.Message})")}",
            inner
        );
}
