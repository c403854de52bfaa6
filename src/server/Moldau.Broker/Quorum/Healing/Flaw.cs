using Moldau.Runtime.Files;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>Specifies what is wrong with a part of a file of the metadata log.</summary>
internal enum FlawKind
{
    /// <summary>The bytes are not intact batches.</summary>
    Bytes,

    /// <summary>A batch is intact apart from a field that its checksum does not cover, and whose right value is known.</summary>
    Header,

    /// <summary>Batches have offsets that do not belong at their place.</summary>
    Misplaced,

    /// <summary>The file is lost or too short.</summary>
    Missing,
}

/// <summary>Represents damage in a file of the metadata log.</summary>
/// <param name="Path">The file.</param>
/// <param name="Kind">What is wrong.</param>
/// <param name="Position">The first byte.</param>
/// <param name="EndPosition">The position after the last byte.</param>
internal sealed record Flaw(string Path, FlawKind Kind, long Position, long EndPosition)
{
    /// <summary>Gets the first offset of the log that is affected; -1 if the file is not a segment.</summary>
    public long From { get; init; } = -1;

    /// <summary>Gets the offset from which the log does not need the damaged bytes; null if no intact batch follows.</summary>
    public long? To { get; init; }

    /// <summary>Gets the damage in words, without the path.</summary>
    public string Description =>
        Kind switch
        {
            FlawKind.Header => $"a batch header is damaged at byte {Position}",
            FlawKind.Misplaced => $"a batch has a wrong offset at byte {Position}",
            FlawKind.Missing => $"data is missing from byte {Position} on",
            _ => $"the bytes {Position} to {EndPosition} are damaged",
        } + (From < 0 ? "" : $" (offset {From})");

    /// <summary>Returns the flaw of a range that the log has recorded.</summary>
    public static Flaw Of(string folder, DamagedRange range) =>
        new(
            System.IO.Path.Join(folder, range.FileName),
            range.Position == range.EndPosition ? FlawKind.Missing : FlawKind.Bytes,
            range.Position,
            range.EndPosition
        )
        {
            From = range.From,
            To = range.To,
        };

    /// <summary>Returns the flaw of a small file that is unusable as a whole. Blocking.</summary>
    public static Flaw OfFile(IFileSystem files, string path) =>
        files.FileExists(path) ? new Flaw(path, FlawKind.Bytes, 0, files.FileLength(path)) : new Flaw(path, FlawKind.Missing, 0, 0);
}
