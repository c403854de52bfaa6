using Moldau.Operations;
using Moldau.Storage.Inspection;
using Moldau.Storage.Recovery;

namespace Moldau.Commands.Logs;

/// <summary>Represents a file of a log directory that is to be dumped.</summary>
internal readonly record struct DataFile(string Path, DataFileKind Kind, long Bytes)
{
    /// <summary>Gets the topic according to the name of the file's folder; null if the folder does not belong to a partition.</summary>
    public string? FolderTopic =>
        System.IO.Path.GetFileName(System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(Path))) is { } folder
            ? DataFileNames.TopicOf(folder)
            : null;

    /// <summary>
    /// Returns the file at a path or, for a folder, all known files below it, ordered by path. A running node may remove files meanwhile;
    /// they are left out.
    /// </summary>
    /// <exception cref="UsageException">The path does not exist or leads to no known file.</exception>
    public static IReadOnlyList<DataFile> Find(string path)
    {
        if (Of(path) is { } file)
        {
            return file.Kind is not (DataFileKind.Unknown or DataFileKind.Lock)
                ? [file]
                : throw new UsageException($"{path}: not a file of a log directory");
        }

        if (!Directory.Exists(path))
            throw new UsageException($"{path}: no such file or folder");
        DataFile[] found =
        [
            .. Directory
                .EnumerateFiles(path, "*", new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.None })
                .Order(StringComparer.Ordinal)
                .Select(Of)
                .OfType<DataFile>()
                .Where(static file => file.Kind is not (DataFileKind.Unknown or DataFileKind.Lock)),
        ];
        return found.Length > 0 ? found : throw new UsageException($"{path}: contains no files of a log directory");
    }

    private static DataFile? Of(string path)
    {
        var file = new FileInfo(path);
        DataFileKind kind = BehindHole.IsFile(file.Name) ? DataFileKind.Segment : DataFileNames.KindOf(file.Name);
        return file.Exists ? new DataFile(path, kind, file.Length) : null;
    }
}
