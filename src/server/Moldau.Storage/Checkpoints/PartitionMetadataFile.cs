using System.Text;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;
using Moldau.Storage.Manifests;

namespace Moldau.Storage.Checkpoints;

/// <summary>
/// Represents a partition's <c>partition.metadata</c>, which contains the id of the topic that the folder belongs to (KIP-516).
/// </summary>
internal static class PartitionMetadataFile
{
    public const string Name = "partition.metadata";
    private const string BeforeId = "version: 0\ntopic_id: ";
    private const int IdChars = 22;

    /// <summary>Writes the file and an empty manifest. <see cref="Flush"/> makes it durable with the first flush of the log.</summary>
    public static void Write(IFileSystem files, string directory, Uuid topicId)
    {
        using (IFile file = files.Open(Path.Join(directory, Name), FileOpen.CreateEmpty))
            file.Write(0, Encoding.ASCII.GetBytes(Format(topicId)));
        if (topicId != Uuid.Zero && topicId != Uuid.ClusterMetadata)
            ManifestFile.Create(files, directory, topicId);
    }

    /// <summary>Returns the content of the file.</summary>
    public static string Format(Uuid topicId) => $"{BeforeId}{topicId}";

    /// <summary>Makes the file durable. Blocking.</summary>
    public static void Flush(IFileSystem files, string directory) => files.FlushIfPresent(Path.Join(directory, Name));

    /// <summary>
    /// Returns the topic id, or null if the file is absent, empty, all zeros or truncated, as a crash before its first flush leaves it.
    /// </summary>
    /// <exception cref="CheckpointException">The file is damaged.</exception>
    public static Uuid? Read(IFileSystem files, string directory) =>
        Parse(Path.Join(directory, Name), AtomicFile.Read(files, directory, Name, Limits.SmallFileBytesMax));

    /// <summary>Parses the content of a file.</summary>
    /// <exception cref="CheckpointException">The content is damaged.</exception>
    public static Uuid? Parse(string path, string? text)
    {
        if (string.IsNullOrEmpty(text?.Trim('\0', ' ', '\n')) || IsTorn(text))
            return null;
        string? version = null,
            id = null;
        foreach (string line in text.Split('\n'))
        {
            if (line.Split(':', 2, StringSplitOptions.TrimEntries) is [var key, var value])
                (version, id) = (key == "version" ? value : version, key == "topic_id" ? value : id);
        }

        if (version != "0" || !Uuid.TryParse(id, out Uuid topicId))
            throw new CheckpointException(path, "it has no topic id of version 0");
        return topicId;
    }

    /// <summary>
    /// Returns the topic id as <see cref="Read(IFileSystem, string)"/> does, and null with the reason if the file is damaged.
    /// </summary>
    public static Uuid? Read(IFileSystem files, string directory, out string? problem) =>
        CheckpointException.Catch(() => Read(files, directory), out problem);

    private static bool IsTorn(string text) =>
        text.Length < BeforeId.Length + IdChars
        && (text.StartsWith(BeforeId, StringComparison.Ordinal) || BeforeId.StartsWith(text, StringComparison.Ordinal));

    /// <summary>Returns whether two topic ids are known, and differ.</summary>
    public static bool IsOtherThan(this Uuid one, Uuid other) => one != other && one != Uuid.Zero && other != Uuid.Zero;
}
