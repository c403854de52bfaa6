using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Files;
using Moldau.Storage.Inspection;
using Moldau.Storage.Journaling;

namespace Moldau.Storage.Verification;

/// <summary>Replays the journals of a crashed node in memory, so that the logs are checked as the next start will find them.</summary>
internal static class JournalCheck
{
    /// <summary>Returns the files after the replay, and notes what it does.</summary>
    public static IFileSystem Replay(IFileSystem disk, IReadOnlyList<string> directories, FindingList findings)
    {
        var replayed = new DryRunFileSystem(disk);
        bool isAny = false;
        foreach (string directory in directories)
        {
            string path = JournalNames.PathsIn(directory)[0];
            try
            {
                if (JournalContent.Read(disk, directory) is not { } content)
                    continue;
                isAny = true;
                List<FileDamage> damage = [.. content.Damage];
                string what = Replay(replayed, content, directory, directories, damage);
                JournalNames.Delete(replayed, directory, content.OlderFile);
                if (!CleanShutdownFile.Exists(disk, directory))
                    findings.AddRange(damage.Select(static each => new RawFinding(each, true, Corrupt)));
                findings.Note(path, what, Response.Removed("after its replay"));
            }
            catch (IOException broken)
            {
                findings.Damage(path, broken.Message, Response.Kept("the directory goes offline"));
            }
        }

        return isAny ? replayed : disk;
    }

    private static Response Corrupt => Response.Ignored("the rest of the journal is replayed, and the node may have lost records");

    private static string Replay(
        IFileSystem files,
        JournalContent content,
        string own,
        IReadOnlyList<string> directories,
        List<FileDamage> damage
    )
    {
        long missing = 0;
        bool isStale = false;
        Dictionary<TopicPartition, long> ends = ProvenEnds.Read(files, own);
        foreach (TopicPartition partition in content.Partitions)
        {
            foreach (string folder in directories.Select(each => Path.Join(each, partition.ToString())).Where(files.DirectoryExists))
            {
                List<JournalEntry>? entries = content.EntriesFor(files, partition, folder);
                isStale |= entries is null && folder == Path.Join(own, partition.ToString());
                var restore = new LogRestore(files, folder);
                restore.Run(entries ?? []);
                missing += restore.MissingBytes;
                ends[partition] = Math.Max(ends.GetValueOrDefault(partition), restore.ProvenEnd);
                if (restore.Conflict is { } conflict)
                    damage.Add(conflict);
            }
        }

        // For the forecast of the start, which finds no journal any more.
        ProvenEnds.Write(files, own, ends);
        return isStale ? "another program has opened logs since the crash, and the journal is not replayed into them"
            : missing == 0 ? "the journal has nothing that the segments lack"
            : $"the journal has {missing} bytes that the segments lack: start this version of Moldau before any other program";
    }
}
