using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Checks that a volume is mounted at <c>moldau.journal.dir</c>. After a clean stop that volume is empty, so only its folder can tell.
/// Blocking.
/// </summary>
internal static class JournalMount
{
    /// <summary>
    /// Refuses the folder before a start has removed the marker of a clean stop. After a crash that is left to <see cref="Check"/>, so that
    /// the operator first learns that records are at stake.
    /// </summary>
    /// <exception cref="JournalVolumeException">The folder cannot keep a journal.</exception>
    public static void CheckUnlessCrashed(LogStore store)
    {
        if (store.Options.JournalDirectory is not { } root || ProblemOf(store, root) is not { } problem)
            return;
        if (!store.Options.Directories.Any(path => MarkerFile.ReplayRequired.Exists(store.Files, path)))
            throw new JournalVolumeException(problem);
    }

    /// <summary>Refuses a folder that cannot keep a journal, and warns of one that looks like an empty mount point.</summary>
    /// <exception cref="JournalVolumeException">The folder cannot keep a journal.</exception>
    public static void Check(LogStore store, string root)
    {
        if (ProblemOf(store, root) is { } problem)
            throw new JournalVolumeException(problem);
        if (store.Files.MountOf(root) is not { } mount)
            return;
        if (store.Options.Directories.Append("/").FirstOrDefault(path => store.Files.MountOf(path) == mount) is { } other)
            LogMessages.JournalSharesVolume(store.Logger, root, other);
    }

    // A journal may be as transient as its logs, as in a container for tests.
    private static string? ProblemOf(LogStore store, string root)
    {
        IFileSystem files = store.Files;
        if (!files.DirectoryExists(root))
            return $"moldau.journal.dir is {root}, but there is no such folder. Mount the volume for the journal, or correct the key. "
                + "The node does not create the folder, because it could end up on another volume: on a new volume, create it yourself.";
        if (files.MountOf(root) is not { IsTransient: true } mount || store.Options.Directories.All(path => files.MountOf(path) == mount))
            return null;
        return $"moldau.journal.dir is {root}, which is on a file system of the type {mount.Type}. Acknowledged records would be lost with "
            + "it when the machine restarts or the container is replaced. Mount a persistent volume there, or remove the key.";
    }
}
