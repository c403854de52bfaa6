using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Moldau.Runtime;
using Moldau.Runtime.Files;

namespace Moldau.ObjectStores.Folders;

/// <summary>
/// Does the blocking work of a <see cref="DirectoryObjectStore"/>. Other threads and machines write and delete at the same time, and
/// remove folders that become empty. Thread-safe.
/// </summary>
internal sealed partial class ObjectFolder(string root)
{
    public const int ReadOnlyVolume = 30; // EROFS

    private const int NoEntry = 2; // ENOENT
    private const int Exists = 17; // EEXIST
    private const int CreateAttempts = 20;
    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;

    private readonly PhysicalFileSystem files = new();

    public string Root => root;

    public SafeFileHandle Open(string name)
    {
        string path = PathOf(name);
        try
        {
            return File.OpenHandle(path, FileMode.Open, FileAccess.Read, Shared);
        }
        catch (Exception failure) when (IsMissing(failure) || Directory.Exists(path))
        {
            CheckRoot();
            throw new StoreRefusal(ObjectStoreFailure.NoSuchObject, "there is no such file");
        }
    }

    /// <summary>Writes to the file of an upload, which position 0 creates.</summary>
    public void Write(string temporary, long position, ReadOnlySpan<byte> content)
    {
        string path = PathOf(temporary);
        using SafeFileHandle file = position == 0 ? Create(temporary) : File.OpenHandle(path, FileMode.Open, FileAccess.Write, Shared);
        RandomAccess.Write(file, content, position);
        // Through this handle: a failure of the write-back, as on NFS, may not be reported to a later one.
        DiskFlush.File(file, path);
    }

    /// <summary>Gives an upload its name, durably. Returns false if the name is taken and may not be replaced.</summary>
    public bool Publish(string temporary, string name, bool replaces)
    {
        (string from, string to) = (PathOf(temporary), PathOf(name));
        if (Directory.Exists(to))
            throw new StoreRefusal(ObjectStoreFailure.Invalid, "a folder has that name");
        bool isPublished = true;
        if (replaces)
            files.Rename(from, to);
        else
            isPublished = RenameExclusively(from, to);
        // All of them: another writer may have created one and not flushed it yet.
        foreach (string folder in FolderWalk.FoldersAround(name).Append(""))
            Flush(folder);
        return isPublished;
    }

    public List<FolderEntry> List(string folder)
    {
        try
        {
            // A file that is deleted meanwhile does not exist. Links to folders are not followed, since they can form a cycle.
            return
            [
                .. from entry in new DirectoryInfo(PathOf(folder)).EnumerateFileSystemInfos()
                where entry.Exists && (entry is FileInfo || entry.LinkTarget is null)
                select new FolderEntry(entry.Name, entry is DirectoryInfo, (entry as FileInfo)?.Length ?? 0, entry.LastWriteTimeUtc),
            ];
        }
        catch (DirectoryNotFoundException)
        {
            CheckRoot();
            return [];
        }
    }

    public string[] FindUploads(string name)
    {
        string folder = FolderWalk.FolderOf(name);
        try
        {
            IEnumerable<string> uploads = Directory.EnumerateFiles(PathOf(folder), "*" + ObjectKeys.UploadSuffix);
            return [.. uploads.Select(path => folder + Path.GetFileName(path)).Where(file => UploadNames.IsUploadOf(file, name))];
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }

    /// <summary>Deletes files durably, and the folders that become empty.</summary>
    public void Delete(string[] names)
    {
        CheckRoot();
        foreach (string path in names.Select(PathOf))
        {
            try
            {
                File.Delete(path);
            }
            catch (Exception failure) when (IsMissing(failure) || Directory.Exists(path))
            {
                // There is no such object.
            }
        }
        foreach (string name in names.DistinctBy(FolderWalk.FolderOf))
            Flush(FolderWalk.FoldersAround(name).FirstOrDefault(folder => !TryRemove(folder), ""));
    }

    private static bool IsMissing(Exception failure) => failure is FileNotFoundException or DirectoryNotFoundException;

    // Directory.Exists also returns false if the volume fails.
    private static bool IsGone(string path)
    {
        try
        {
            _ = File.GetAttributes(path);
            return false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return IsMissing(failure);
        }
    }

    // File.Move looks for the target and then renames, so that two racing writers can both succeed. A link is atomic, also on NFS.
    private static bool RenameExclusively(string from, string to)
    {
        try
        {
            if (OperatingSystem.IsWindows())
                File.Move(from, to, overwrite: false);
            else if (link(from, to) != 0 && Marshal.GetLastPInvokeError() is var errno)
                return errno == Exists ? false : throw new IOException($"cannot link {to}: {Marshal.GetPInvokeErrorMessage(errno)}", errno);
            return true;
        }
        catch (IOException) when (OperatingSystem.IsWindows() && File.Exists(to))
        {
            return false;
        }
        finally
        {
            File.Delete(from);
        }
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int link(string existing, string added);

    private SafeFileHandle Create(string name)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return File.OpenHandle(PathOf(name), FileMode.CreateNew, FileAccess.Write, Shared);
            }
            catch (IOException failure) when (IsMissing(failure) && attempt < CreateAttempts)
            {
                CreateFoldersAround(name);
            }
        }
    }

    private void CreateFoldersAround(string name)
    {
        CheckRoot();
        if (FolderWalk.FoldersAround(name).FirstOrDefault(folder => File.Exists(PathOf(folder[..^1]))) is { } taken)
            throw new StoreRefusal(ObjectStoreFailure.Invalid, $"{taken[..^1]} is a file, and cannot be a folder too");
        try
        {
            Directory.CreateDirectory(PathOf(FolderWalk.FolderOf(name)));
        }
        catch (IOException failure) when (IsMissing(failure) || failure.HResult == Exists)
        {
            // A deletion has removed one of the folders meanwhile. The caller tries again.
        }
    }

    private bool TryRemove(string folder)
    {
        try
        {
            // An operator's link to another volume is not an empty folder.
            var found = new DirectoryInfo(PathOf(folder[..^1]));
            if (found.LinkTarget is not null)
                return false;
            found.Delete();
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return IsMissing(failure);
        }
    }

    private void Flush(string folder)
    {
        try
        {
            files.FlushDirectory(PathOf(folder));
        }
        catch (IOException failure) when (folder.Length > 0 && (failure.HResult == NoEntry || IsMissing(failure) || IsGone(PathOf(folder))))
        {
            // Its last object was deleted meanwhile. Another writer may have created it again since.
        }
    }

    private void CheckRoot()
    {
        if (!Directory.Exists(root))
            throw new StoreRefusal(
                ObjectStoreFailure.NoSuchStore,
                $"there is no folder {root}. Correct the path, mount its volume, or create it"
            );
    }

    // On Windows a colon would name a stream of another file.
    private string PathOf(string name) =>
        OperatingSystem.IsWindows() && name.Contains(':')
            ? throw new StoreRefusal(ObjectStoreFailure.Invalid, "Windows allows no colon in a name")
            : Path.Join(root, name);
}
