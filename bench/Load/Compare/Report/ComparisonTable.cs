using System.Globalization;
using System.Text;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Cells;

namespace Moldau.Load.Compare.Report;

/// <summary>The results for people: a row for each figure.</summary>
internal static class ComparisonTable
{
    /// <summary>The memory of Kafka's server, as its own start script gives it.</summary>
    public const string KafkaHeap = "-Xmx1G -Xms1G";

    /// <summary>Follows the figures of a broker whose JIT compiler did not rest.</summary>
    public const string CompilingMark = " †";

    /// <summary>Returns the table of everyday load, and one for each driver and tier: stock clients first, and first the defaults.</summary>
    /// <param name="results">What the cells gave.</param>
    /// <param name="cells">All cells, in the order of their rows.</param>
    /// <param name="measured">The machine, its state and the commit.</param>
    /// <param name="peerVersion">The version of Apache Kafka; null if it was not measured.</param>
    /// <param name="baseline">The other build of Moldau that was measured instead; null if there was none.</param>
    public static string Render(
        IReadOnlyDictionary<string, CellResult> results,
        IReadOnlyList<Cell> cells,
        string measured,
        string? peerVersion,
        string? baseline = null
    )
    {
        var text = new StringBuilder();
        int runs = results.Values.Max(static result => Math.Max(result.Ours.Count, result.Peers.Count));
        string peer =
            baseline != null ? $"the baseline is {baseline}"
            : peerVersion == null ? "without Apache Kafka"
            : $"Apache Kafka {peerVersion} with {KafkaHeap}";
        text.AppendLine(CultureInfo.InvariantCulture, $"Measured {(runs == 1 ? "once" : $"{runs} times")} on {measured}; {peer}.");
        Cell[] shown = [.. cells.Where(cell => results.ContainsKey(cell.Name))];
        Cell[] everyday = baseline == null ? [.. shown.OfType<EverydayCell>()] : [];
        if (everyday.Length > 0)
            AddEveryday(text, everyday[0], results);
        foreach (
            var table in shown
                .Except(everyday)
                .GroupBy(static cell => (IsReplayed: !cell.HasStockClients, cell.Tier))
                .OrderBy(static table => table.Key)
        )
        {
            text.Append(CultureInfo.InvariantCulture, $"\n### {(table.Key.IsReplayed ? "Benchmark drivers" : "Stock clients")}, ")
                .Append(CultureInfo.InvariantCulture, $"{table.Key.Tier.Describe()}\n\n")
                .AppendLine(
                    CultureInfo.InvariantCulture,
                    $"| cell | figure | Moldau | {(baseline == null ? "Apache Kafka" : "baseline")} | ratio |"
                )
                .AppendLine("|---|---|---:|---:|---:|");
            foreach (Cell cell in table)
                AddRows(text, cell, results);
        }

        foreach (Cell cell in shown)
            AddRemarks(text, cell.Name, results[cell.Name], runs);
        return WithFootnote(text.ToString());
    }

    /// <summary>Adds the explanation of <see cref="CompilingMark"/> to a text that has one.</summary>
    private static string WithFootnote(string text) =>
        text.Contains(CompilingMark, StringComparison.Ordinal)
            ? text
                + FormattableString.Invariant(
                    $"\n† The broker's JIT compiler still had more than {100 * Limits.CompilerShareAtRest:0} % of its CPU time when the warm-up ended. With more time or cores, it does better.\n"
                )
            : text;

