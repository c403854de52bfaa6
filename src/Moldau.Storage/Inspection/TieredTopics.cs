using System.Buffers;
using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Storage.Files;

namespace Moldau.Storage.Inspection;

/// <summary>
/// Finds the topics with tiered storage before their logs are opened. The older segments of such a log are not on this disk: opening it
/// would raise its start to the first local segment, and Apache Kafka would then delete the others.
/// </summary>
internal static class TieredTopics
{
    private const string Key = "remote.storage.enable";
    private const sbyte TopicResource = 2;

    /// <summary>Returns the names of the topics that have tiered storage according to the metadata log in a folder.</summary>
    public static IReadOnlySet<string> Read(IFileSystem files, string folder)
    {
        HashSet<string> tiered = new(StringComparer.Ordinal);
        // Decoding takes much longer than reading, and hardly any cluster has such topics.
        if (!IsMentioned(files, folder))
            return tiered;
        Dictionary<Uuid, string> names = [];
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
                case ConfigRecord { ResourceType: TopicResource, Name: Key } config:
                    if (string.Equals(config.Value?.Trim(), "true", StringComparison.OrdinalIgnoreCase))
                        tiered.Add(config.ResourceName);
                    else
                        tiered.Remove(config.ResourceName);
                    break;
            }
        });
        return tiered;
    }

    private static bool IsMentioned(IFileSystem files, string folder)
    {
        byte[] key = Encoding.UTF8.GetBytes(Key);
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
