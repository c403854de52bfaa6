using Moldau.Load.Compare;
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
    public void A_target_is_met_missed_or_not_judged()
    {
        Assert.Equal("met", Verdict("one-record-10", "requests/s", ours: 2.1, peers: 1));
        Assert.Equal("**missed**", Verdict("one-record-10", "requests/s", ours: 1.9, peers: 1));
        Assert.Equal("", Verdict("one-record-10", "requests/s", ours: 2.1, peers: null));
        Assert.Equal("", Verdict("t1-latency", "p50 ms", ours: 1, peers: 1));
    }

    [Fact]
    public void Memory_must_be_below_both_its_bounds()
    {
        Assert.Equal("met", Verdict("start", "MB idle", ours: 55, peers: 400));
        Assert.Equal("**missed**", Verdict("start", "MB idle", ours: 65, peers: 4000));
        Assert.Equal("**missed**", Verdict("start", "MB idle", ours: 55, peers: 200));
    }

    [Fact]
    public void A_figure_does_not_count_when_a_stock_client_sees_another_winner()
    {
        CellResult other = Result("records/s", 0.8, 1),
            tie = Result("records/s", 0.98, 1);

        Assert.Equal(
            "does not count: not so by java-produce-small",
            Verdict("produce-small", "records/s", 3, 1, ("java-produce-small", other), ("librdkafka-produce-small", tie))
        );
    }

    [Fact]
    public void A_target_counts_as_met_by_the_replayer_until_a_stock_client_has_run()
    {
        CellResult same = Result("records/s", 1.2, 1),
            alone = Result("records/s", 1.2, null);

        Assert.Equal("met (replayer alone)", Verdict("produce-small", "records/s", 3, 1));
        Assert.Equal("met (replayer alone)", Verdict("produce-small", "records/s", 3, 1, ("java-produce-small", alone)));
        Assert.Equal("met", Verdict("produce-small", "records/s", 3, 1, ("java-produce-small", same)));
        Assert.Equal("**missed**", Verdict("produce-small", "records/s", 1.5, 1));
    }

    [Fact]
    public void A_missed_throughput_is_a_limit_where_a_bare_loop_misses_it_too()
    {
        var near = new CellResult
        {
            Figures = ["MB/s", "CPU-s per GB", "% of a bare append loop"],
            Ours =
            [
                [100, 1, 90],
            ],
            Peers =
            [
                [100, 1, 90],
            ],
        };

        Assert.Equal(
            "limit",
            Verdicts.Of(
                CellOf("produce-big-1-all"),
                FigureOf("produce-big-1-all", "MB/s"),
                new Spread(1, 1, 1),
                new Spread(100, 100, 100),
                Cells,
                Results(("produce-big-1-all", near))
            )
        );
        Assert.Equal(
            "**missed**",
            Verdicts.Of(
                CellOf("produce-big-1-all"),
                FigureOf("produce-big-1-all", "CPU-s per GB"),
                new Spread(1, 1, 1),
                new Spread(1, 1, 1),
                Cells,
                Results(("produce-big-1-all", near))
            )
        );
    }

    [Theory]
    [InlineData(0.8, "limit")]
    [InlineData(0.7, "**missed**")]
    public void A_missed_latency_is_a_limit_where_a_bare_relay_misses_it_too(double relay, string verdict)
    {
        var result = new CellResult
        {
            Figures = ["p99 ms", "p99 ms of a bare relay"],
            Ours =
            [
                [1, relay],
                null,
                [1, relay],
            ],
            Peers =
            [
                [1.5],
                [1.5],
                null,
            ],
        };

        Assert.Equal(
            verdict,
            Verdicts.Of(
                CellOf("end-to-end-1k"),
                FigureOf("end-to-end-1k", "p99 ms"),
                new Spread(0.67, 0.67, 0.67),
                new Spread(1, 1, 1),
                Cells,
                Results(("end-to-end-1k", result))
            )
        );
    }

    [Fact]
    public void The_cost_of_a_request_is_compared_with_a_bare_loop()
    {
        var result = new CellResult
        {
            Figures = ["requests/s", "CPU-µs per request", "% of a bare request loop", "CPU-µs of a bare request loop"],
            Ours =
            [
                [90, 10, 90, 5],
            ],
            Peers =
            [
                [80, 12, 80, 5],
            ],
        };

        Assert.Equal(
            "limit",
            Verdicts.Of(
                CellOf("one-record-10"),
                FigureOf("one-record-10", "requests/s"),
                new Spread(1.1, 1, 1),
                new Spread(90, 1, 1),
                Cells,
                Results(("one-record-10", result))
            )
        );
        Assert.Equal(
            "**missed**",
            Verdicts.Of(
                CellOf("one-record-10"),
                FigureOf("one-record-10", "CPU-µs per request"),
                new Spread(0.8, 1, 1),
                new Spread(10, 1, 1),
                Cells,
                Results(("one-record-10", result))
            )
        );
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
                "## Stock clients, each broker with its defaults",
                "## Our own drivers, each broker with its defaults",
                "## Our own drivers, both brokers on the page cache",
            ],
            table.ReplaceLineEndings("\n").Split('\n').Where(static line => line.StartsWith('#'))
        );
        Assert.Contains("| records/s | 2.00 | 1.00 | 2.00 | ≥ 2.00 | met (replayer alone) |", table, StringComparison.Ordinal);
    }

    [Fact]
    public void A_figure_that_is_compared_with_our_own_page_cache_shows_no_value_of_Kafka()
    {
        string table = Render(
            ("wide-full", Result(WidthCatalog.BesidePageCache, 60, 5)),
            ("wide-full-pagecache", Result("records/s", 100, 5))
        );

        Assert.Contains("| 60.0 | – | 0.600 | ≥ 0.700 | **missed** |", table, StringComparison.Ordinal);
    }

    [Fact]
    public void The_report_separates_page_cache_and_fsync_figures()
    {
        var synced = new CellResult
        {
            Figures = ["MB/s beside Kafka on the page cache"],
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

        Assert.Contains("| MB/s beside Kafka on the page cache | 300 | 200 | 1.50 |", table, StringComparison.Ordinal);
    }

    private static string Render(params (string Cell, CellResult Result)[] results) =>
        ComparisonTable.Render(Results(results), Cells, "2 × CPU", "4.4.0");

    private static Cell CellOf(string name) => Cells.Single(cell => cell.Name == name);

    private static Figure FigureOf(string cell, string name) => CellOf(cell).Figures.Single(figure => figure.Name == name);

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

    private static string Verdict(string cell, string figure, double ours, double? peers, params (string, CellResult)[] others)
    {
        CellResult result = Result(figure, ours, peers);
        Spread? ratio = Spread.OfRatios(result.OursOf(figure), result.PeersOf(figure));
        return Verdicts.Of(CellOf(cell), FigureOf(cell, figure), ratio, Spread.Of([ours]), Cells, Results([(cell, result), .. others]));
    }
}
