using Moldau.Protocol.Transport;
using Moldau.Storage;

namespace Moldau.Broker.Recovery;

/// <summary>Runs the blocking steps of a repair.</summary>
internal static class DiskWork
{
    /// <summary>Runs work on the threads of a log's directory, and returns its result.</summary>
    public static Task<T> OnDiskOfAsync<T>(this IScheduler scheduler, PartitionLog log, Func<T> work) =>
        scheduler.ComputeOn(log.Directory.Path, work);
}
