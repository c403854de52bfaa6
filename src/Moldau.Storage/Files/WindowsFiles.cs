using System.Runtime.InteropServices;

namespace Moldau.Storage.Files;

/// <summary>Provides the calls of Windows that .NET does not have.</summary>
internal static partial class WindowsFiles
{
    private const uint Write = 0x40000000; // GENERIC_WRITE, which a flush needs
    private const uint ShareAll = 7;
    private const uint OpenExisting = 3;
    private const uint Folder = 0x02000000; // FILE_FLAG_BACKUP_SEMANTICS
    private const uint ReplaceExisting = 1;
    private const uint WriteThrough = 8;

    private static volatile bool writesRenamesThrough;

    /// <summary>
    /// Makes the names in a folder durable. Returns false if that is not possible: all later renames of the process are written through.
    /// </summary>
    public static bool TryFlushDirectory(string directory)
    {
        if (FolderFlush.TryRunOnWindows(directory, new FolderCalls()))
            return true;
        writesRenamesThrough = true;
        return false;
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
    private static partial nint CreateFileW(string path, uint access, uint share, nint security, uint creation, uint flags, nint template);

    [LibraryImport("kernel32")]
    private static partial int CloseHandle(nint handle);

    [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool MoveFileExW(string from, string to, uint flags);

    [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetDiskFreeSpaceExW(string directory, out long freeForUser, out long total, out long free);

    // Handles have 32 significant bits, also in a process of 64 bits.
    private sealed class FolderCalls : IFolderCalls
    {
        public int Open(string directory, out int descriptor)
        {
            descriptor = (int)CreateFileW(Extended(directory), Write, ShareAll, 0, OpenExisting, Folder, 0);
            return descriptor == -1 ? Marshal.GetLastPInvokeError() : 0;
        }

        public void Close(int descriptor) => _ = CloseHandle(descriptor);
    }
}
