using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;

namespace Moldau.Restore;

/// <summary>
/// Represents the file that marks the directory of a restore until it is complete. It lists the fingerprints of what is being downloaded
/// there, so that a later restore can tell which logs begin as its own. Blocking.
/// </summary>
internal sealed class UnfinishedRestore(IFileSystem files, string directory)
{
    private const string FileName = OwnFiles.UnfinishedRestore,
        LockName = ".lock",
        LostAndFound = "lost+found";
    private const int FileBytesMax = 1 << 29;

    /// <summary>Returns whether the directory is empty, does not exist, or has a restore in which no node can have run.</summary>
    public bool IsUsable() =>
        !files.DirectoryExists(directory)
        || (files.FileExists(Path.Join(directory, FileName)) && !files.FileExists(Path.Join(directory, MetaProperties.FileName)))
        || files
            .ListFiles(directory)
            .Concat(files.ListDirectories(directory))
            .All(static name => name is LostAndFound or $"{FileName}.tmp");

    /// <summary>Returns the fingerprints of the earlier restore. Marks a new directory.</summary>
    public HashSet<string> Begin()
    {
        files.CreateDirectory(directory);
        if (AtomicFile.Read(files, directory, FileName, FileBytesMax) is { } text)
            return [.. text.Split('\n')];
        Write([]);
        return [];
    }

    /// <summary>
    /// Removes all that the earlier restore has left, except for some logs. Without checkpoints, those are validated when they are opened.
    /// </summary>
    /// <exception cref="IOException">Another restore uses the directory, or the disk has failed.</exception>
    public void KeepOnly(IReadOnlySet<string> folders)
    {
        using IDisposable held = files.Lock(Path.Join(directory, LockName));
        foreach (string name in files.ListFiles(directory).Where(static name => name is not (FileName or LockName)))
            files.DeleteFile(Path.Join(directory, name));
        foreach (string name in files.ListDirectories(directory).Where(name => name != LostAndFound && !folders.Contains(name)))
            files.DeleteDirectory(Path.Join(directory, name));
        files.FlushDirectory(directory);
    }

    /// <summary>Replaces the fingerprints. The logs must have nothing that contradicts the new ones.</summary>
    public void Write(IEnumerable<string> fingerprints) =>
        AtomicFile.Write(
            files,
            directory,
            FileName,
            $"'moldau restore' has not finished. Run it again to resume.\n{string.Join('\n', fingerprints)}"
        );

    /// <summary>Removes the mark.</summary>
    public void End() => files.DeleteFile(Path.Join(directory, FileName));
}
