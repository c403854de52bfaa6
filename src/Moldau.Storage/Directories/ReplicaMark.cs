using Moldau.Storage.Files;

namespace Moldau.Storage.Directories;

/// <summary>Represents a mark of <see cref="MarkedReplicas"/>.</summary>
public sealed class ReplicaMark
{
    private readonly LogDirectory directory;
    private readonly string path;
    private volatile bool isSet = true;

    internal ReplicaMark(LogDirectory directory, string name) => (this.directory, path) = (directory, Path.Join(directory.Path, name));

    /// <summary>Gets whether the mark has not been removed. Thread-safe.</summary>
    public bool IsSet => isSet;

    /// <summary>Removes the mark durably. Blocking, and thread-safe.</summary>
    public void Remove()
    {
        isSet = false;
        directory.Attempt(() =>
        {
            directory.Files.DeleteFile(path);
            directory.Files.FlushDirectory(directory.Path);
        });
    }

    internal void Write()
    {
        try
        {
            directory.Files.Open(path, FileOpen.OpenOrCreate).Dispose();
            directory.Files.FlushDirectory(directory.Path);
        }
        catch (IOException broken)
        {
            directory.FailUnlessShortage(broken);
            throw;
        }
    }
}
