using System.Buffers.Binary;
using System.Text;
using Moldau.Client.Consuming;

namespace Moldau.Streams.Tests.Generated;

/// <summary>Compares the output of a generated application with its model.</summary>
internal static class GeneratedResults
{
    public static IEnumerable<string> TopicsOf(GeneratedApplication model) => ["out", "tables", .. model.Changelogs.Keys];

    /// <summary>Returns the first differences; an empty text if there are none.</summary>
    public static string Differences(GeneratedApplication model, Func<string, IEnumerable<ConsumedRecord>> read)
    {
        IEnumerable<string> found = read("out")
            .Select(static record => $"{Show(record)}@{record.TimestampMs}")
            .Concat(LastRows(read("tables")))
            .Concat(model.Changelogs.Keys.SelectMany(topic => LastRows(read(topic)).Select(row => $"{topic} {row}")));
        IEnumerable<string> stored =
            from changelog in model.Changelogs
            from row in changelog.Value
            where row.Value != 0
            select $"{changelog.Key} {row.Key}={row.Value}";
        string[] differences =
        [
            .. found
                .Select(static text => (Text: text, Count: 1))
                .Concat(model.Records.Concat(model.Rows).Concat(stored).Select(static text => (Text: text, Count: -1)))
                .GroupBy(static each => each.Text, static (text, all) => (Text: text, Count: all.Sum(static each => each.Count)))
                .Where(static each => each.Count != 0)
                .OrderBy(static each => each.Text, StringComparer.Ordinal)
                .Select(static each => $"{each.Count:+0;-0} {each.Text}")
                .Take(6),
        ];
        return differences.Length == 0 ? "" : $"{string.Join(", ", differences)} in: {string.Join("; ", model.Description)}";
    }

    // 0 stands for a row that is missing.
    private static IEnumerable<string> LastRows(IEnumerable<ConsumedRecord> records) =>
        records
            .Select(Show)
            .GroupBy(static row => row.Split('=')[0], static (_, all) => all.Last())
            .Where(static row => !Event.Closes(row) && !row.EndsWith("=0", StringComparison.Ordinal));

    private static string Show(ConsumedRecord record) =>
        $"{Encoding.UTF8.GetString(record.Key.Span)}={(record.Value.HasValue ? BinaryPrimitives.ReadInt64BigEndian(record.Value.Span) : 0)}";
}
