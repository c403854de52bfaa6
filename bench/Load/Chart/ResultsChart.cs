using System.Globalization;
using System.Security;
using Moldau.Processes;

namespace Moldau.Load.Chart;

/// <summary>Draws the chart of the README from the tables of bench/RESULTS.md.</summary>
internal static class ResultsChart
{
    private const int Width = 760,
        Top = 44,
        RowHeight = 48,
        BarsLeft = 410,
        BarsWidth = 230;

    // The page shows through, so each colour has a contrast of about 4:1 on white and on a dark page.
    private const string TextColour = "#737c87",
        BetterColour = "#2f7fd6",
        WorseColour = "#c9621a";

    // Headline cells, so that all but the start are measured after a warm-up.
    private static readonly Subject[] Subjects =
    [
        new("From the start to the first record", "`start`", "ms to the first record", "ms"),
        new("Memory under load, with the default heap", "`memory-defaults`", "MB under load", "MB"),
        new("CPU time at 2,000 records/s", "`everyday`", "2,000 records/s: cores", "cores"),
        new("CPU time with 3,000 partitions, most of them idle", "`width`", "CPU-µs per record", "µs per record"),
        new("Four consumers, with the broker on one core", "`one-core-consume-big`", "MB/s", "MB/s", IsMoreBetter: true),
        new("Median latency to a consumer at 100 records/s", "`everyday`", "100 records/s: end-to-end p50 ms", "ms"),
        new("24 producers of small batches, 500 partitions", "`wide-full`", "records/s", "records/s", IsMoreBetter: true),
        new("One Java producer, one partition", "`producer-perf`", "MB/s", "MB/s", IsMoreBetter: true),
    ];

    public static string ResultsPath => Path.Combine(RepositoryFolder.Root, "bench", "RESULTS.md");

    public static string ChartPath => Path.Combine(RepositoryFolder.Root, "docs", "images", "benchmarks.svg");

    /// <summary>Replaces the chart in the repository.</summary>
    public static void Write() => File.WriteAllText(ChartPath, Render(File.ReadAllText(ResultsPath)));

    /// <summary>Returns the SVG for the text of bench/RESULTS.md: a bar for each ratio, on a logarithmic scale.</summary>
    /// <exception cref="InvalidOperationException">A figure is missing, or its broker's JIT compiler was still busy.</exception>
    public static string Render(string results)
    {
        Bar[] bars = [.. Subjects.Select(subject => Measure(subject, results)).OrderByDescending(static bar => bar.Ratio)];
        double left = Math.Log(Math.Min(bars[^1].Ratio, 1)),
            right = Math.Log(Math.Max(bars[0].Ratio, 2));
        int parity = X(1),
            height = Top + (bars.Length * RowHeight);
        return string.Create(
                CultureInfo.InvariantCulture,
                $"""
                <svg xmlns="http://www.w3.org/2000/svg" width="{Width}" height="{height}" viewBox="0 0 {Width} {height}" role="img"
                     font-family="system-ui, Helvetica, Arial, sans-serif" font-size="15" fill="{TextColour}">
                <title>Moldau compared with Apache Kafka</title>
                <text x="{parity}" y="20" text-anchor="middle" font-size="14">Apache Kafka</text>
                <text x="{Width}" y="20" text-anchor="end" font-size="14">logarithmic scale</text>
                {string.Join('\n', bars.Select((bar, row) => Draw(bar, Top + (row * RowHeight), parity, X(bar.Ratio))))}
                <path d="M{parity} 28V{height - 4}" stroke="{TextColour}"/>
                </svg>

                """
            )
            .ReplaceLineEndings("\n");

        int X(double ratio) => BarsLeft + (int)Math.Round(BarsWidth * (Math.Log(ratio) - left) / (right - left));
    }

    private static Bar Measure(Subject subject, string results)
    {
        (Median moldau, Median kafka) = ResultTables.Read(results, subject.Cell, subject.Figure);
        return new Bar(
            subject.Title,
            $"Moldau {moldau.Text} {subject.Unit}, Kafka {kafka.Text} {subject.Unit}",
            subject.IsMoreBetter ? moldau.Value / kafka.Value : kafka.Value / moldau.Value
        );
    }

    private static string Draw(Bar bar, int y, int parity, int end)
    {
        (double factor, string verdict, string colour) =
            bar.Ratio >= 1 ? (bar.Ratio, "better", BetterColour) : (1 / bar.Ratio, "worse", WorseColour);
        string times = factor.ToString(factor < 1.1 ? "0.00" : "0.0", CultureInfo.InvariantCulture);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"""
            <text y="{y + 12}" font-weight="600">{SecurityElement.Escape(bar.Title)}</text>
            <text y="{y + 30}" font-size="14">{SecurityElement.Escape(bar.Figures)}</text>
            <rect x="{Math.Min(parity, end)}" y="{y + 4}" width="{Math.Abs(end - parity)}" height="24" fill="{colour}"/>
            <text x="{Math.Max(parity, end) + 8}" y="{y + 21}" font-weight="600" fill="{colour}">{times}× {verdict}</text>
            """
        );
    }

    /// <summary>Represents a row of the results that the chart shows, by its first two columns.</summary>
    private sealed record Subject(string Title, string Cell, string Figure, string Unit, bool IsMoreBetter = false);

    /// <summary>Represents a bar. Its ratio is above 1 where Moldau is better.</summary>
    private sealed record Bar(string Title, string Figures, double Ratio);
}
