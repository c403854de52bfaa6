namespace Moldau.Restore;

/// <summary>Specifies the steps of a restore, and what each of them counts.</summary>
internal enum RestoreStep
{
    /// <summary>Seconds in which the old cluster has not written to the store.</summary>
    Watching,

    /// <summary>Partitions whose catalogs were read.</summary>
    Planning,

    /// <summary>Segments that stay in the store, and were checked.</summary>
    Checking,

    /// <summary>Bytes that are on the disk.</summary>
    Downloading,

    /// <summary>Restore points that a verification has checked, and the newest state.</summary>
    Verifying,
}

/// <summary>Tells how far a step of a restore has come.</summary>
internal readonly record struct RestoreProgress(RestoreStep Step, long Done, long Total);

/// <summary>Counts the work of a step, and reports each change. Thread-safe.</summary>
internal sealed class StepCounter(RestoreStep step, long total, Action<RestoreProgress>? report)
{
    private long done;

    /// <summary>Counts work that is done.</summary>
    public void Add(long amount) => report?.Invoke(new RestoreProgress(step, Interlocked.Add(ref done, amount), total));
}
