using System.Runtime.InteropServices;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>
/// Frames encoded records with their places, so that one <see cref="OpenFile"/> can hold them for any number of files. A partition has such a
/// backlog while its task may open no more files.
/// </summary>
internal static class Backlog
{
    public static byte[] Frame(FilePlace place, long offset, ReadOnlySpan<byte> record)
    {
        Head head = new(offset, place.Part, place.Topic.Length, place.Folder.Length, record.Length);
        return [.. MemoryMarshal.AsBytes([head]), .. MemoryMarshal.AsBytes((place.Topic + place.Folder).AsSpan()), .. record];
    }

    /// <summary>Returns the records in order. Their bytes are only valid until the next is asked for.</summary>
    public static IEnumerable<(FilePlace Place, long Offset, ReadOnlyMemory<byte> Record)> Read(OpenFile frames)
    {
        foreach (RecordRun run in frames.Runs())
        {
            for (ReadOnlyMemory<byte> rest = run.Bytes; !rest.IsEmpty; )
            {
                Head head = MemoryMarshal.Read<Head>(rest.Span);
                int start = Head.Size + (sizeof(char) * (head.TopicLength + head.FolderLength));
                string names = new(MemoryMarshal.Cast<byte, char>(rest.Span[Head.Size..start]));
                FilePlace place = new(names[..head.TopicLength], names[head.TopicLength..], head.Part);
                yield return (place, head.Offset, rest.Slice(start, head.RecordBytes));
                rest = rest[(start + head.RecordBytes)..];
            }
        }
    }

    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private readonly record struct Head(long Offset, FilePart Part, int TopicLength, int FolderLength, int RecordBytes)
    {
        public const int Size = 24;
    }
}
