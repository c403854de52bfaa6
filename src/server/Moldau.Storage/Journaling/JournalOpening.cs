using System.Globalization;
using Moldau.Protocol;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Journaling;

/// <summary>Finds the journals of a node at its start, and takes their folders on a volume of their own. Blocking.</summary>
internal static class JournalOpening
{
    /// <summary>Returns where each online directory has its journal. A directory whose volume fails goes offline.</summary>
    /// <exception cref="JournalMissingException">A journal is needed and was not found. No journal and no log is changed.</exception>
    /// <exception cref="JournalVolumeException">The folder for the journals cannot keep them.</exception>
    /// <exception cref="DiskException">Another process uses a folder.</exception>
    public static List<(LogDirectory Directory, JournalSite Site)> Run(LogStore store)
    {
        List<(LogDirectory Directory, JournalSite Site)> found = [];
        foreach (LogDirectory directory in store.AllDirectories)
            directory.RunOrFail(() =>
                found.Add((directory, JournalSite.Find(store.Files, directory.Path, directory.Journal.Volume?.Folder)))
            );
        // After a clean stop, another program has recovered the logs.
        RefuseMissing(store, found.FindAll(static each => each.Site.IsMissing && !each.Directory.Findings.WasClean));
        if (store.Options.JournalDirectory is { } root)
        {
            JournalMount.Check(store, root);
            found.ForEach(static each => TakeFolder(each.Directory, each.Site));
            if (store.Directories is [var first, ..] && store.Directories.All(IsOnline))
                first.RunOrFail(() => ReportOthers(store, root));
        }

        return found.FindAll(static each => IsOnline(each.Directory));
    }

    private static bool IsOnline(LogDirectory directory) => !directory.IsOffline;

    // A volume that is not mounted looks like one that was replaced, and only the operator knows which it is.
    private static void RefuseMissing(LogStore store, List<(LogDirectory Directory, JournalSite Site)> missing)
    {
        if (missing is not [var (directory, site), ..])
            return;
        string code = ConsentCode.OfIncident(
            missing.Select(static each => each.Site.Pointer!.JournalId.ToString(CultureInfo.InvariantCulture))
        );
        if (store.Options.IsJournalGivenUp?.Invoke(code) == true)
            return;
        string finding = directory.Journal.Volume switch
        {
            null => "moldau.journal.dir is not set. Set it again",
            var volume when volume.FindStray(site.Pointer!.JournalId) is { } stray =>
                $"a start with another copy of the log directory has moved it to {stray}. Replace {volume.Folder} with that folder",
            { Folder: var folder } when JournalNames.AnyIn(store.Files, folder) =>
                $"{folder} has the journal of another run, so that one of the two volumes is an older copy. Mount the latest volumes",
            { Folder: var folder } => $"{folder} has no journal. Mount the volume that this node has used, or correct moldau.journal.dir",
        };
        throw new JournalMissingException(
            $"{directory.Path} was not stopped cleanly, and acknowledged records may be only in its journal, which was in "
                + $"{site.Pointer!.Folder}. But {finding}, and start the node again.",
            code
        );
    }

    private static void TakeFolder(LogDirectory directory, JournalSite site)
    {
        if (directory.Journal.Volume is not { } volume)
            return;
        try
        {
            volume.Lock();
            if (site.Folder != volume.Folder)
                volume.Clear();
        }
        catch (IOException broken) when (broken is not DiskException { Failure: DiskFailure.Taken })
        {
            directory.Fail(broken);
        }
    }

    // They are not deleted, because their log directory may only be unmounted.
    private static void ReportOthers(LogStore store, string root)
    {
        foreach (string name in store.Files.ListDirectories(root))
        {
            string folder = Path.Join(root, name);
            bool isOther = Uuid.TryParse(name.Split('.')[0], out _) && store.Directories.All(each => each.JournalFolder != folder);
            if (isOther && JournalNames.AnyIn(store.Files, folder))
                LogMessages.JournalNotNeeded(store.Logger, folder);
        }
    }
}
