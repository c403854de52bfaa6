using System.Globalization;
using System.Text;
using Moldau.Protocol;
using Moldau.Storage.Epochs;

namespace Moldau.Storage.Manifests;

/// <summary>Describes a closed segment.</summary>
/// <param name="BaseOffset">The base offset.</param>
/// <param name="NextOffset">The offset below which no other segment begins.</param>
/// <param name="Size">The size of the log file.</param>
/// <param name="Checksum">The checksum; null until a segment that was not written in one run has been read whole.</param>
internal readonly record struct RecordedSegment(long BaseOffset, long NextOffset, int Size, SegmentChecksum? Checksum);

/// <summary>
/// Represents what is recorded about a log (docs/design/damage.md#manifest). It may lack segments, but has none that the folder should not
/// have.
/// </summary>
internal sealed record Manifest
{
    /// <summary>Gets the manifest of an empty file.</summary>
    public static Manifest None { get; } = new();

    /// <summary>Gets the start of the whole log.</summary>
    public long LogStart { get; init; }

    /// <summary>Gets <see cref="PartitionLog.StartEpoch"/>.</summary>
    public int StartEpoch { get; init; } = -1;

    /// <summary>Gets the base offset of the first segment; -1 if it is not recorded.</summary>
    public long First { get; init; } = -1;

    /// <summary>Gets the base offset of the segment after the closed ones. Everything below it is durable.</summary>
    public long End { get; init; }

    /// <summary>Gets the offset up to which the log is compacted; -1 if it never was.</summary>
    public long CleanedTo { get; init; } = -1;

    /// <summary>Gets the leader epochs that start below <see cref="End"/>. No batch can confirm that of a tiered, compacted or damaged record.</summary>
    public EpochStart[] Epochs { get; init; } = [];

    /// <summary>Gets the offset below which the epochs are known.</summary>
    public long EpochsEnd => Epochs.Length > 0 ? End : 0;

    /// <summary>Gets the closed segments in offset order.</summary>
    public RecordedSegment[] Segments { get; init; } = [];

    /// <summary>Gets the words of the <see cref="TransactionChecksums"/>.</summary>
    public string Aborted { get; init; } = "";

    /// <summary>Parses a text that <see cref="Format"/> has made. Lines of other kinds are left to later releases.</summary>
    public static Manifest Parse(string text)
    {
        ILookup<string, string[]> lines = Lines(text).ToLookup(static words => words[0], static words => words[1..]);
        if (lines["log"].FirstOrDefault() is not [var start, var first, var end, var cleaned, .. var more])
            return None;
        return new Manifest
        {
            LogStart = Number(start),
            StartEpoch = more is [var epoch, ..] ? (int)Number(epoch) : -1,
            First = Number(first),
            End = Number(end),
            CleanedTo = Number(cleaned),
            Epochs = ParseEpochs(lines["epochs"].SelectMany(static words => words)),
            Segments = [.. lines["segment"].Select(ParseSegment)],
            Aborted = string.Join(' ', lines["aborted"].SelectMany(static words => words)),
        };
    }

    /// <summary>Returns the words of each line.</summary>
    public static string[][] Lines(string? text) =>
        Array.ConvertAll((text ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries), static line => line.Split(' '));

    /// <summary>Parses a decimal number.</summary>
    public static long Number(string word) => long.Parse(word, CultureInfo.InvariantCulture);

    /// <summary>Parses pairs of an epoch and its start offset.</summary>
    public static EpochStart[] ParseEpochs(IEnumerable<string> words) =>
        [.. words.Select(Number).Chunk(2).Select(static pair => new EpochStart((LeaderEpoch)(int)pair[0], pair[1]))];

    /// <summary>Returns the lines of the file; none for a log that is as it was created, apart from its only segment.</summary>
    public string Format()
    {
        if (this is { End: 0, LogStart: 0, CleanedTo: < 0, Aborted: "" })
            return "";
        CultureInfo culture = CultureInfo.InvariantCulture;
        StringBuilder text = new StringBuilder().Append(culture, $"log {LogStart} {First} {End} {CleanedTo} {StartEpoch}\nepochs");
        foreach (EpochStart entry in Epochs)
            text.Append(culture, $" {entry.Epoch.Value} {entry.StartOffset}");
        foreach (RecordedSegment segment in Segments)
        {
            text.Append(culture, $"\nsegment {segment.BaseOffset} {segment.NextOffset} {segment.Size}");
            if (segment.Checksum is { } checksum)
                text.Append(culture, $" {checksum.EndOffset} {checksum.Crc:x8}");
        }

        return text.Append(Aborted is "" ? "\n" : $"\naborted {Aborted}\n").ToString();
    }

    /// <summary>Returns whether a table has the same epochs. Either may have been saved before the log start was raised.</summary>
    public bool AgreesWith(EpochStart[] table)
    {
        if (Epochs.Length == 0 || table.Length == 0)
            return Epochs.Length == 0;
        long start = Math.Max(Epochs[0].StartOffset, table[0].StartOffset);
        return Epochs
            .Concat(table)
            .Select(entry => Math.Max(entry.StartOffset, start))
            .All(offset => offset >= End || EpochTable.EpochAt(Epochs, offset) == EpochTable.EpochAt(table, offset));
    }

    /// <summary>Returns the epochs, and the later ones of a table.</summary>
    public EpochStart[] EpochsContinuedBy(EpochStart[] table) =>
        [.. Epochs, .. table.Where(entry => entry.StartOffset >= End && entry.Epoch > Epochs[^1].Epoch)];

    private static RecordedSegment ParseSegment(string[] words) =>
        new(
            Number(words[0]),
            Number(words[1]),
            (int)Number(words[2]),
            words is [_, _, _, var end, var crc, ..] ? new SegmentChecksum(Number(end), Convert.ToUInt32(crc, 16)) : null
        );
}
