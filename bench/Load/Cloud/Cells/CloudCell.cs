using Moldau.Load.Cloud.Rig;

namespace Moldau.Load.Cloud.Cells;

/// <summary>Represents one measurement in the cloud.</summary>
/// <param name="Name">The name for <c>--cells</c>.</param>
/// <param name="Load">What the cell does, for the tables.</param>
/// <param name="MeasureAsync">Returns the figures.</param>
internal sealed record CloudCell(string Name, string Load, Func<CloudCluster, Task<Reading[]>> MeasureAsync)
{
    public int Nodes { get; init; } = 3;

    /// <summary>Gets the file system that the cell is about; null for that of the run.</summary>
    public string? FileSystem { get; init; }

    /// <summary>Gets the volume that the cell is about, on which it has a cluster to itself; null for that of the run.</summary>
    public VolumeLimits? Volume { get; init; }

    /// <summary>Gets whether each node has a second volume, which Moldau uses for its journal.</summary>
    public bool HasJournalVolume { get; init; }

    /// <summary>Gets whether the cell runs without being named.</summary>
    public bool IsDefault { get; init; } = true;

    /// <summary>Gets whether the cell needs <see cref="CloudCluster.WarmUpAsync"/>.</summary>
    public bool NeedsWarmup { get; init; } = true;
}

/// <summary>Represents a measured figure.</summary>
/// <param name="Name">The name, with the unit.</param>
/// <param name="Value">The value, scaled back from slow motion.</param>
/// <param name="IsFailure">Whether the value breaks a promise, which fails the run.</param>
internal readonly record struct Reading(string Name, double Value, bool IsFailure = false);
