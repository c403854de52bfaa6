namespace Moldau.Starting;

/// <summary>
/// Returns the memory that a start with many partitions has needed for replaying and electing, about as much as the node keeps. It is in
/// the oldest generation, which a quiet node would not collect for hours.
/// </summary>
internal static class StartupGarbage
{
    // Reached with some ten thousand partitions. Below it there is little to gain.
    private const long HeapBytesMin = 64L * 1024 * 1024;

    // The pause grows with the heap, and the node already leads partitions and may lead the quorum, which replaces a leader that is silent
    // for two seconds.
    private const long HeapBytesMax = 1024L * 1024 * 1024;

    /// <summary>Compacts the heap if it is large, unless that would take seconds. All threads wait for that.</summary>
    public static void Collect()
    {
        if (GC.GetTotalMemory(forceFullCollection: false) is >= HeapBytesMin and <= HeapBytesMax)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }
}
