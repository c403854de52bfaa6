namespace Moldau.Storage.Files;

/// <summary>
/// Represents the folder of a log. Its files have only their names, so that they all follow when the folder is renamed. Thread-safe.
/// </summary>
internal sealed class LogFolder(string path)
{
    private volatile string path = path;

    public string Path
    {
        get => path;
        set => path = value;
    }

    /// <summary>Returns the path of a file in the folder.</summary>
    public string PathOf(string name) => System.IO.Path.Join(path, name);
}
