using Microsoft.Win32.SafeHandles;

namespace Moldau.Runtime.Files;

/// <summary>
/// Represents the file system of the operating system. Thread-safe and stateless. Failures are thrown as <see cref="DiskException"/>.
/// </summary>
public sealed class PhysicalFileSystem : IFileSystem
{
    /// <inheritdoc/>
    /// <remarks>Windows tells by turning such a path into that of the device.</remarks>
    public bool ReservesDeviceNames =>
        OperatingSystem.IsWindows() && Path.GetFullPath(@"C:\aux.events-0").StartsWith(@"\\.\", StringComparison.Ordinal);

    /// <inheritdoc/>
    public bool PinsOpenFiles => OperatingSystem.IsWindows();

    // Windows runs the calls on an ordinary handle one after the other: an append would wait for a flush, or for a read from the disk.
    private static FileOptions Options => OperatingSystem.IsWindows() ? FileOptions.Asynchronous : FileOptions.None;

    /// <inheritdoc/>
    public IFile Open(string path, FileOpen mode)
    {
        try
        {
            if (mode == FileOpen.ReadWrite && OperatingSystem.IsLinux() && UnixFiles.TryOpen(path) is { } handle)
                return new PhysicalFile(path, handle);
            return new PhysicalFile(path, mode == FileOpen.CreateEmpty ? CreateNew(path) : OpenHandle(path, mode));
        }
        catch (DirectoryNotFoundException missing) when (mode is FileOpen.Read or FileOpen.ReadWrite)
        {
            throw new FileNotFoundException(missing.Message, path, missing);
        }
        catch (Exception failure) when (DiskErrors.IsUntranslated(failure))
        {
            if (Directory.Exists(path))
                throw DiskErrors.NotAFile(failure, path);
            // On Windows the name of a deleted file stays taken while another program has it open.
            throw mode == FileOpen.CreateEmpty && File.Exists(path)
                ? DiskErrors.FromDeletion(failure, path)
                : DiskErrors.From(failure, path);
        }
    }

    /// <inheritdoc/>
    public IFile OpenUncached(string path)
    {
        try
        {
            return UncachedFile.Open(path);
        }
        catch (DirectoryNotFoundException missing)
        {
            throw new FileNotFoundException(missing.Message, path, missing);
        }
        catch (Exception failure) when (DiskErrors.IsUntranslated(failure))
        {
            throw DiskErrors.From(failure, path);
        }
    }

    /// <inheritdoc/>
    public IFile OpenDirect(string path, bool writesThrough) => DirectFile.TryOpen(path, writesThrough) ?? Open(path, FileOpen.ReadWrite);

    /// <inheritdoc/>
    public IBlockDevice? DeviceOf(string directory) => BlockDevice.Of(directory);

    /// <inheritdoc/>
    public Mount? MountOf(string directory) =>
        OperatingSystem.IsLinux() && UnixFiles.DeviceOf(directory) is (var major, var minor)
            ? DiskErrors.Translate(directory, () =>
                new Mount(((ulong)major << 32) | minor, new DriveInfo(Path.GetFullPath(directory)).DriveFormat)
            )
            : null;

    /// <inheritdoc/>
    public int TryReadSmall(string path, Span<byte> target) => OperatingSystem.IsLinux() ? UnixFiles.TryReadSmall(path, target) : -1;

    /// <inheritdoc/>
    public bool FileExists(string path) => File.Exists(path);

    /// <inheritdoc/>
    public bool DirectoryExists(string path) => Directory.Exists(path);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListFiles(string directory) => DiskErrors.Translate(directory, () => Names(Directory.GetFiles(directory)));

    /// <inheritdoc/>
    public IReadOnlyList<string> ListDirectories(string directory) =>
        DiskErrors.Translate(directory, () => Names(Directory.GetDirectories(directory)));

    /// <inheritdoc/>
    public void CreateDirectory(string path) => DiskErrors.Translate(path, () => Directory.CreateDirectory(path));

    /// <inheritdoc/>
    public void DeleteFile(string path) => Delete(path, () =>
        {
            if (File.Exists(path))
                File.Delete(path);
        });

    /// <inheritdoc/>
    public void DeleteDirectory(string path) => Delete(path, () =>
        {
            if (Directory.Exists(path))
                Directory.Delete(path, recursive: true);
        });

    /// <inheritdoc/>
    public void Rename(string from, string to)
    {
        try
        {
            if (OperatingSystem.IsWindows())
                WindowsFiles.Rename(from, to);
            else if (Directory.Exists(from))
                Directory.Move(from, to);
            else
                File.Move(from, to, overwrite: true);
        }
        catch (Exception failure) when (DiskErrors.IsUntranslated(failure))
        {
            throw File.Exists(from) && Directory.Exists(to) ? DiskErrors.NotAFile(failure, to) : DiskErrors.From(failure, from);
        }
    }

    /// <inheritdoc/>
    public long FileLength(string path) => DiskErrors.Translate(path, () => new FileInfo(path).Length);

    /// <inheritdoc/>
    public DateTimeOffset LastModified(string path) => DiskErrors.Translate(path, () =>
        {
            // .NET returns the year 1601 for a missing file.
            if (!Path.Exists(path))
                throw new FileNotFoundException($"no file {path}", path);
            return new DateTimeOffset(File.GetLastWriteTimeUtc(path), TimeSpan.Zero);
        });

    /// <inheritdoc/>
    public void SetLastModified(string path, DateTimeOffset time) =>
        DiskErrors.Translate(path, () => File.SetLastWriteTimeUtc(path, time.UtcDateTime));

    /// <inheritdoc/>
    public long FreeBytes(string directory) =>
        OperatingSystem.IsWindows()
            ? WindowsFiles.Space(directory).FreeBytes
            : DiskErrors.Translate(directory, () => new DriveInfo(Path.GetFullPath(directory)).AvailableFreeSpace);

    /// <inheritdoc/>
    public long TotalBytes(string directory) =>
        OperatingSystem.IsWindows()
            ? WindowsFiles.Space(directory).TotalBytes
            : DiskErrors.Translate(directory, () => new DriveInfo(Path.GetFullPath(directory)).TotalSize);

    /// <inheritdoc/>
    public void FlushDirectory(string directory) => _ = TryFlushDirectory(directory);

    /// <inheritdoc/>
    public bool TryFlushDirectory(string directory)
    {
        if (OperatingSystem.IsWindows())
            return WindowsFiles.TryFlushDirectory(directory);
        UnixFiles.FlushDirectory(directory, DiskFlush.WithMetadata);
        return true;
    }

    /// <inheritdoc/>
    public IDisposable Lock(string path) => DirectoryLock.Take(Directory.Exists(path) ? Path.Combine(path, ".lock") : path);

    private static SafeFileHandle OpenHandle(string path, FileOpen mode) =>
        File.OpenHandle(
            path,
            mode == FileOpen.OpenOrCreate ? FileMode.OpenOrCreate : FileMode.Open,
            mode == FileOpen.Read ? FileAccess.Read : FileAccess.ReadWrite,
            FileShare.ReadWrite | FileShare.Delete,
            Options
        );

    // Not truncated: a region of the old file may still be on its way to a client.
    private static SafeFileHandle CreateNew(string path)
    {
        File.Delete(path);
        var handle = File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete, Options);
        if (OperatingSystem.IsLinux())
            UnixFiles.KeepAccessTime(handle);
        return handle;
    }

    private static void Delete(string path, Action delete)
    {
        try
        {
            delete();
        }
        catch (Exception failure) when (DiskErrors.IsUntranslated(failure))
        {
            throw DiskErrors.FromDeletion(failure, path);
        }
    }

    private static string[] Names(string[] paths) => [.. paths.Select(static path => Path.GetFileName(path)).Order(StringComparer.Ordinal)];
}
