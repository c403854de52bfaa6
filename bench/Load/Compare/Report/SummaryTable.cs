using System.Globalization;
using System.Text;
using Moldau.Load.Compare.Cells;

namespace Moldau.Load.Compare.Report;

/// <summary>The table of the README: medians of a few figures of the headline cells.</summary>
internal static class SummaryTable
{
    /// <summary>Gets the rows. Those of several figures show them side by side.</summary>
    internal static IReadOnlyList<(string Title, string Cell, string[] Figures)> Rows { get; } =
    [
        (
            "One node: cores at 2,000 records/s; at 100; idle",
            EverydayCell.OneNode,
            [.. ((int[])[2000, 100, 0]).Select(EverydayCell.CoresAt)]
        ),
        ("One node: librdkafka produces large batches (MB/s)", "librdkafka-produce-big", ["MB/s"]),
        ("One node: librdkafka consumes them (MB/s)", "librdkafka-consume-big", ["MB/s"]),
        ("One node: Java's producer-perf without options (MB/s)", "producer-perf", ["MB/s"]),
        ("Three nodes, TLS, lz4, Java: produce; consume (records/s)", "production", [ProductionCell.Produce, ProductionCell.Consume]),
        (
            "The same: end to end; offset commit; transaction (p50, ms)",
            "production",
            [ProductionCell.Latency, ProductionCell.Commit, ProductionCell.Transaction]
        ),
        ("From the start to the first acknowledged record (ms)", "start", ["ms to the first record"]),
    ];

    /// <summary>Returns the table, with the rows whose cells were measured.</summary>
    public static string Render(IReadOnlyDictionary<string, CellResult> results, string commit, string? peerVersion)
    {
        var text = new StringBuilder(
            $"| each broker with its defaults | Moldau ({commit}) | Apache Kafka {peerVersion} |\n|---|---:|---:|\n"
        );
        foreach ((string title, string cell, string[] figures) in Rows.Where(row => results.ContainsKey(row.Cell)))
        {
            CellResult result = results[cell];
            string ours = Medians(figures.Select(result.OursOf), result.OursWasCompiling),
                peers = Medians(figures.Select(result.PeersOf), result.PeerWasCompiling);
            text.AppendLine(CultureInfo.InvariantCulture, $"| {title} | {ours} | {peers} |");
        }

        return ComparisonTable.WithFootnote(text.ToString());
    }

    private static string Medians(IEnumerable<double?[]> figures, bool wasCompiling) =>
        string.Join("; ", figures.Select(static runs => ComparisonTable.Show(Spread.Of(runs)?.Median ?? double.NaN)))
        + (wasCompiling ? ComparisonTable.CompilingMark : "");
}
