using System.Text;
using Moldau.Protocol.Batches;

namespace Moldau.Streams.Disk;

/// <summary>Reads and writes the files of one store in one partition. All calls block.</summary>
/// <param name="disk">The disk.</param>
/// <param name="prefix">The result of <see cref="PrefixOf"/>.</param>
/// <param name="identity">What the state is made from. Files with another identity are dropped.</param>
internal sealed class StoreFiles(StateDisk disk, string prefix, string identity)
{
    private const int NameCharactersMax = 100;

    public StateDisk Disk => disk;

    private string ManifestName => prefix + "manifest";

    /// <summary>Returns how the names of the files of a store begin. The hash tells names apart that are long or differ in case only.</summary>
    public static string PrefixOf(string store, int partition) =>
        $"{partition}-{store[..Math.Min(store.Length, NameCharactersMax)]}@{Crc32C.Compute(Encoding.UTF8.GetBytes(store)):x8}.";

    /// <summary>Returns the prefix of a file; null if it belongs to no store.</summary>
    public static string? PrefixOfFile(string name) =>
        name.IndexOf('@', StringComparison.Ordinal) is >= 0 and int at && name.IndexOf('.', at) is >= 0 and int end
            ? name[..(end + 1)]
            : null;

    /// <summary>Opens the last checkpoint, and deletes what a crash has left beside it.</summary>
    /// <exception cref="StoreDamagedException">The files are damaged, or have other state.</exception>
    public (Checkpoint Checkpoint, TableFile[] Tables) Open()
    {
        List<TableFile> tables = [];
        try
        {
            Manifest? manifest = CheckedFile.Read(disk.Folder, ManifestName) is { } bytes ? Manifest.Read(bytes) : null;
            if (manifest is not null && manifest.Identity != identity)
                throw new StoreDamagedException($"its files are for '{manifest.Identity}', and it is now '{identity}'");
            foreach (TableDescription table in manifest?.Tables ?? [])
                tables.Add(OpenTable(table));
            DeleteExcept([ManifestName, .. tables.Select(static table => table.Name)]);
            return (manifest?.Checkpoint ?? Checkpoint.Start, [.. tables]);
        }
        catch (Exception e)
        {
            tables.ForEach(static table => table.Dispose());
            if (e is IOException)
                throw new StoreDamagedException(e.Message, e);
            throw;
        }
    }

    /// <summary>Writes layers into one table.</summary>
    /// <param name="id">The id of the table.</param>
    /// <param name="layers">The layers, the newest one first.</param>
    /// <param name="isOldest">Whether there are no older layers, for which tombstones and deleted ranges have to stay.</param>
    /// <param name="cancellation">Ends the work. The next <see cref="Open"/> deletes the file.</param>
    public TableFile Write(long id, ILayer[] layers, bool isOldest, CancellationToken cancellation)
    {
        TableDescription written;
        using (IStateFile file = disk.Folder.Create(NameOf(id)))
        {
            var writer = new TableWriter(file, id, disk.BlockBytes);
            using var entries = new MergingCursor(layers, keepsTombstones: !isOldest);
            while (entries.MoveNext())
            {
                cancellation.ThrowIfCancellationRequested();
                writer.Add(entries.Key.Span, entries.Value.Span, entries.IsTombstone);
            }

            written = writer.Finish(
                isOldest ? KeyRangeSet.Empty : KeyRangeSet.Empty.With(layers.SelectMany(static layer => layer.Deleted.All))
            );
        }

        return OpenTable(written);
    }

    /// <summary>Replaces the manifest, and then deletes closed tables that it does not name any more.</summary>
    public void Save(Checkpoint checkpoint, TableFile[] tables, string[] obsolete)
    {
        CheckedFile.Write(
            disk.Folder,
            ManifestName,
            new Manifest(identity, checkpoint, [.. tables.Select(static table => table.Description)]).ToBytes()
        );
        foreach (string name in obsolete)
            disk.Folder.Delete(name);
    }

    /// <summary>Deletes all files, which are closed.</summary>
    public void Delete()
    {
        disk.Folder.Delete(ManifestName);
        DeleteExcept([]);
    }

    private string NameOf(long table) => $"{prefix}{table:x16}.table";

    private TableFile OpenTable(TableDescription table)
    {
        IStateFile file = disk.Folder.Open(NameOf(table.Id));
        try
        {
            return new TableFile(NameOf(table.Id), table, file, disk.Cache);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private void DeleteExcept(HashSet<string> kept)
    {
        foreach (string name in disk.Folder.List().Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && !kept.Contains(name)))
            disk.Folder.Delete(name);
    }
}
