using System.Globalization;
using Moldau.Protocol;
using Moldau.Storage.Epochs;

namespace Moldau.Storage.Integrity;

/// <summary>
/// Represents the copy of a log's leader epochs in its <see cref="SegmentList"/>. No batch can confirm or restore the epoch of a record that
/// is tiered, compacted or damaged.
/// </summary>
/// <param name="End">The offset below which the copy is complete.</param>
/// <param name="Entries">The epochs that start below it.</param>
internal sealed record ListedEpochs(long End, EpochStart[] Entries)
{
    /// <summary>The first word of the line.</summary>
    public const string Keyword = "epochs";

    /// <summary>Gets the copy of a log without a list.</summary>
    public static ListedEpochs None { get; } = new(0, []);

    /// <summary>Returns the copy of the epochs below an offset.</summary>
    public static ListedEpochs Of(EpochStart[] epochs, long end) => new(end, Array.FindAll(epochs, entry => entry.StartOffset < end));

    /// <summary>Parses the words of a line that <see cref="Format"/> has made.</summary>
    public static ListedEpochs Parse(string[] words)
    {
        long[] numbers = Array.ConvertAll(words[1..], static word => long.Parse(word, CultureInfo.InvariantCulture));
        return new(numbers[0], [.. numbers[1..].Chunk(2).Select(static pair => new EpochStart((LeaderEpoch)(int)pair[0], pair[1]))]);
    }

    /// <summary>Returns the line with the end, and each epoch with its start; an empty text if there are no epochs.</summary>
    public string Format() =>
        Entries.Length == 0
            ? ""
            : string.Create(CultureInfo.InvariantCulture, $"{Keyword} {End}")
                + string.Concat(
                    Entries.Select(static entry => string.Create(CultureInfo.InvariantCulture, $" {entry.Epoch.Value} {entry.StartOffset}"))
                )
                + "\n";

    /// <summary>Returns whether a table has the same epochs. Either may have been saved before the log start was raised.</summary>
    public bool AgreesWith(EpochStart[] table)
    {
        if (Entries.Length == 0 || table.Length == 0)
            return Entries.Length == 0;
        long start = Math.Max(Entries[0].StartOffset, table[0].StartOffset);
        return Entries
            .Concat(table)
            .Select(entry => Math.Max(entry.StartOffset, start))
            .All(offset => offset >= End || EpochTable.EpochAt(Entries, offset) == EpochTable.EpochAt(table, offset));
    }

    /// <summary>Returns these epochs, and the later ones of a table.</summary>
    public EpochStart[] ContinuedBy(EpochStart[] table) =>
        [.. Entries, .. table.Where(entry => entry.StartOffset >= End && entry.Epoch > Entries[^1].Epoch)];
}
