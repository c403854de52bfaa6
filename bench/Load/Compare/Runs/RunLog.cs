using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Cells;
using Moldau.Load.Compare.Report;

namespace Moldau.Load.Compare.Runs;

/// <summary>Collects what the runs give.</summary>
/// <param name="runs">How often each cell is to be measured.</param>
/// <param name="changed">Called with all results after each measurement, so that a comparison that is broken off keeps what it has.</param>
internal sealed class RunLog(int runs, Action<IReadOnlyDictionary<string, CellResult>> changed)
{
    private readonly Dictionary<string, CellResult> results = [];
    private readonly long began = System.Diagnostics.Stopwatch.GetTimestamp();

    /// <summary>Whether any run is void.</summary>
    public bool HasVoids => results.Values.Any(static result => result.Voids.Count > 0);

    /// <summary>Adds the values of a run.</summary>
    /// <param name="cell">The cell.</param>
    /// <param name="contender">The broker.</param>
    /// <param name="run">The run, from 0.</param>
    /// <param name="measured">The values.</param>
    /// <param name="wasCompiling">Whether the broker's warm-up ended before its compiler rested.</param>
    public void Add(Cell cell, Contender contender, int run, double[] measured, bool wasCompiling)
    {
        string said = string.Join("; ", cell.Figures.Zip(measured, (figure, value) => $"{figure.Name} = {ComparisonTable.Show(value)}"));
        Console.WriteLine($"{Heading(cell, contender, run)}: {said}");
        CellResult result = With(cell, contender, measured);
        Set(cell, contender.IsOurs ? result with { OursWasCompiling = wasCompiling } : result with { PeerWasCompiling = wasCompiling });
    }

    public void AddVoid(Cell cell, Contender contender, int run, string reason)
    {
        Console.Error.WriteLine($"{Heading(cell, contender, run)} is void: {reason}");
        CellResult result = With(cell, contender, null);
        Set(cell, result with { Voids = [.. result.Voids, $"run {run + 1} of {contender.Name}: {reason.Split('\n')[0]}"] });
    }

    private string Heading(Cell cell, Contender contender, int run) =>
        $"[{(int)System.Diagnostics.Stopwatch.GetElapsedTime(began).TotalSeconds} s] {run + 1}/{runs} {contender.Name} {cell.Name}";

    private CellResult With(Cell cell, Contender contender, double[]? values)
    {
        CellResult result = results.GetValueOrDefault(cell.Name)
            ?? new CellResult
            {
                Figures = [.. cell.Figures.Select(static figure => figure.Name)],
                Ours = [],
                Peers = [],
            };
        return contender.IsOurs ? result with { Ours = [.. result.Ours, values] } : result with { Peers = [.. result.Peers, values] };
    }

    private void Set(Cell cell, CellResult result)
    {
        results[cell.Name] = result;
        changed(results);
    }
}
