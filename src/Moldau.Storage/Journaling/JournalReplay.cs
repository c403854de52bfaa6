using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Inspection;
using Moldau.Storage.Integrity;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Writes the journal that a crash has left in a directory to the segments, before any log is opened, and deletes it. A crash in between
/// repeats that. What is intact of a corrupt journal is replayed too, and the node then counts as one that may have lost records.
/// </summary>
/// <param name="directory">The directory.</param>
/// <param name="logs">The logs of all directories: somebody may have moved a folder since the crash.</param>
internal sealed class JournalReplay(LogDirectory directory, ILookup<TopicPartition, FoundLog> logs)
{
    private const string Remedy =
        "the intact entries of the journal are replayed. Acknowledged records may be missing, and are copied from other replicas if there are any";

    private FoundLog[] named = [];

    // For each of these logs; null if another program has opened it.
    private LogRestore?[] restores = [];

    /// <summary>Gets the offsets up to which the journal proves that logs were flushed.</summary>
    public Dictionary<TopicPartition, long> Ends { get; private set; } = [];

    /// <summary>Gets the ends of the logs whose folders are missing or others. The checkpoints may know only earlier ones.</summary>
    public Dictionary<TopicPartition, (long End, Uuid TopicId)> UnusedEnds { get; private set; } = [];

    /// <summary>Gets whether the directory has <see cref="ProvenEnds"/>, which the caller removes when the logs are open.</summary>
    public bool HasStoredEnds { get; private set; }

    public LogDirectory Directory => directory;

    /// <summary>Replays the journal if there is one. A directory that fails goes offline, and keeps its journal.</summary>
    public async Task RunAsync()
    {
        try
        {
            ResumeInterruptedStart();
            if (JournalContent.Read(directory.Files, directory.Path) is not { } content)
                return;
            named = [.. content.Partitions.SelectMany(partition => logs[partition])];
            restores = new LogRestore?[named.Length];
            await directory.RunBlocking<int>([.. Enumerable.Range(0, named.Length)], Limits.ConcurrentSmallFlushes, i =>
                Restore(content, i)
            );
            await directory.RunBlocking(() => Finish(content));
        }
        catch (IOException broken)
        {
            directory.Fail(broken);
        }
    }

    private void ResumeInterruptedStart()
    {
        HasStoredEnds = ProvenEnds.Exist(directory.Files, directory.Path);
        // After a clean stop, another program has recovered the logs.
        if (HasStoredEnds && !directory.WasClean)
            (Ends, directory.MayHaveLostRecords) = (ProvenEnds.Read(directory.Files, directory.Path), true);
    }

    private void Restore(JournalContent content, int index)
    {
        FoundLog log = named[index];
        if (content.EntriesFor(directory.Files, log.Partition, log.Folder) is not { } entries)
            return;
        var restore = new LogRestore(directory.Files, log.Folder);
        restore.Run(entries);
        restores[index] = restore;
    }

    // What the journal has shown is made durable before it is deleted.
    private void Finish(JournalContent content)
    {
        foreach ((FoundLog log, LogRestore? restore) in named.Zip(restores))
        {
            if (restore?.ProvenEnd > Ends.GetValueOrDefault(log.Partition))
                Ends[log.Partition] = restore.ProvenEnd;
        }

        UnusedEnds = content.Partitions.Except(Ends.Keys).ToDictionary(static partition => partition, content.EndOf);
        LogRestore[] done = [.. restores.OfType<LogRestore>()];
        NoteStaleLogs();
        if (!directory.WasClean)
            NoteCorruption([.. content.Damage, .. done.Select(static restore => restore.Conflict).OfType<FileDamage>()]);
        JournalNames.Delete(directory.Files, directory.Path, content.OlderFile);
        directory.Journal.ReplayedMarks = content.JournalId is { } id ? JournalMark.PrefixOf(id) : null;
        int replayed = done.Count(static restore => restore.ProvenEnd > 0);
        LogMessages.JournalReplayed(directory.Logger, directory.Path, replayed, done.Sum(static restore => restore.MissingBytes));
    }

    // A log in another directory has no mark if the node itself has moved it.
    private void NoteStaleLogs()
    {
        FoundLog[] stale = [.. named.Where((log, i) => restores[i] is null && log.Directory == directory)];
        if (stale.Length == 0)
            return;
        LogMessages.JournalStale(directory.Logger, directory.Path, stale.Length, stale[0].Partition);
        // The other program may have ended before it registered. The controller would then still believe that nothing is lost.
        ForgetRegistration();
    }

    private void NoteCorruption(FileDamage[] damage)
    {
        if (damage.Length == 0)
            return;
        foreach (IGrouping<string, FileDamage> file in damage.GroupBy(static each => each.Path))
        {
            FileDamage first = file.First();
            string where = first.Position is { } position ? $"byte {position}: " : "",
                others = file.Count() > 1 ? $" (damaged places: {file.Count()})" : "";
            directory.Report(new DamagedFile(file.Key, where + first.Problem + others, IsRepaired: false, Remedy));
        }

        directory.MayHaveLostRecords = directory.HasLostJournal = HasStoredEnds = true;
        ForgetRegistration();
        MarkerFile.LostJournal.Write(directory.Files, directory.Path);
        ProvenEnds.Write(directory.Files, directory.Path, Ends);
    }

    private void ForgetRegistration()
    {
        directory.LastRegistration = null;
        BrokerEpochFile.Remove(directory.Files, directory.Path);
    }
}
