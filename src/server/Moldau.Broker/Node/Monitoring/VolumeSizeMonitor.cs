using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>
/// Measures the volumes of the log directories. Metrics read the last result, because a disk that hangs would hold the thread that writes
/// them. Thread-safe.
/// </summary>
internal sealed class VolumeSizeMonitor(LogStore store, IScheduler scheduler)
{
    private readonly Lock gate = new();
    private readonly DirectoryReads reads = new(scheduler);
    private volatile IReadOnlyList<VolumeSize> latest = [];
    private Task running = Task.CompletedTask;
    private long measuredAt = long.MinValue / 2;

    /// <summary>
    /// Returns the last size of a directory's volume; null if it is unknown. Scrapes call <see cref="RefreshAsync"/> before. For collectors
    /// in the process, such as OpenTelemetry, an old size is measured again, which they get the next time.
    /// </summary>
    public VolumeSize? Of(LogDirectory directory)
    {
        if (NowMs - Volatile.Read(ref measuredAt) > Limits.RefreshTime.TotalMilliseconds)
            _ = RefreshAsync();
        return directory.IsOffline ? null : latest.FirstOrDefault(size => size.Directory == directory);
    }

    /// <summary>Measures the volumes. Callers at the same time share the result.</summary>
    public Task RefreshAsync()
    {
        lock (gate)
            return running.IsCompleted ? running = MeasureAsync() : running;
    }

    private long NowMs => scheduler.Time.MonotonicMs;

    private async Task MeasureAsync()
    {
        Volatile.Write(ref measuredAt, NowMs);
        IEnumerable<LogDirectory> online = store.AllDirectories.Where(static directory => !directory.IsOffline);
        IReadOnlyList<VolumeSize?> measured = await reads.RunAsync<VolumeSize?>(
            online.Select(static directory => (directory.Path, new Func<VolumeSize?>(() => Measure(directory))))
        );
        latest = [.. measured.OfType<VolumeSize>()];
    }

    private static VolumeSize? Measure(LogDirectory directory)
    {
        try
        {
            return new VolumeSize(directory, directory.FreeBytes, directory.TotalBytes);
        }
        catch (IOException)
        {
            return null;
        }
    }
}

/// <summary>Represents the size of a log directory's volume.</summary>
/// <param name="Directory">The log directory.</param>
/// <param name="FreeBytes">The free space.</param>
/// <param name="TotalBytes">The size of the volume.</param>
internal sealed record VolumeSize(LogDirectory Directory, long FreeBytes, long TotalBytes);
