using Moldau.Load.Compare.Cells;
using Moldau.Load.Compare.Report;

namespace Moldau.Load.Tests;

public sealed class ReportTests
{
    private static readonly IReadOnlyList<Cell> Cells = CellCatalog.All;

    [Fact]
    public void An_invalid_run_is_ignored()
    {
        double?[] ours = [100, null, 120, 140],
            peers = [50, 60, null, 70];

        Assert.Equal(new Spread(120, 100, 140), Spread.Of(ours));
        Spread ratio = Spread.OfRatios(ours, peers)!;
        Assert.Equal((2, 2, 2), (ratio.Median, ratio.Min, ratio.Max));
    }

    [Fact]
    public void Without_the_peer_there_is_no_ratio() => Assert.Null(Spread.OfRatios([1, 2], []));

    [Fact]
    public void A_ratio_is_that_of_the_medians_and_its_spread_that_of_the_runs()
    {
        Spread ratio = Spread.OfRatios([10, 20, 60], [10, 10, 20])!;

        Assert.Equal(new Spread(2, 1, 3), ratio);
    }

    [Fact]
    public void A_row_has_both_figures_and_their_ratio_and_no_verdict()
    {
        string[] lines = Render(("start", Result("MB idle", 50, 400))).ReplaceLineEndings("\n").Split('\n');

        Assert.Contains("| cell | figure | Moldau | Apache Kafka | ratio |", lines);
        Assert.Single(lines, static line => line.EndsWith("| MB idle | 50.0 | 400 | 0.125 |", StringComparison.Ordinal));
    }

    [Fact]
    public void A_figure_of_one_broker_alone_has_no_ratio()
    {
        var result = new CellResult
        {
            Figures = ["p99 ms", "p99 ms of a bare relay"],
            Ours =
            [
                [1, 0.5],
            ],
            Peers =
            [
                [4],
            ],
        };

        string table = Render(("end-to-end-1k", result));

        Assert.Contains("| p99 ms of a bare relay | 0.500 | – | – |", table, StringComparison.Ordinal);
    }

    [Fact]
    public void Stock_clients_and_defaults_come_first_and_each_table_is_named()
    {
        string table = Render(
            ("produce-small", Result("records/s", 2, 1)),
            ("cluster-produce-big", Result("MB/s", 2, 1)),
            ("producer-perf", Result("MB/s", 2, 1))
        );

        Assert.Equal(
            [
                "### Stock clients, each broker with its defaults",
                "### Benchmark drivers, each broker with its defaults",
                "### Benchmark drivers, both brokers on the page cache",
            ],
            table.ReplaceLineEndings("\n").Split('\n').Where(static line => line.StartsWith('#'))
        );
        Assert.Contains("| records/s | 2.00 | 1.00 | 2.00 |", table, StringComparison.Ordinal);
    }

    [Fact]
    public void A_figure_that_is_compared_with_our_own_page_cache_shows_no_value_of_Kafka()
    {
        string table = Render(
            ("wide-full", Result(WidthCatalog.BesidePageCache, 60, 5)),
            ("wide-full-pagecache", Result("records/s", 100, 5))
        );

        Assert.Contains("| 60.0 | – | 0.600 |", table, StringComparison.Ordinal);
    }

    [Fact]
    public void The_report_separates_page_cache_and_fsync_figures()
    {
        var synced = new CellResult
        {
            Figures = ["MB/s, against Kafka on the page cache"],
            Ours =
            [
                [300],
            ],
            Peers =
            [
                [30],
            ],
        };

        string table = Render(("t1-produce-big", synced), ("produce-big-1-all", Result("MB/s", 500, 200)));

        Assert.Contains("| MB/s, against Kafka on the page cache | 300 | 200 | 1.50 |", table, StringComparison.Ordinal);
    }

    [Fact]
    public void One_and_three_nodes_at_everyday_load_are_compared_with_one_Kafka_broker()
    {
        const string Cores = "2,000 records/s: cores";

        string table = Render((EverydayCell.OneNode, Result(Cores, 0.2, 0.8)), (EverydayCell.ThreeNodes, Result(Cores, 0.6, null)));

        Assert.Contains("| 2,000 records/s: cores | 0.800 | 0.200 | 0.250 | 0.600 | 0.750 |", table, StringComparison.Ordinal);
        Assert.DoesNotContain("†", table, StringComparison.Ordinal);
    }

    [Fact]
    public void A_figure_of_a_broker_whose_compiler_never_rested_is_marked()
    {
        string table = Render(("producer-perf", Result("MB/s", 2, 1) with { PeerWasCompiling = true }));

        Assert.Contains("| 2.00 | 1.00 † |", table, StringComparison.Ordinal);
        Assert.Contains("\n† ", table, StringComparison.Ordinal);
    }

    [Fact]
    public void A_comparison_that_was_broken_off_names_the_cells_with_fewer_runs()
    {
        CellResult whole = Result("MB/s", 2, null);

        string table = Render(("producer-perf", whole with { Ours = [.. whole.Ours, .. whole.Ours] }), ("consume-big", whole));

        Assert.Contains("`consume-big` has only 1 of 2 runs.", table, StringComparison.Ordinal);
        Assert.DoesNotContain("`producer-perf` has only", table, StringComparison.Ordinal);
    }

    private static string Render(params (string Cell, CellResult Result)[] results) =>
        ComparisonTable.Render(Results(results), Cells, "2 × CPU", "4.4.0");

    private static CellResult Result(string figure, double ours, double? peers) =>
        new()
        {
            Figures = [figure],
            Ours =
            [
                [ours],
            ],
            Peers = peers is { } value
                ?
                [
                    [value],
                ]
                : [],
        };

    private static Dictionary<string, CellResult> Results(params (string Cell, CellResult Result)[] results) =>
        results.ToDictionary(each => each.Cell, each => each.Result);
}
