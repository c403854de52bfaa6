using Moldau.Protocol;
using Moldau.Replication.Registering;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Files;
using Moldau.Storage.Inspection;
using Moldau.Storage.Integrity;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Writes the journal that a crash has left in a directory to the segments, before any log is opened, and deletes it. A crash in between
/// repeats that. What is intact of a corrupt journal is replayed too, and the node then counts as one that may have lost records.
/// </summary>
/// <param name="directory">The directory.</param>
/// <param name="site">Where its journal is.</param>
/// <param name="logs">The logs of all directories: somebody may have moved a folder since the crash.</param>
internal sealed class JournalReplay(LogDirectory directory, JournalSite site, ILookup<TopicPartition, FoundLog> logs)
{
    private const string Remedy =
        "the intact entries of the journal are replayed. Acknowledged records may be missing, and are copied from other replicas if there are any";

    /// <summary>Gets what the journal proves about the ends of logs.</summary>
    public Dictionary<TopicPartition, ProvenEnd> Ends { get; private set; } = [];

    /// <summary>Gets whether the directory has <see cref="ProvenEndFile"/>, which the caller removes when the logs are open.</summary>
    public bool HasStoredEnds { get; private set; }

    /// <summary>Gets whether one of these logs had no folder.</summary>
    public bool HasLostFolders => Ends.Values.Any(static end => end.LostTopicId != Uuid.Zero);

    public LogDirectory Directory => directory;

    /// <summary>Replays the journal if there is one. A directory that fails goes offline, and keeps its journal.</summary>
    public async Task RunAsync()
    {
        try
        {
            HasStoredEnds = ProvenEndFile.Exist(directory.Files, directory.Path);
            // After a clean stop, another program has recovered the logs.
            if (HasStoredEnds && !directory.Findings.WasClean)
            {
                Ends = ProvenEndFile.Read(directory.Files, directory.Path);
                if (directory.Findings.HadLostJournal)
                    directory.Runs.Add(LossSign.JournalDamaged, directory.Path);
            }

            if (JournalContent.Read(directory.Files, site) is not { } content)
                return;
            var restore = new JournalRestore(directory.Files, directory.Path, content, directory.Findings.WasClean, Ends);
            await directory.RunBlocking(() =>
                restore.Run(partition => logs[partition].Select(static log => log.Folder), directory.RunTogether)
            );
            await directory.RunBlocking(() => Finish(content, restore));
        }
        catch (IOException broken)
        {
            directory.Fail(broken);
        }
    }

    // What the journal has shown is made durable before it is deleted.
    private void Finish(JournalContent content, JournalRestore restore)
    {
        if (restore.Stale.Count > 0)
        {
            LogMessages.JournalStale(directory.Logger, directory.Path, restore.Stale.Count, restore.Stale[0]);
            // The other program may have ended before it registered. The controller would then still believe that nothing is lost.
            directory.Runs.Distrust();
        }

        if (!directory.Findings.WasClean && restore.Damage.Count > 0)
            NoteCorruption(restore.Damage);
        else if (restore.Stale.Exists(Ends.ContainsKey) || HasLostFolders)
            directory.Attempt(StoreEnds);
        directory.ThrowIfFailed();
        // A kill may have left a header unflushed. The frames that it makes void must not return when the later files are gone.
        foreach (string path in content.Paths)
            directory.Files.FlushIfPresent(path);
        JournalNames.Delete(directory.Files, directory.Path, directory.Journal.Volume?.Folder, content.Paths);
        directory.Journal.ReplayedId = content.JournalId;
        LogMessages.JournalReplayed(directory.Logger, directory.Path, restore.Replayed, restore.MissingBytes);
    }

    private void NoteCorruption(List<FileDamage> damage)
    {
        foreach (IGrouping<string, FileDamage> file in damage.GroupBy(static each => each.Path))
        {
            FileDamage first = file.First();
            string where = first.Position is { } position ? $"byte {position}: " : "",
                others = file.Count() > 1 ? $" (damaged places: {file.Count()})" : "";
            directory.Report(new DamagedFile(file.Key, where + first.Problem + others, IsRepaired: false, Remedy));
        }

        directory.Runs.Add(LossSign.JournalDamaged, directory.Path);
        directory.Runs.Distrust();
        MarkerFile.LostJournal.Write(directory.Files, directory.Path);
        StoreEnds();
    }

    private void StoreEnds()
    {
        HasStoredEnds = true;
        ProvenEndFile.Write(directory.Files, directory.Path, Ends);
    }
}
