using Moldau.Protocol;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Checkpoints;

/// <summary>Represents an empty file whose existence records a fact. Apache Kafka ignores it. Blocking.</summary>
public sealed record MarkerFile(string Name)
{
    /// <summary>
    /// Marks a directory that failed, if its disk allows. The next start distrusts the disk: it writes unflushed records again whatever the
    /// flush policy, and the broker registers as one that may have lost records.
    /// </summary>
    public static readonly MarkerFile FailedFlush = new(OwnFiles.FailedFlush);

    /// <summary>
    /// Marks a directory whose journal a start has found corrupt or missing, until the broker has compared the ends of the logs with their
    /// other replicas.
    /// </summary>
    public static readonly MarkerFile LostJournal = new(OwnFiles.LostJournal);

    /// <summary>Marks the metadata directory of a broker that has started with logs and without all of its metadata, until it has opened them.</summary>
    public static readonly MarkerFile LostMetadata = new(OwnFiles.LostMetadata);

    /// <summary>
    /// Marks the copy of a log as complete. If the log itself is gone, the copy replaces it. If the log exists the swap did not finish and
    /// the log was used further, so the copy is outdated.
    /// </summary>
    public static readonly MarkerFile MoveComplete = new(OwnLogFiles.MoveComplete);

    /// <summary>
    /// Marks the metadata directory of an initial voter, from before its first record until its broker registers. The id of such a
    /// directory comes from the command line, so an earlier disk may have had it.
    /// </summary>
    public static readonly MarkerFile Unused = new(OwnFiles.Unused);

    /// <summary>
    /// Marks the metadata directory of a node that has made promises to other voters. It tells a lost <c>moldau.promises</c> from one that
    /// has never existed, because Apache Kafka wrote the log.
    /// </summary>
    public static readonly MarkerFile Promised = new(OwnFiles.Promised);

    /// <summary>Marks a log that stays closed after another program has run on it, because the checkpoints stop showing that.</summary>
    public static readonly MarkerFile Foreign = new(OwnLogFiles.Foreign);

    /// <summary>
    /// Marks a directory that must have a journal, which the marks of logs cannot tell: they outlast it. Created after the first two files
    /// are durable and before they get entries, and deleted before them. No pattern that matches these files should match its name.
    /// </summary>
    internal static readonly MarkerFile ReplayRequired = new(OwnFiles.ReplayRequired);

    /// <summary>Creates the file without a flush, unless it exists.</summary>
    public void Write(IFileSystem files, string folder) => files.Open(Path.Join(folder, Name), FileOpen.OpenOrCreate).Dispose();

    /// <summary>Creates the file durably, or again with the current time.</summary>
    public void WriteDurably(IFileSystem files, string folder)
    {
        using (IFile file = files.Open(Path.Join(folder, Name), FileOpen.CreateEmpty))
            file.Flush();
        files.FlushDirectory(folder);
    }

    /// <summary>Returns whether a folder has the file.</summary>
    public bool Exists(IFileSystem files, string folder) => files.FileExists(Path.Join(folder, Name));

    /// <summary>Deletes the file without a flush.</summary>
    public void Remove(IFileSystem files, string folder) => files.DeleteFile(Path.Join(folder, Name));

    /// <summary>Deletes the file durably, if it exists.</summary>
    public void RemoveDurably(IFileSystem files, string folder) => AtomicFile.Remove(files, folder, Name);
}
