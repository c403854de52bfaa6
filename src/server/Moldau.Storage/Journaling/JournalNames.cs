using System.Globalization;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Journaling;

/// <summary>Names the files of a journal.</summary>
internal static class JournalNames
{
    /// <summary>Returns the path of the file with a number.</summary>
    public static string PathOf(string directory, int number) =>
        Path.Join(directory, string.Create(CultureInfo.InvariantCulture, $"{OwnFiles.JournalPrefix}{number}"));

    /// <summary>Returns the paths that files can have, in the order of their numbers. Listing a directory with many logs takes longer.</summary>
    public static string[] PathsIn(string directory) =>
        [.. Enumerable.Range(0, Limits.JournalFilesMax).Select(number => PathOf(directory, number))];

    /// <summary>Returns whether a folder has a file of a journal. Blocking.</summary>
    public static bool AnyIn(IFileSystem files, string folder) => PathsIn(folder).Any(files.FileExists);

    /// <summary>
    /// Deletes <see cref="MarkerFile.ReplayRequired"/>, then the files, and last the <see cref="JournalPointer"/>, durably, if there are any.
    /// Blocking.
    /// </summary>
    /// <param name="files">The file system.</param>
    /// <param name="directory">The log directory.</param>
    /// <param name="apart">Its folder on the volume for journals; null if there is none.</param>
    /// <param name="oldestFirst">The files with frames. A later one may make entries of an earlier one void, and so must outlast it.</param>
    public static void Delete(IFileSystem files, string directory, string? apart, IEnumerable<string> oldestFirst)
    {
        string required = Path.Join(directory, MarkerFile.ReplayRequired.Name);
        string[] elsewhere = apart is null ? [] : PathsIn(apart);
        string[] paths = [.. oldestFirst.Prepend(required).Union(elsewhere).Union(PathsIn(directory)).Where(files.FileExists)];
        if (paths.Length == 0)
            return;
        // A killed process may have renamed folders, or deleted one of the files, without a flush. Neither may return without the journal.
        files.FlushDirectory(directory);
        if (apart is not null)
            files.FlushDirectory(apart);
        foreach (string path in paths)
        {
            files.DeleteFile(path);
            files.FlushDirectory(elsewhere.Contains(path) ? apart! : directory);
        }
    }
}
