using System.Globalization;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;

namespace Moldau.Storage.Integrity;

/// <summary>
/// Keeps damaged bytes that are about to be overwritten or removed, for an examination by hand. They are files in the log directory, since
/// Apache Kafka refuses a folder that it does not know. The oldest files make room for new ones. Thread-safe.
/// </summary>
public sealed class Quarantine
{
    /// <summary>The start of the file names.</summary>
    public const string Prefix = OwnFiles.QuarantinePrefix;

    // Leaves room in a file name of 255 characters for the prefix, the time, the name of a segment and a position.
    private const int PartitionCharactersMax = 170;

    private readonly LogDirectory directory;
    private readonly Lock gate = new();
    private List<(string Name, long Bytes)>? kept;

    internal Quarantine(LogDirectory directory) => this.directory = directory;

    /// <summary>
    /// Copies bytes of a file durably, as many as fit. Returns the path of the copy; null if there are no bytes or there is no space: a
    /// repair is more urgent than its evidence. Blocking.
    /// </summary>
    /// <param name="partition">The partition to which the file belongs; the default value for a file of the directory.</param>
    /// <param name="name">The name of the file.</param>
    /// <param name="bytes">The damaged bytes.</param>
    /// <exception cref="IOException">The disk has failed.</exception>
    public string? Keep(TopicPartition partition, string name, FileRegion bytes)
    {
        long limit = Math.Min(Limits.QuarantineBytesMax, directory.TotalBytes / Limits.QuarantineShare);
        int length = (int)Math.Min(bytes.Length, limit / 4);
        if (length == 0 || !directory.HasAmpleRoom)
            return null;
        string copy = string.Create(CultureInfo.InvariantCulture, $"{Prefix}{directory.NowMs:D13}{Tag(partition)}{name}@{bytes.Position}");
        string path = Path.Join(directory.Path, copy);
        lock (gate)
        {
            try
            {
                while (Kept.Count >= Limits.QuarantineFilesMax || Kept.Sum(static file => file.Bytes) + length > limit)
                    Remove(Kept[0]);
                Kept.Add((copy, length));
                Copy(bytes with { Length = length }, path);
                return path;
            }
            catch (DiskException missing) when (directory.StaysOnlineAfter(missing))
            {
                LogMessages.NotQuarantined(directory.Logger, partition, name, missing.Message);
                return null;
            }
        }
    }

    /// <summary>Deletes what is kept of a partition that was deleted: its records must not stay readable. Blocking.</summary>
    internal void Forget(TopicPartition partition)
    {
        lock (gate)
            Kept.FindAll(file => file.Name.Contains(Tag(partition), StringComparison.Ordinal)).ForEach(Remove);
    }

    // The names begin with the time, so that the oldest comes first.
    private List<(string Name, long Bytes)> Kept =>
        kept ??= [
            .. from name in directory.Files.ListFiles(directory.Path)
            where name.StartsWith(Prefix, StringComparison.Ordinal)
            select (name, directory.Files.FileLength(Path.Join(directory.Path, name))),
        ];

    // No topic name has a plus sign.
    private static string Tag(TopicPartition partition) =>
        partition.Topic is null ? "+"
        : partition.ToString() is var name && name.Length > PartitionCharactersMax ? $"+{name[^PartitionCharactersMax..]}+"
        : $"+{name}+";

    private void Remove((string Name, long Bytes) file)
    {
        directory.Files.DeleteFile(Path.Join(directory.Path, file.Name));
        Kept.Remove(file);
    }

    private void Copy(FileRegion bytes, string path)
    {
        using IFile target = directory.Files.Open(path, FileOpen.CreateEmpty);
        directory.Written(FileCopy.Run(bytes, target, 0));
        target.Flush();
        directory.Files.FlushDirectory(directory.Path);
    }
}
