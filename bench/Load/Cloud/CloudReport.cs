using Moldau.Load.Cloud.Cells;
using Moldau.Load.Compare.Report;

namespace Moldau.Load.Cloud;

/// <summary>Collects the figures of a run, and renders its tables.</summary>
/// <param name="cells">The rows.</param>
/// <param name="brokers">The titles of the columns.</param>
internal sealed class CloudReport(IReadOnlyList<CloudCell> cells, IReadOnlyList<string> brokers)
{
    private readonly Dictionary<(CloudCell Cell, string Broker), Reading[]> results = [];

    /// <summary>Gets whether each cell has figures of each broker, and none of them is a failure.</summary>
    public bool HasPassed =>
        results.Count == cells.Count * brokers.Count && !results.Values.Any(static all => all.Any(static each => each.IsFailure));

    public static string Show(Reading reading) =>
        (double.IsInteger(reading.Value) ? $"{reading.Value:#,0}" : ComparisonTable.Show(reading.Value))
        + (reading.IsFailure ? " **(failed)**" : "");

    public void Add(CloudCell cell, string broker, Reading[] readings) => results[(cell, broker)] = readings;

    /// <summary>Returns the table with a row for each figure.</summary>
    public string Details() =>
        Table(
            ["cell", "figure"],
            cells.SelectMany(cell =>
                Figures(cell).Select((name, i) => Row([i == 0 ? $"`{cell.Name}`: {cell.Load}" : "", name, .. Values(cell, i..(i + 1))]))
            )
        );

    /// <summary>Returns the table of the README.</summary>
    public string Summary() =>
        Table(
            ["on cloud volumes, each broker with its defaults"],
            cells
                .Where(static cell => cell.Headlines > 0)
                .Select(cell =>
                    Row([$"{cell.Load} ({string.Join("; ", Figures(cell).Take(cell.Headlines))})", .. Values(cell, ..cell.Headlines)])
                )
        );

    private static string Row(string[] fields) => $"| {string.Join(" | ", fields)} |\n";

    private string Table(string[] titles, IEnumerable<string> rows) =>
        Row([.. titles, .. brokers])
        + Row([.. titles.Select(static _ => "---"), .. brokers.Select(static _ => "---:")])
        + string.Concat(rows);

    private IEnumerable<string> Figures(CloudCell cell) =>
        results.FirstOrDefault(each => each.Key.Cell == cell).Value?.Select(static each => each.Name) ?? ["no figures"];

    private IEnumerable<string> Values(CloudCell cell, Range figures) =>
        brokers.Select(broker =>
            results.TryGetValue((cell, broker), out Reading[]? all) ? string.Join("; ", all[figures].Select(Show)) : "void"
        );
}
