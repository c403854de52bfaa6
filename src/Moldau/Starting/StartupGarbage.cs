namespace Moldau.Starting;

/// <summary>
/// Returns the memory that a start with many partitions has needed for replaying and electing, about as much as the node keeps. It is in
/// the oldest generation, which a quiet node would not collect for hours.
/// </summary>
internal static class StartupGarbage
{
    // Reached with some ten thousand partitions. Below it there is little to gain.
    private const long HeapBytesMin = 64L * 1024 * 1024;

    /// <summary>Compacts the heap if it is large. All threads wait for that.</summary>
    public static void Collect()
    {
        if (GC.GetTotalMemory(forceFullCollection: false) >= HeapBytesMin)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }
}
