using System.Buffers;
using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Inspection;

/// <summary>Reads the topics in the metadata log of a node.</summary>
internal static class MetadataTopics
{
    private const string TieringKey = "remote.storage.enable";
    private const sbyte TopicResource = 2;

    /// <summary>
    /// Returns topic names by id, or null if the metadata cannot be read completely: then stray logs cannot be recognised.
    /// </summary>
    public static Dictionary<Uuid, string>? Read(IFileSystem files, string folder)
    {
        Dictionary<Uuid, string> names = [];
        return TryRead(files, folder, names, tiered: []) ? names : null;
    }

    /// <summary>
    /// Returns the topics with tiered storage, before their logs are opened. The older segments of such a log are not on this disk: opening
    /// it would raise its start to the first local segment, and Apache Kafka would then delete the others.
    /// </summary>
    public static IReadOnlySet<string> ReadTiered(IFileSystem files, string folder)
    {
        HashSet<string> tiered = new(StringComparer.Ordinal);
        // Decoding takes much longer than reading, and hardly any cluster has such topics.
        if (MentionsTiering(files, folder))
            TryRead(files, folder, names: [], tiered);
        return tiered;
    }

    private static bool TryRead(IFileSystem files, string folder, Dictionary<Uuid, string> names, HashSet<string> tiered) =>
        StoredMetadata.TryRead(files, folder, record =>
        {
            switch (record)
            {
                case TopicRecord topic:
                    names[topic.TopicId] = topic.Name;
                    break;
                case RemoveTopicRecord removed when names.Remove(removed.TopicId, out string? name):
                    tiered.Remove(name);
                    break;
                case ConfigRecord { ResourceType: TopicResource, Name: TieringKey } config:
                    if (string.Equals(config.Value?.Trim(), "true", StringComparison.OrdinalIgnoreCase))
                        tiered.Add(config.ResourceName);
                    else
                        tiered.Remove(config.ResourceName);
                    break;
            }
        });

    private static bool MentionsTiering(IFileSystem files, string folder)
    {
        byte[] key = Encoding.UTF8.GetBytes(TieringKey);
        using IMemoryOwner<byte> window = MemoryPool<byte>.Shared.Rent(Limits.ScanWindowBytes);
        return files
            .ListFiles(folder)
            .Where(static name => DataFileNames.KindOf(name) is DataFileKind.MetadataSnapshot or DataFileKind.Segment)
            .Any(name => Contains(files, Path.Join(folder, name), key, window.Memory.Span));
    }

    private static bool Contains(IFileSystem files, string path, byte[] text, Span<byte> window)
    {
        using IFile file = files.Open(path, FileOpen.Read);
        long length = file.Length;
        // The windows overlap, so that the text is found across their border.
        for (long position = 0; position < length; position += window.Length - text.Length)
        {
            Span<byte> part = window[..(int)Math.Min(window.Length, length - position)];
            file.Read(position, part);
            if (part.IndexOf(text) >= 0)
                return true;
        }

        return false;
    }
}
