using Moldau.Protocol;
using Moldau.Storage.Files;
using Moldau.Storage.Inspection;
using Moldau.Storage.Journaling;

namespace Moldau.Storage.Verification;

/// <summary>Replays the journals of a crashed node in memory, so that the logs are checked as the next start will find them.</summary>
internal static class JournalCheck
{
    /// <summary>Returns the files after the replay, and notes what it does.</summary>
    public static IFileSystem Replay(IFileSystem disk, IReadOnlyList<string> directories, List<RawFinding> findings)
    {
        var replayed = new DryRunFileSystem(disk);
        bool isAny = false;
        foreach (string directory in directories)
        {
            string path = JournalFile.PathsIn(directory)[0];
            try
            {
                if (JournalContent.Read(disk, directory) is not { } content)
                    continue;
                isAny = true;
                string what = Replay(replayed, content, directory, directories);
                JournalFile.DeleteBoth(replayed, directory, content.OlderFile);
                findings.Add(new RawFinding(new FileDamage(path, null, what), false, Response.Removed("after its replay")));
            }
            catch (IOException broken)
            {
                findings.Add(new RawFinding(new FileDamage(path, null, broken.Message), true, Response.Kept("the directory goes offline")));
            }
        }

        return isAny ? replayed : disk;
    }

    private static string Replay(IFileSystem files, JournalContent content, string own, IReadOnlyList<string> directories)
    {
        long missing = 0;
        bool isStale = false;
        foreach (TopicPartition partition in content.Partitions)
        {
            string[] folders = [.. directories.Select(each => Path.Join(each, partition.ToString()))];
            if (Array.Find(folders, folder => content.IsMarked(files, folder)) is { } marked)
                missing += content.Restore(files, partition, marked, rewrites: false);
            else
                isStale |= files.DirectoryExists(Path.Join(own, partition.ToString()));
        }

        return isStale ? "another program has opened logs since the crash, and the journal is not replayed into them"
            : missing == 0 ? "the journal has nothing that the segments lack"
            : $"the journal has {missing} bytes that the segments lack: start this version of Moldau before any other program";
    }
}