    // Three Moldau nodes are compared with the one Kafka broker too.
    private static void AddEveryday(StringBuilder text, Cell cell, IReadOnlyDictionary<string, CellResult> results)
    {
        CellResult? one = results.GetValueOrDefault(EverydayCell.OneNode),
            three = results.GetValueOrDefault(EverydayCell.ThreeNodes);
        text.Append(
                CultureInfo.InvariantCulture,
                $"\n### Everyday load\n\n`{EverydayCell.OneNode}`, `{EverydayCell.ThreeNodes}`: {cell.What}.\n\n"
            )
            .AppendLine("| figure | one Kafka broker | one Moldau node | ratio | three Moldau nodes | ratio |")
            .AppendLine("|---|---:|---:|---:|---:|---:|");
        foreach (Figure figure in cell.Figures)
        {
            double?[] peers = one?.PeersOf(figure.Name) ?? [];
            text.Append(CultureInfo.InvariantCulture, $"| {figure.Name} | {Show(peers, one?.PeerWasCompiling)} |");
            foreach (CellResult? result in (CellResult?[])[one, three])
            {
                double?[] ours = result?.OursOf(figure.Name) ?? [];
                text.Append(
                    CultureInfo.InvariantCulture,
                    $" {Show(ours, result?.OursWasCompiling)} | {Show(Spread.OfRatios(ours, peers))} |"
                );
            }

            text.AppendLine();
        }
    }

    private static void AddRemarks(StringBuilder text, string cell, CellResult result, int runs)
    {
        int done = ((int[])[result.Ours.Count, result.Peers.Count]).Where(static count => count > 0).Min();
        if (done < runs)
            text.AppendLine().AppendLine(CultureInfo.InvariantCulture, $"`{cell}` has only {done} of {runs} runs.");
        foreach (string reason in result.Voids)
            text.AppendLine().AppendLine(CultureInfo.InvariantCulture, $"**Void**: {cell}, {reason}");
    }

    private static void AddRows(StringBuilder text, Cell cell, IReadOnlyDictionary<string, CellResult> results)
    {
        CellResult result = results[cell.Name];
        string broker = cell switch
        {
            ServedCell { Nodes: > 1 } served => $"{served.Nodes} nodes and replicas; ",
            ServedCell { IsOnOneCore: true } => "the broker on one core; ",
            _ => "",
        };
        string title = $"`{cell.Name}`: {broker}{cell.What}";
        foreach (Figure figure in cell.Figures.Where(figure => result.Figures.Contains(figure.Name)))
        {
            double?[] ours = result.OursOf(figure.Name),
                others = Others(figure, result, results);
            string our = Show(ours, result.OursWasCompiling),
                peer = figure.AgainstOurs == null ? Show(others, result.PeerWasCompiling) : "–";
            text.AppendLine(
                CultureInfo.InvariantCulture,
                $"| {title} | {figure.Name} | {our} | {peer} | {Show(Spread.OfRatios(ours, others))} |"
            );
            title = "";
        }
    }

    private static double?[] Others(Figure figure, CellResult result, IReadOnlyDictionary<string, CellResult> results) =>
        figure switch
        {
            { AgainstOurs: var (cell, name) } => results.GetValueOrDefault(cell)?.OursOf(name) ?? [],
            { Against: var (cell, name) } => results.GetValueOrDefault(cell)?.PeersOf(name) ?? [],
            _ => result.PeersOf(figure.Name),
        };

    private static string Show(double?[] runs, bool? wasCompiling) =>
        Spread.Of(runs) is { } spread ? Show(spread) + (wasCompiling == true ? CompilingMark : "") : "–";

    private static string Show(Spread? spread) =>
        spread == null || double.IsNaN(spread.Median) ? "–"
        : spread.Min == spread.Max ? Show(spread.Median)
        : $"{Show(spread.Median)} ({Show(spread.Min)}–{Show(spread.Max)})";

    /// <summary>Three digits that count, and no exponent.</summary>
    internal static string Show(double value) =>
        Math.Abs(value) switch
        {
            double.NaN => "–",
            0 => "0",
            >= 100 => value.ToString("#,0", CultureInfo.InvariantCulture),
            >= 10 => value.ToString("0.0", CultureInfo.InvariantCulture),
            >= 1 => value.ToString("0.00", CultureInfo.InvariantCulture),
            _ => value.ToString("0.000", CultureInfo.InvariantCulture),
        };
}
