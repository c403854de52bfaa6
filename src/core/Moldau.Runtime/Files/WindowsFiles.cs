using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Moldau.Runtime.Files;

/// <summary>Provides the calls of Windows that .NET does not have.</summary>
internal static partial class WindowsFiles
{
    private const uint Write = 0x40000000; // GENERIC_WRITE, which a flush needs
    private const uint ShareAll = 7;
    private const uint OpenExisting = 3;
    private const uint Folder = 0x02000000; // FILE_FLAG_BACKUP_SEMANTICS
    private const uint ReplaceExisting = 1;
    private const uint WriteThrough = 8;
    private const int InvalidFunction = 1;
    private const int Denied = 5;
    private const int NotSupported = 50;
    private const int InvalidParameter = 87;

    private static volatile bool writesRenamesThrough;

    /// <summary>
    /// Makes the names in a folder durable. Returns false if its file system has no such flush, as network shares, or if the user may not
    /// write the folder, which Windows requires for it. All later renames of the process are then written through.
    /// </summary>
    /// <exception cref="DiskException">The folder cannot be opened or flushed.</exception>
    public static bool TryFlushDirectory(string directory)
    {
        using SafeFileHandle folder = CreateFileW(Extended(directory), Write, ShareAll, 0, OpenExisting, Folder, 0);
        if (folder.IsInvalid && Marshal.GetLastPInvokeError() is not Denied and var error)
            throw DiskErrors.FromWindows(error, directory, "CreateFile", DiskFailure.Io);
        if (!folder.IsInvalid && IsFlushed(directory, DiskFlush.WithMetadata(folder)))
            return true;
        writesRenamesThrough = true;
        return false;
    }

    /// <summary>Returns true if the flush of a folder has ended without an error code, and false if the folder has no such flush.</summary>
    /// <exception cref="DiskException">The flush has failed.</exception>
    public static bool IsFlushed(string directory, int error)
    {
        if (error is InvalidFunction or Denied or NotSupported or InvalidParameter)
            return false;
        return error == 0 ? true : throw DiskErrors.FromWindows(error, directory, "FlushFileBuffers", DiskFailure.Flush);
    }

    /// <summary>Renames a file or folder. An existing file of the new name is replaced.</summary>
    public static void Rename(string from, string to)
    {
        uint flags = (Directory.Exists(from) ? 0 : ReplaceExisting) | (writesRenamesThrough ? WriteThrough : 0);
        if (!MoveFileExW(Extended(from), Extended(to), flags))
            throw DiskErrors.FromWindowsRename(Marshal.GetLastPInvokeError(), from, to);
    }

    /// <summary>Measures the volume of a folder. <see cref="DriveInfo"/> knows neither shares nor volumes mounted in a folder.</summary>
    public static (long FreeBytes, long TotalBytes) Space(string directory) =>
        GetDiskFreeSpaceExW(Extended(Path.Join(directory, @"\")), out long free, out long total, out _)
            ? (free, total)
            : throw DiskErrors.FromWindows(Marshal.GetLastPInvokeError(), directory, "GetDiskFreeSpaceEx", DiskFailure.Io);

    // Without the prefix a path may have 260 characters, and the name of a topic alone may have 249.
    private static string Extended(string path) =>
        Path.GetFullPath(path) switch
        {
            ['\\', '\\', '?' or '.', '\\', ..] and var extended => extended,
            ['\\', '\\', .. var share] => $@"\\?\UNC\{share}",
            var local => $@"\\?\{local}",
        };

    [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial SafeFileHandle CreateFileW(
        string path,
        uint access,
        uint share,
        nint security,
        uint creation,
        uint flags,
        nint template
    );

    [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool MoveFileExW(string from, string to, uint flags);

    [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetDiskFreeSpaceExW(string directory, out long freeForUser, out long total, out long free);
}
