namespace Moldau.ObjectStores.Folders;

/// <summary>Describes a file or a folder, by its name without a path.</summary>
internal readonly record struct FolderEntry(string Name, bool IsFolder, long SizeBytes, DateTimeOffset Modified);

/// <summary>Finds the files whose paths begin with a text, one folder at a time. Folders are empty or end with a slash.</summary>
internal sealed class FolderWalk(string start)
{
    private readonly Stack<string> pending = new([FolderOf(start)]);

    /// <summary>Returns the folder that contains a name.</summary>
    public static string FolderOf(string name) => name[..(name.LastIndexOf('/') + 1)];

    /// <summary>Returns the folders around a name, from the innermost, without the root.</summary>
    public static IEnumerable<string> FoldersAround(string name)
    {
        for (string folder = FolderOf(name); folder.Length > 0; folder = FolderOf(folder[..^1]))
            yield return folder;
    }

    /// <summary>Returns the next folder to read, or null at the end.</summary>
    public string? Next() => pending.TryPop(out string? folder) ? folder : null;

    /// <summary>Returns the matching files among entries of a folder, and remembers the matching folders.</summary>
    public List<ObjectInfo> Take(string folder, IEnumerable<FolderEntry> entries)
    {
        List<ObjectInfo> files = [];
        foreach (FolderEntry entry in entries)
        {
            string name = folder + entry.Name;
            if (!name.StartsWith(start, StringComparison.Ordinal))
                continue;
            if (entry.IsFolder)
                pending.Push(name + "/");
            else
                files.Add(new ObjectInfo(name, entry.SizeBytes, entry.Modified));
        }
        return files;
    }
}
