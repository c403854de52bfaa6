using System.Buffers.Binary;
using Moldau.Runtime.Files;
using Moldau.Storage.Indexes;

namespace Moldau.Storage.Inspection;

/// <summary>Represents an entry of an offset index.</summary>
/// <param name="RelativeOffset">The last offset of a batch, relative to the base offset.</param>
/// <param name="Position">The position of the batch.</param>
public readonly record struct OffsetIndexEntry(int RelativeOffset, int Position);

/// <summary>Represents an entry of a time index: no record up to the offset has a larger timestamp.</summary>
/// <param name="TimestampMs">The timestamp.</param>
/// <param name="RelativeOffset">The last offset of its batch, relative to the base offset.</param>
public readonly record struct TimeIndexEntry(long TimestampMs, int RelativeOffset);

/// <summary>Contains the content of an index file.</summary>
/// <param name="Entries">The entries, without zeros at the end.</param>
/// <param name="PreallocatedBytes">The number of zeros at the end: Kafka preallocates the index of the active segment.</param>
/// <param name="Damage">Damage of the file itself, or null. The entries are not compared with the log.</param>
public sealed record IndexContent<T>(IReadOnlyList<T> Entries, long PreallocatedBytes, FileDamage? Damage);

/// <summary>Reads complete index files.</summary>
public static class IndexReading
{
    /// <summary>Reads an <c>.index</c>.</summary>
    public static IndexContent<OffsetIndexEntry> Offsets(IFileSystem files, string path) =>
        Read(
            files,
            path,
            OffsetIndex.EntryBytes,
            static entry => new OffsetIndexEntry(
                BinaryPrimitives.ReadInt32BigEndian(entry),
                BinaryPrimitives.ReadInt32BigEndian(entry[4..])
            ),
            static (entry, before) =>
                entry.RelativeOffset >= 0
                && entry.Position >= 0
                && entry.RelativeOffset > before.RelativeOffset
                && entry.Position > before.Position
        );

    /// <summary>Reads a <c>.timeindex</c>.</summary>
    public static IndexContent<TimeIndexEntry> Times(IFileSystem files, string path) =>
        Read(
            files,
            path,
            TimeIndex.EntryBytes,
            static entry => new TimeIndexEntry(BinaryPrimitives.ReadInt64BigEndian(entry), BinaryPrimitives.ReadInt32BigEndian(entry[8..])),
            static (entry, before) => entry.TimestampMs > before.TimestampMs && entry.RelativeOffset >= before.RelativeOffset
        );

    /// <summary>Reads a <c>.txnindex</c>.</summary>
    public static IndexContent<AbortedTransaction> Transactions(IFileSystem files, string path) =>
        Read(files, path, TransactionIndex.EntryBytes, AbortedTransaction.Read, static (entry, before) =>
            entry.LastOffset > before.LastOffset && entry.FirstOffset < entry.LastOffset
        );

    private delegate T Decode<T>(ReadOnlySpan<byte> entry);

    private static IndexContent<T> Read<T>(IFileSystem files, string path, int entryBytes, Decode<T> decode, Func<T, T, bool> follows)
        where T : struct
    {
        byte[] bytes;
        using (IFile file = files.OpenUncached(path))
            bytes = Checkpoints.AtomicFile.ReadAll(file, path, int.MaxValue - 64);
        int used = bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        int count = Math.Min((used + entryBytes - 1) / entryBytes, bytes.Length / entryBytes);
        FileDamage? damage =
            bytes.Length % entryBytes == 0
                ? null
                : new FileDamage(
                    path,
                    bytes.Length - bytes.Length % entryBytes,
                    $"{bytes.Length} bytes, not a multiple of the {entryBytes} of an entry"
                );
        var entries = new List<T>(count);
        for (int i = 0; i < count; i++)
        {
            T entry = decode(bytes.AsSpan(i * entryBytes, entryBytes));
            if (i > 0 && !follows(entry, entries[i - 1]))
                damage ??= new FileDamage(path, (long)i * entryBytes, $"entry {i} is out of order");
            entries.Add(entry);
        }

        return new IndexContent<T>(entries, bytes.Length - (long)count * entryBytes, damage);
    }
}
