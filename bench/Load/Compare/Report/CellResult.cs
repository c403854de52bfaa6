namespace Moldau.Load.Compare.Report;

/// <summary>What the runs of one cell gave.</summary>
internal sealed record CellResult
{
    /// <summary>The names of the figures, in the order of the values.</summary>
    public required IReadOnlyList<string> Figures { get; init; }

    /// <summary>Each run's values of Moldau; a run that is void is null.</summary>
    public required IReadOnlyList<double[]?> Ours { get; init; }

    /// <summary>Each run's values of Apache Kafka; a run that is void is null. Empty when it was not measured.</summary>
    public required IReadOnlyList<double[]?> Peers { get; init; }

    /// <summary>Gets whether the warm-up of Moldau ended before its JIT compiler rested.</summary>
    public bool OursWasCompiling { get; init; }

    /// <summary>Gets the same for Apache Kafka.</summary>
    public bool PeerWasCompiling { get; init; }

    /// <summary>Why runs are void.</summary>
    public IReadOnlyList<string> Voids { get; init; } = [];

    /// <summary>Each run's value of a figure for Moldau, null where the run is void; none when the figure was not measured.</summary>
    public double?[] OursOf(string figure) => ValuesOf(Ours, figure);

    /// <summary>The same for Apache Kafka.</summary>
    public double?[] PeersOf(string figure) => ValuesOf(Peers, figure);

    private double?[] ValuesOf(IReadOnlyList<double[]?> runs, string figure)
    {
        int column = Figures.ToList().IndexOf(figure);
        return column < 0 ? [] : [.. runs.Select(run => run != null && column < run.Length ? run[column] : (double?)null)];
    }
}
