using System.Buffers.Binary;
using System.Text;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Represents the file that a log directory has in place of a ring that is on another volume. It tells which journal the directory needs,
/// and how far that has got, so that a start notices if either volume is an older copy. It has the name of the ring's first file, and is a
/// header (<see cref="JournalFrame"/>) that counts no files:
/// <code>
/// pointer: common, 0 (8), 0 (4), generation of the last frame (8), end of that frame (4), folder
/// </code>
/// </summary>
/// <param name="JournalId">The id of the journal.</param>
/// <param name="Progress">How far it has got.</param>
/// <param name="Folder">The folder of the ring. A start only names it, since the directory may be a copy whose original uses it.</param>
internal sealed record JournalPointer(long JournalId, RingProgress Progress, string Folder)
{
    private const int LastGenerationAt = JournalFrame.FilesAt + sizeof(int),
        LastEndAt = LastGenerationAt + sizeof(long),
        FolderAt = LastEndAt + sizeof(int);

    /// <summary>Returns the path of the file in a log directory.</summary>
    public static string PathIn(string directory) => JournalNames.PathOf(directory, 0);

    /// <summary>Returns the pointer of a log directory; null if it has none that is intact. Blocking.</summary>
    public static JournalPointer? Read(IFileSystem files, string directory)
    {
        if (StoredJournalFile.ReadFirst(files, PathIn(directory)) is not { Version: 3, Files: 0, Bytes.Length: >= FolderAt } header)
            return null;
        ReadOnlySpan<byte> bytes = header.Bytes.Span;
        var progress = new RingProgress(
            header.Generation.Number,
            BinaryPrimitives.ReadInt64BigEndian(bytes[LastGenerationAt..]),
            BinaryPrimitives.ReadInt32BigEndian(bytes[LastEndAt..])
        );
        return new JournalPointer(header.Generation.JournalId, progress, Encoding.UTF8.GetString(bytes[FolderAt..]));
    }

    /// <summary>Writes the content durably, in place. What changes lies within one sector, which a power cut does not tear. Blocking.</summary>
    public void Write(IFileSystem files, string directory)
    {
        byte[] block = new byte[Limits.BlockBytes];
        BinaryPrimitives.WriteInt64BigEndian(block.AsSpan(LastGenerationAt), Progress.LastGeneration);
        BinaryPrimitives.WriteInt32BigEndian(block.AsSpan(LastEndAt), Progress.LastEnd);
        int length = FolderAt + Encoding.UTF8.GetBytes(Folder, block.AsSpan(FolderAt));
        JournalFrame.Seal(block.AsSpan(0, length), new JournalGeneration(JournalId, Progress.FirstNeeded), 0);
        using IFile file = files.Open(PathIn(directory), FileOpen.OpenOrCreate);
        file.Write(0, block);
        file.Flush();
    }
}

/// <summary>Represents how far a ring has got.</summary>
/// <param name="FirstNeeded">The oldest generation whose entries may not be flushed in place.</param>
/// <param name="LastGeneration">The generation of the last durable frame; -1 if there is none.</param>
/// <param name="LastEnd">The position after that frame.</param>
internal readonly record struct RingProgress(long FirstNeeded, long LastGeneration, int LastEnd);
