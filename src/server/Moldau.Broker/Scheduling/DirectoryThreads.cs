using System.Collections.Concurrent;
using Moldau.Runtime;

namespace Moldau.Broker.Scheduling;

/// <summary>
/// Runs blocking work of requests on the threads of the log directory that it uses, and only some at a time. A disk that hangs stops the
/// requests that need it, and no others. Thread-safe.
/// </summary>
internal sealed class DirectoryThreads(IScheduler scheduler)
{
    /// <summary>
    /// Maximum number of threads of a log directory that an API uses at the same time. Its further requests wait. The threads for flushes
    /// of the directory are not among them, and the sum for all APIs is below
    /// <see cref="Runtime.TransportLimits.DeviceThreads"/>.
    /// </summary>
    private const int RequestThreadsPerDirectory = 8;

    private readonly ConcurrentDictionary<string, SemaphoreSlim> turns = new(StringComparer.Ordinal);

    /// <summary>Runs work.</summary>
    public async Task RunAsync(string directory, Action work)
    {
        SemaphoreSlim turn = turns.GetOrAdd(directory, static _ => new SemaphoreSlim(RequestThreadsPerDirectory));
        using SemaphoreHold held = await SemaphoreHold.TakeAsync(turn, CancellationToken.None);
        await scheduler.RunBlockingOn(directory, work);
    }
}
