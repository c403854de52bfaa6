using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Writes the journal that a crash has left in a directory to the segments, before any log is opened, and deletes it. A crash in between
/// repeats that.
/// </summary>
/// <param name="directory">The directory.</param>
/// <param name="logs">The logs of all directories: somebody may have moved a folder since the crash.</param>
internal sealed class JournalReplay(LogDirectory directory, ILookup<TopicPartition, FoundLog> logs)
{
    private readonly List<FoundLog> marked = [];
    private JournalContent? content;
    private long restoredBytes;
    private int next = -1;

    /// <summary>Replays the journal if there is one. A directory that fails goes offline, and keeps its journal.</summary>
    public async Task RunAsync()
    {
        try
        {
            content = JournalContent.Read(directory.Files, directory.Path);
            if (content is null)
                return;
            await directory.RunBlocking(FindMarks);
            int workers = Math.Min(Limits.ConcurrentFlushes, marked.Count);
            await Task.WhenAll(Enumerable.Range(0, workers).Select(_ => directory.RunBlocking(Restore)));
            await directory.RunBlocking(() => JournalFile.DeleteBoth(directory.Files, directory.Path, content.OlderFile));
            LogMessages.JournalReplayed(directory.Logger, directory.Path, marked.Count, restoredBytes);
        }
        catch (IOException broken)
        {
            directory.Fail(broken);
        }
    }

    private void FindMarks()
    {
        List<TopicPartition> stale = [];
        foreach (TopicPartition partition in content!.Partitions)
        {
            int before = marked.Count;
            marked.AddRange(logs[partition].Where(log => content.IsMarked(directory.Files, log.Folder)));
            // Without a folder, the log was deleted or moved.
            if (marked.Count == before && logs[partition].Any(log => log.Directory == directory))
                stale.Add(partition);
        }

        if (stale.Count == 0)
            return;
        LogMessages.JournalStale(directory.Logger, directory.Path, stale.Count, stale[0]);
        // The other program may have ended before it registered. The controller would then still believe that nothing is lost.
        directory.LastRegistration = null;
        BrokerEpochFile.Remove(directory.Files, directory.Path);
    }

    private void Restore()
    {
        for (int i = Interlocked.Increment(ref next); i < marked.Count; i = Interlocked.Increment(ref next))
        {
            FoundLog log = marked[i];
            Interlocked.Add(ref restoredBytes, content!.Restore(directory.Files, log.Partition, log.Folder, directory.HasFailedBefore));
        }
    }
}
