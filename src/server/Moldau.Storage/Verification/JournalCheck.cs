using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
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
            string path = JournalNames.PathOf(directory, 0);
            try
            {
                // The configuration of the node is not known here, and nothing is written.
                var site = JournalSite.Find(disk, directory, JournalPointer.Read(disk, directory)?.Folder);
                if (JournalContent.Read(disk, site) is not { } content)
                    continue;
                isAny = true;
                bool wasClean = CleanShutdownFile.Exists(disk, directory);
                Dictionary<TopicPartition, ProvenEnd> ends = ProvenEndFile.Read(disk, directory);
                var restore = new JournalRestore(replayed, directory, content, wasClean, ends);
                restore.Run(
                    partition => directories.Select(each => Path.Join(each, partition.ToString())).Where(disk.DirectoryExists),
                    Array.ForEach
                );
                // For the forecast of the start, which finds no journal any more.
                ProvenEndFile.Write(replayed, directory, ends);
                JournalNames.Delete(replayed, directory, site.IsApart ? site.Folder : null, content.Paths);
                if (!wasClean)
                    restore.Damage.ForEach(each => findings.Damage(each, site.IsMissing ? Missing : Corrupt));
                if (!site.IsMissing)
                    findings.Note(path, Describe(restore), Response.Removed("after its replay"));
            }
            catch (IOException broken)
            {
                findings.Damage(path, broken.Message, Response.Kept("the directory goes offline"));
            }
        }

        return isAny ? replayed : disk;
    }

    private static Response Corrupt => Response.Ignored("the rest of the journal is replayed, and the node may have lost records");

    private static Response Missing => Response.Kept("the node does not start until the volume is mounted, or the loss is accepted");

    private static string Describe(JournalRestore restore) =>
        restore.Stale.Count > 0
            ? "the journal is not replayed into logs that are older copies, or that another program has opened since the crash"
        : restore.MissingBytes == 0 ? "the journal has nothing that the segments lack"
        : $"the journal has {restore.MissingBytes} bytes that the segments lack: start this version of Moldau before any other program";
}
