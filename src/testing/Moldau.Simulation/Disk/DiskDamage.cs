namespace Moldau.Simulation.Disk;

/// <summary>
/// Damages the files of a simulated disk at rest, without an error and without a change of their times. Dirty pages of a file are written
/// back first. Changed bytes are on the platter only: a process sees them after <see cref="Evict"/> or a power cut, or with an uncached
/// read. These calls are no operations of the disk: they do not count, do not fail, and work while the power is off.
/// </summary>
public sealed class DiskDamage
{
    private readonly FolderTree tree;
    private readonly WorldTrace? trace;

    internal DiskDamage(FolderTree tree, WorldTrace? trace) => (this.tree, this.trace) = (tree, trace);

    /// <summary>Returns the paths of all files, in order.</summary>
    public IReadOnlyList<string> ListFiles() => [.. FilesIn(tree.Root, "")];

    /// <summary>Returns what the device has of a file once its dirty pages are written back. Changes nothing.</summary>
    public byte[] Read(string path)
    {
        FileNode file = tree.File(path);
        byte[] bytes = new byte[file.Length];
        file.ReadStored(0, bytes);
        return bytes;
    }

    /// <summary>Inverts one bit, from 0 for the lowest of a byte to 7.</summary>
    public void FlipBit(string path, long position, int bit)
    {
        byte stored = 0;
        ArgumentOutOfRangeException.ThrowIfZero(tree.File(path).ReadStored(position, new Span<byte>(ref stored)), nameof(position));
        Overwrite(path, position, [(byte)(stored ^ (1 << bit))]);
    }

    /// <summary>Fills a block with zeros, as far as the file reaches.</summary>
    public void Zero(string path, long position, int length) => Overwrite(path, position, new byte[length]);

    /// <summary>
    /// Puts a block of one file over a block of the same or another file, as far as that reaches. Beyond its end the source has zeros.
    /// </summary>
    public void Misdirect(string source, long sourcePosition, string path, long position, int length)
    {
        byte[] block = new byte[length];
        tree.File(source).ReadStored(sourcePosition, block);
        Overwrite(path, position, block);
    }

    /// <summary>Cuts a file durably. Open handles see the new length at once.</summary>
    public void Shorten(string path, long length)
    {
        FileNode file = Find(path, length);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, file.Length);
        file.SetLength(length);
        file.Flush();
    }

    /// <summary>Removes a file durably, with the changes of its folder so far. Open handles keep working.</summary>
    public void Lose(string path)
    {
        Find(path, 0);
        (FolderNode folder, string name) = tree.Place(path);
        folder.Remove(name);
        folder.Flush();
    }

    /// <summary>Drops a file from the page cache. A read that must not wait then fails once for each of its pages.</summary>
    public void Evict(string path) => Find(path, 0).Evict();

    private void Overwrite(string path, long position, ReadOnlySpan<byte> bytes) => Find(path, position).Damage(position, bytes);

    private FileNode Find(string path, long position)
    {
        trace?.Add(TraceEvent.Fault, 0, position, WorldTrace.Digest(path));
        return tree.File(path);
    }

    private static IEnumerable<string> FilesIn(FolderNode folder, string path) =>
        folder.Names.SelectMany(entry => entry.Value is FolderNode inner ? FilesIn(inner, $"{path}/{entry.Key}") : [$"{path}/{entry.Key}"]);
}
