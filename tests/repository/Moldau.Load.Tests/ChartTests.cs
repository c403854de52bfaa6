using System.Xml.Linq;
using Moldau.Load.Chart;

namespace Moldau.Load.Tests;

public sealed class ChartTests
{
    private const string Header = "| cell | figure | Moldau (abc) | Apache Kafka 4.4.0 |\n|---|---|---:|---:|\n";

    [Theory]
    [InlineData("| `a`: load | ms | 1 | 2 (1–3) † |", "JIT compiler")]
    [InlineData("| `a`: load | ms | 1† | 2 |", "JIT compiler")]
    [InlineData("| `a`: load | ms | 1 | void |", "positive number")]
    [InlineData("| `a`: load | ms | 0 | 2 |", "positive number")]
    [InlineData("| `a`: load | ms | 3 **(failed)** | 2 |", "positive number")]
    [InlineData("| `ab`: load | ms | 1 | 2 |", "there are 0")]
    [InlineData("\n| cell | figure | Moldau | baseline |\n| `a`: load | ms | 1 | 2 |", "there are 0")]
    [InlineData("| `a`: load | ms | 1 | 2 |\n|  | ms | 3 | 4 |", "there are 2")]
    public void A_figure_that_is_marked_missing_or_ambiguous_is_refused(string rows, string reason)
    {
        var refusal = Assert.Throws<InvalidOperationException>(() => ResultTables.Read(Header + rows, "`a`", "ms"));

        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_later_row_of_a_cell_gives_its_medians()
    {
        string page = Header + "| `a`: load | MB | 1 | 2 † |\r\n|  | ms | 0.50 (0.4–0.6) | 4,309 (4,306–4,576) |\r\n";

        Assert.Equal((new Median(0.5, "0.50"), new Median(4309, "4,309")), ResultTables.Read(page, "`a`", "ms"));
    }

    [Fact]
    public void Less_time_and_more_throughput_are_better()
    {
        const string Rows = """
            | `start` | ms to the first record | 1 | 2 |
            | `memory-defaults` | MB under load | 3 | 1 |
            | `wide-full` | records/s | 5 | 1 |
            | `producer-perf` | MB/s | 6 | 1 |
            | `width` | CPU-µs per record | 1 | 4 |
            | `one-core-consume-big` | MB/s | 3 | 1 |

            | figure | one Kafka broker | one Moldau node | ratio |
            | 2,000 records/s: cores | 40 | 1 | 0.025 |
            | 100 records/s: end-to-end p50 ms | 1 | 7 | 7 |
            """;

        IEnumerable<string> texts = XElement.Parse(ResultsChart.Render(Header + Rows)).Elements().Select(static each => each.Value);

        Assert.Equal(
            ["40.0× better", "6.0× better", "5.0× better", "4.0× better", "3.0× better", "2.0× better", "3.0× worse", "7.0× worse"],
            texts.Where(static text => text.Contains('×', StringComparison.Ordinal))
        );
    }

    [Fact]
    public void The_committed_chart_shows_the_committed_results()
    {
        string chart = File.ReadAllText(ResultsChart.ChartPath).ReplaceLineEndings("\n");

        Assert.True(
            chart == ResultsChart.Render(File.ReadAllText(ResultsChart.ResultsPath)),
            "The chart is out of date: dotnet run -c Release --project bench/Load -- chart"
        );
    }
}
