using Moldau.Protocol.Transport;
using Moldau.Storage;

namespace Moldau.Broker.Recovery;

/// <summary>Runs the blocking steps of a repair.</summary>
internal static class DiskWork
{
    /// <summary>Runs work on the threads of a log's directory, and returns its result.</summary>
    public static async Task<T> OnDiskOfAsync<T>(this IScheduler scheduler, PartitionLog log, Func<T> work)
    {
        T result = default!;
        await scheduler.RunBlockingOn(log.Directory.Path, () => result = work());
        return result;
    }
}
