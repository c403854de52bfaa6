using System.Globalization;

namespace Moldau.Storage.Segments;

/// <summary>Formats and parses Kafka's file names in a partition's folder: an offset with twenty digits, and a suffix.</summary>
internal static class SegmentNames
{
    public const string Log = ".log",
        OffsetIndex = ".index",
        TimeIndex = ".timeindex",
        TransactionIndex = ".txnindex",
        Snapshot = ".snapshot";
    public const string Deleted = ".deleted",
        Cleaned = ".cleaned",
        Swap = ".swap",
        Temporary = ".tmp";

    /// <summary>The number of digits of the offset.</summary>
    public const int Digits = 20;

    /// <summary>Returns the name of a segment's file or of a producer snapshot.</summary>
    public static string File(long offset, string suffix) => string.Create(CultureInfo.InvariantCulture, $"{offset:D20}{suffix}");

    /// <summary>Returns the path of that file in a folder.</summary>
    public static string PathIn(string folder, long offset, string suffix) => Path.Join(folder, File(offset, suffix));

    /// <summary>Returns the offsets of the files with a suffix, in the order of their names.</summary>
    public static List<long> OffsetsIn(IReadOnlyList<string> names, string suffix)
    {
        List<long> offsets = [];
        foreach (string name in names)
        {
            if (TryParse(name, out long offset, out ReadOnlySpan<char> found) && found.SequenceEqual(suffix))
                offsets.Add(offset);
        }

        return offsets;
    }

    /// <summary>Parses the offset and the suffix of a file name.</summary>
    public static bool TryParse(string name, out long offset, out ReadOnlySpan<char> suffix)
    {
        offset = 0;
        suffix = default;
        if (name.Length <= Digits || name[Digits] is not ('.' or '-'))
            return false;
        if (!long.TryParse(name.AsSpan(0, Digits), NumberStyles.None, CultureInfo.InvariantCulture, out offset))
            return false;
        suffix = name.AsSpan(Digits);
        return true;
    }
}
