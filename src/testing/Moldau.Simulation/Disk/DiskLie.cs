using Moldau.Runtime.Files;

namespace Moldau.Simulation.Disk;

/// <summary>
/// Represents a promise that a simulated disk breaks without reporting an error. A test that holds a store or a node against what it
/// promised uses one to prove that it notices.
/// </summary>
public sealed record DiskLie
{
    /// <summary>Gets the disk that keeps its promises.</summary>
    public static DiskLie None { get; } = new();

    /// <summary>Gets the rule for flushes that report success and make nothing durable, by the path of the file or folder.</summary>
    public Predicate<string> LosesFlush { get; init; } = static _ => false;

    /// <summary>Gets whether a flush that fails reports success.</summary>
    public bool HidesFailedFlush { get; init; }

    /// <summary>Gets whether reads that are to come from the device are answered from the page cache.</summary>
    public bool CachesUncachedReads { get; init; }

    /// <summary>
    /// Gets the action that changes what is on the disk after each power cut or kill. Its operations are neither counted nor traced, and
    /// none fails.
    /// </summary>
    public Action<IFileSystem> Restarted { get; init; } = static _ => { };
}
