using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Integrity;

namespace Moldau.Storage.Manifests;

/// <summary>
/// Represents <c>moldau.manifest.ID</c> in the folder of a log, which Apache Kafka ignores. The topic id is in the name, so that a new log
/// needs only an empty file, which has nothing to flush, and so that the id survives damage to the content. Blocking.
/// </summary>
internal static class ManifestFile
{
    public const string Prefix = OwnLogFiles.ManifestPrefix;

    /// <summary>Returns the path of the file in a folder.</summary>
    public static string PathOf(string folder, Uuid topicId) => Path.Join(folder, $"{Prefix}{topicId}");

    /// <summary>Returns the topic id that the names in a folder have; null unless there is exactly one.</summary>
    public static Uuid? TopicIdIn(IReadOnlyList<string> names) => IdAfter(EarlierMarks.TopicIdPrefix, names) ?? IdAfter(Prefix, names);

    /// <summary>Returns the topic id of a closed log, or zero. <c>partition.metadata</c> has no checksum, so it is read last.</summary>
    public static Uuid TopicIdOf(IFileSystem files, string folder) =>
        TopicIdIn(files.ListFiles(folder)) ?? PartitionMetadataFile.Read(files, folder, out _) ?? Uuid.Zero;

    /// <summary>Creates the file unless it exists. The next flush of the folder makes it durable.</summary>
    public static void Create(IFileSystem files, string folder, Uuid topicId) =>
        files.Open(PathOf(folder, topicId), FileOpen.OpenOrCreate).Dispose();

    /// <summary>Returns whether the file is empty or absent.</summary>
    public static bool IsEmpty(IFileSystem files, string path) => !files.FileExists(path) || files.FileLength(path) == 0;

    /// <summary>Returns the lines of the file as the device has them: none if it is empty or absent, and null if it is damaged.</summary>
    public static string? Read(IFileSystem files, string folder, TopicPartition partition, Uuid topicId)
    {
        string path = PathOf(folder, topicId);
        return IsEmpty(files, path) || FileHealing.ReadStoredText(files, path) is not { } content
            ? ""
            : TextChecksum.Unseal($"{partition} {topicId}", content);
    }

    /// <summary>Replaces the file durably.</summary>
    public static void Write(IFileSystem files, string folder, TopicPartition partition, Uuid topicId, string lines) =>
        AtomicFile.Write(files, folder, $"{Prefix}{topicId}", TextChecksum.Seal($"{partition} {topicId}", lines));

    /// <summary>Empties the file durably. That needs no space.</summary>
    public static void Clear(IFileSystem files, string folder, Uuid topicId)
    {
        if (files.FileExists(PathOf(folder, topicId)))
        {
            using IFile file = files.Open(PathOf(folder, topicId), FileOpen.ReadWrite);
            file.SetLength(0);
            file.Flush();
        }

        // A replacement that has failed may have left its rename unflushed.
        files.FlushDirectory(folder);
    }

    private static Uuid? IdAfter(string prefix, IReadOnlyList<string> names)
    {
        List<Uuid> ids = [];
        foreach (string name in names)
        {
            if (name.StartsWith(prefix, StringComparison.Ordinal) && Uuid.TryParse(name[prefix.Length..], out Uuid id))
                ids.Add(id);
        }

        return ids is [var only] ? only : null;
    }
}
