using Moldau.Storage.Files;

namespace Moldau.Storage.Directories;

/// <summary>Represents a mark of <see cref="ReturnedLogs"/>. It stays until the log is known to fit the history of its partition.</summary>
public sealed class ReturnMark
{
    private readonly LogDirectory directory;
    private readonly string path;
    private volatile bool isSet = true;

    internal ReturnMark(LogDirectory directory, string name) => (this.directory, path) = (directory, Path.Join(directory.Path, name));

    /// <summary>Gets whether the mark has not been removed. Thread-safe.</summary>
    public bool IsSet => isSet;

    /// <summary>Gets or sets the offset from which this run knows the records to be kept elsewhere, so that they need no copy.</summary>
    public long KeptFrom { get; set; } = long.MaxValue;

    /// <summary>Removes the mark, without a flush: one that comes back only has the log checked again. Blocking, and thread-safe.</summary>
    public void Remove()
    {
        isSet = false;
        try
        {
            directory.Files.DeleteFile(path);
        }
        catch (IOException broken)
        {
            Report(broken);
        }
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
            Report(broken);
            throw;
        }
    }

    private void Report(IOException broken)
    {
        if (!directory.StaysOnlineAfter(broken))
            directory.Fail(broken);
    }
}
