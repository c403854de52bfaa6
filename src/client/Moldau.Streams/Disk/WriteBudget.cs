namespace Moldau.Streams.Disk;

/// <summary>Decides when the stores of one owner write their memory to the disk, and when the owner has to wait for that.</summary>
internal sealed class WriteBudget(long bytesMax)
{
    // A crash costs the restoration of what was written since the last flush: the work of 10 s, or a few records.
    private const long BusyMs = 10_000,
        BusyRecords = 10_000,
        IdleMs = 300_000;

    /// <summary>Begins the flushes that are due.</summary>
    /// <returns>Whether the stores can take more writes. Otherwise <see cref="DiskStore.Wake"/> follows.</returns>
    public bool Apply(IEnumerable<DiskStore> stores)
    {
        (long active, long all, bool hasRoom) = (0, 0, true);
        DiskStore? largest = null;
        foreach (DiskStore store in stores)
        {
            if (IsDue(store))
                store.BeginFlush();
            active += store.ActiveBytes;
            all += store.MemoryBytes;
            hasRoom &= !store.HasTooManyTables;
            if (store.ActiveBytes > (largest?.ActiveBytes ?? 0))
                largest = store;
        }

        if (active > bytesMax / 2)
            largest!.BeginFlush();
        return hasRoom && all <= bytesMax;
    }

    private static bool IsDue(DiskStore store)
    {
        long ageMs = store.Checkpoint.CurrentAtMs - store.Flushed.CurrentAtMs;
        return ageMs >= IdleMs || (ageMs >= BusyMs && store.Checkpoint.Progress - store.Flushed.Progress >= BusyRecords);
    }
}
