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

    /// <summary>Returns a table for each driver and tier: stock clients first, and first the defaults.</summary>
    /// <param name="results">What the cells gave.</param>
    /// <param name="cells">All cells, in the order of their rows.</param>
    /// <param name="measured">The machine, its state and the commit.</param>
    /// <param name="peerVersion">The version of Apache Kafka; null if it was not measured.</param>
    public static string Render(
        IReadOnlyDictionary<string, CellResult> results,
        IReadOnlyList<Cell> cells,
        string measured,
        string? peerVersion
    )
    {
        var text = new StringBuilder();
        int runs = results.Values.Max(static result => result.Ours.Count);
        string peer = peerVersion == null ? "without Apache Kafka" : $"Apache Kafka {peerVersion} with {KafkaHeap}";
        text.AppendLine(CultureInfo.InvariantCulture, $"Measured {(runs == 1 ? "once" : $"{runs} times")} on {measured}; {peer}.");
        Cell[] shown = [.. cells.Where(cell => results.ContainsKey(cell.Name))];
        foreach (
            var table in shown.GroupBy(static cell => (IsReplayed: !cell.HasStockClients, cell.Tier)).OrderBy(static table => table.Key)
        )
        {
            text.AppendLine()
                .AppendLine(
                    CultureInfo.InvariantCulture,
                    $"## {(table.Key.IsReplayed ? "Benchmark drivers" : "Stock clients")}, {table.Key.Tier.Describe()}"
                )
                .AppendLine()
                .AppendLine("| cell | figure | Moldau | Apache Kafka | ratio |")
                .AppendLine("|---|---|---:|---:|---:|");
            foreach (Cell cell in table)
                AddRows(text, cell, results);
        }

        foreach (Cell cell in shown)
        foreach (string reason in results[cell.Name].Voids)
            text.AppendLine().AppendLine(CultureInfo.InvariantCulture, $"**Void**: {cell.Name}, {reason}");
        return text.ToString();
    }

    private static void AddRows(StringBuilder text, Cell cell, IReadOnlyDictionary<string, CellResult> results)
    {
        CellResult result = results[cell.Name];
        string title =
            $"`{cell.Name}`: {(cell is ServedCell { Nodes: > 1 } served ? $"{served.Nodes} nodes and replicas; " : "")}{cell.What}";
        foreach (Figure figure in cell.Figures.Where(figure => result.Figures.Contains(figure.Name)))
        {
            double?[] ours = result.OursOf(figure.Name),
                others = Others(figure, result, results);
            Spread? our = Spread.Of(ours),
                ratio = Spread.OfRatios(ours, others);
            string peer = figure.AgainstOurs == null ? Show(Spread.Of(others)) : "–";
            text.AppendLine(CultureInfo.InvariantCulture, $"| {title} | {figure.Name} | {Show(our)} | {peer} | {Show(ratio)} |");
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
