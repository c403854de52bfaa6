using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Files;
using Moldau.Storage.Inspection;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Represents a journal file that a crash has left, and tells corruption from a torn tail. A frame is written only when all before it are
/// flushed, so that a crash can tear the last one only.
/// </summary>
internal sealed class StoredJournalFile(string path, ReadOnlyMemory<byte> bytes)
{
    private readonly List<StoredFrame> frames = [];
    private readonly List<FileDamage> damage = [];

    /// <summary>Gets the intact frames of the current generation, in order.</summary>
    public IReadOnlyList<StoredFrame> Frames => frames;

    /// <summary>Gets the current generation; null without frames.</summary>
    public JournalGeneration? Generation => frames.Count > 0 ? frames[0].Generation : null;

    /// <summary>Gets the damage that no crash explains.</summary>
    public IReadOnlyList<FileDamage> Damage => damage;

    /// <summary>Reads a file, which may be missing. Blocking.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="path">The path.</param>
    /// <param name="isRequired">Whether the file and its first frame are known to have been durable.</param>
    /// <exception cref="IOException">The disk fails, or a later version of Moldau has written the file.</exception>
    public static StoredJournalFile Read(IFileSystem files, string path, bool isRequired)
    {
        if (!files.FileExists(path))
        {
            var missing = new StoredJournalFile(path, default);
            if (isRequired)
                missing.Note(null, "the file is missing");
            return missing;
        }

        using IFile file = files.Open(path, FileOpen.Read);
        var stored = new StoredJournalFile(path, AtomicFile.ReadAll(file, path, Limits.StoredJournalFileBytesMax));
        stored.ReadFrames(stored.FindFirst(isRequired));
        return stored;
    }

    /// <summary>Returns the place of a file in its journal, usually from its first block alone; null if it is missing. Blocking.</summary>
    public static StoredHeader? ReadHeader(IFileSystem files, string path)
    {
        if (!files.FileExists(path))
            return null;
        return ReadFirst(files, path) is { } first
            ? new StoredHeader(first.Generation, first.Files)
            : new StoredHeader(Read(files, path, isRequired: true).Generation, 0);
    }

    /// <summary>Returns the first frame of a file; null if the file is missing, or its first block has no intact one. Blocking.</summary>
    public static StoredFrame? ReadFirst(IFileSystem files, string path)
    {
        if (!files.FileExists(path))
            return null;
        byte[] block = new byte[Limits.BlockBytes];
        using (IFile file = files.Open(path, FileOpen.Read))
            file.ReadFully(0, block);
        return StoredFrame.At(block, 0);
    }

    /// <summary>Returns the damaged bytes before the frame with an index; usually none.</summary>
    public ReadOnlyMemory<byte> GapBefore(int index) => bytes[(index == 0 ? 0 : frames[index - 1].End)..frames[index].Position];

    private StoredFrame? FindFirst(bool isRequired)
    {
        if (StoredFrame.At(bytes, 0) is { } first)
        {
            if (first.Version is < 0 or > JournalFrame.Version)
                throw new IOException($"{path}: a later version of Moldau has left this journal; start that version and stop it cleanly");
            if (first.FileBytes > bytes.Length)
                Note(bytes.Length, $"the file ends here, and has had {first.FileBytes} bytes");
            return first;
        }

        // Version 0 clears a file with zeros. A file that was being created may have them too.
        ReadOnlySpan<byte> header = bytes.Span[..Math.Min(bytes.Length, StoredFrame.CommonBytes)];
        if (!isRequired && !header.ContainsAnyExcept((byte)0))
            return null;
        StoredFrame? found = StoredFrame.FindAny(bytes);
        if (found is { Version: 0 } old && IsLaterUse(StoredFrame.GenerationOf(header), old.Generation))
            return null;
        if (isRequired || found is not null)
            Note(0, "the first frame is damaged");
        return found;
    }

    // In version 0, the first frame of a generation can be torn, with those of an earlier one behind it.
    private static bool IsLaterUse(JournalGeneration claimed, JournalGeneration found) =>
        claimed.JournalId == found.JournalId && claimed.Number > found.Number && (claimed.Number - found.Number) % 2 == 0;

    private void ReadFrames(StoredFrame? next)
    {
        while (next is { } frame)
        {
            frames.Add(frame);
            next = frame.Next(bytes);
            if (next?.Position - frame.NextPosition is > 0 and var gap)
                Note(frame.NextPosition, $"{gap} bytes are damaged, although later frames prove that they were flushed");
        }
    }

    private void Note(long? position, string problem) => damage.Add(new FileDamage(path, position, problem));
}

/// <summary>Represents what a journal file tells about its journal.</summary>
/// <param name="Generation">Its generation; null without an intact frame.</param>
/// <param name="Files">The number of files that the ring has had durably; 0 if it does not tell.</param>
internal readonly record struct StoredHeader(JournalGeneration? Generation, int Files);
