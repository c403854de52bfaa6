using System.Buffers.Binary;
using System.Text;
using Moldau.Client.Consuming;

namespace Moldau.Streams.Tests.Generated;

/// <summary>Compares the output of a generated application with its model.</summary>
internal static class GeneratedResults
{
    /// <summary>Returns the first differences; an empty text if there are none.</summary>
    public static string Differences(GeneratedApplication model, IEnumerable<ConsumedRecord> records, IEnumerable<ConsumedRecord> tables)
    {
        IEnumerable<string> found = records
            .Select(static record => $"{Show(record)}@{record.TimestampMs}")
            .Concat(
                tables
                    .Select(Show)
                    .GroupBy(static row => row.Split('=')[0], static (_, all) => all.Last())
                    .Where(static row => !row.EndsWith("=0", StringComparison.Ordinal))
            );
        string[] differences =
        [
            .. found
                .Select(static text => (Text: text, Count: 1))
                .Concat(model.Records.Concat(model.Rows).Select(static text => (Text: text, Count: -1)))
                .GroupBy(static each => each.Text, static (text, all) => (Text: text, Count: all.Sum(static each => each.Count)))
                .Where(static each => each.Count != 0)
                .OrderBy(static each => each.Text, StringComparer.Ordinal)
                .Select(static each => $"{each.Count:+0;-0} {each.Text}")
                .Take(6),
        ];
        return differences.Length == 0 ? "" : $"{string.Join(", ", differences)} in: {string.Join("; ", model.Description)}";
    }

    private static string Show(ConsumedRecord record) =>
        $"{Encoding.UTF8.GetString(record.Key.Span)}={BinaryPrimitives.ReadInt64BigEndian(record.Value.Span)}";
}
