using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>Represents the files of a machine at one instant, as a snapshot of its volumes has them.</summary>
internal sealed class DiskCopy(SimulatedDisk disk)
{
    private readonly Dictionary<string, byte[]> files = disk.Damage.ListFiles().ToDictionary(static path => path, disk.Damage.Read);

    /// <summary>Gets the paths of the files, in order.</summary>
    public IReadOnlyList<string> Paths => [.. files.Keys.Order(StringComparer.Ordinal)];

    /// <summary>Removes a file or a folder durably.</summary>
    public static void Remove(SimulatedDisk disk, string path)
    {
        disk.DeleteDirectory(path);
        if (disk.FileExists(path))
            disk.DeleteFile(path);
        if (disk.DirectoryExists(ParentOf(path)))
            disk.FlushDirectory(ParentOf(path));
    }

    /// <summary>Returns the folder of a path.</summary>
    public static string ParentOf(string path) => path[..Math.Max(1, path.LastIndexOf('/'))];

    /// <summary>Returns whether a file has changed or gone since.</summary>
    public bool Differs(string path) => !disk.FileExists(path) || !disk.Damage.Read(path).AsSpan().SequenceEqual(files[path]);

    /// <summary>Replaces a file or a folder durably by its copy, on the same machine or another one.</summary>
    public void PutBack(string path, SimulatedDisk? target = null)
    {
        target ??= disk;
        Remove(target, path);
        foreach (string name in Paths.Where(each => each == path || each.StartsWith(path + "/", StringComparison.Ordinal)))
        {
            target.CreateDirectory(ParentOf(name));
            using IFile file = target.Open(name, FileOpen.CreateEmpty);
            file.Write(0, files[name]);
            file.Flush();
            for (string folder = name; folder != "/"; )
                target.FlushDirectory(folder = ParentOf(folder));
        }
    }
}
