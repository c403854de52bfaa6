using Moldau.Runtime.Files;

namespace Moldau.Storage.Directories;

/// <summary>Represents a mark of <see cref="MarkedReplicas"/>.</summary>
public sealed class ReplicaMark
{
    private readonly string path;
    private volatile bool isSet = true;

    internal ReplicaMark(LogDirectory directory, string name, string? note) =>
        (Directory, path, Note) = (directory, Path.Join(directory.Path, name), note);

    /// <summary>Gets the directory that has the mark.</summary>
    public LogDirectory Directory { get; }

    /// <summary>Gets the end of the file's name; null if the mark has no note.</summary>
    public string? Note { get; }

    /// <summary>Gets whether the mark has not been removed. Thread-safe.</summary>
    public bool IsSet => isSet;

    /// <summary>Removes the mark durably. Blocking, and thread-safe.</summary>
    public void Remove()
    {
        isSet = false;
        Directory.Attempt(() =>
        {
            Directory.Files.DeleteFile(path);
            Directory.Files.FlushDirectory(Directory.Path);
        });
    }

    internal void Write(ReplicaMark? replaced)
    {
        try
        {
            if (replaced is not null && Directory.Files.FileExists(replaced.path))
                Directory.Files.Rename(replaced.path, path);
            else
                Directory.Files.Open(path, FileOpen.OpenOrCreate).Dispose();
            Directory.Files.FlushDirectory(Directory.Path);
        }
        catch (IOException broken)
        {
            Directory.FailUnlessShortage(broken);
            throw;
        }
    }
}
