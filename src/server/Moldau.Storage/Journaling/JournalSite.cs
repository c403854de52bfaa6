using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Journaling;

/// <summary>Represents where the last run has left the journal of a log directory, if anywhere.</summary>
/// <param name="Directory">The log directory.</param>
/// <param name="Folder">The folder with the ring; null if the <paramref name="Pointer"/> names a journal that was not found.</param>
/// <param name="Pointer">The pointer in the directory; null if there is no intact one.</param>
/// <param name="IsRequired">Whether the directory has <see cref="MarkerFile.ReplayRequired"/>.</param>
internal sealed record JournalSite(string Directory, string? Folder, JournalPointer? Pointer, bool IsRequired)
{
    /// <summary>Gets whether the ring is on a volume of its own, and so may be from another time than the directory.</summary>
    public bool IsApart => Folder != Directory;

    /// <summary>Gets whether acknowledged records may be in a journal that was not found.</summary>
    public bool IsMissing => Folder is null && IsRequired;

    /// <summary>Looks for the journal. Blocking.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="directory">The log directory.</param>
    /// <param name="apart">Its folder on the volume for journals; null if there is none.</param>
    public static JournalSite Find(IFileSystem files, string directory, string? apart)
    {
        bool isRequired = MarkerFile.ReplayRequired.Exists(files, directory);
        if (JournalPointer.Read(files, directory) is { } pointer)
            return new(directory, apart is not null && HasJournal(files, apart, pointer.JournalId) ? apart : null, pointer, isRequired);
        // The marker outlasts a pointer that is lost. Without both, a ring on the other volume belongs to another run.
        bool isApart = isRequired && apart is not null && !HasOwnRing(files, directory) && JournalNames.AnyIn(files, apart);
        return new(directory, isApart ? apart : directory, null, isRequired);
    }

    /// <summary>Returns whether a folder has a file of the journal with an id. Blocking.</summary>
    public static bool HasJournal(IFileSystem files, string folder, long id) =>
        JournalNames.PathsIn(folder).Any(path => StoredJournalFile.ReadHeader(files, path)?.Generation?.JournalId == id);

    // A first file that is damaged, and alone, may have been the pointer.
    private static bool HasOwnRing(IFileSystem files, string directory) =>
        JournalNames.PathsIn(directory).Skip(1).Any(files.FileExists)
        || StoredJournalFile.ReadFirst(files, JournalNames.PathOf(directory, 0)) is not null;
}
