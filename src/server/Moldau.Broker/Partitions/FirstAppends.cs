using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Runs the flushes that precede the first appends to logs, several at a time. One after the other, those of some thousand new or recovered
/// logs would take longer than a producer waits, or a follower may lag.
/// </summary>
internal static class FirstAppends
{
    // A quarter of the threads of a directory, whose other flushes go on.
    private const int AtOnce = 16;

    /// <summary>Prepares those of the logs that need it, unless their disk hangs. Failures are left to the appends, which try again.</summary>
    public static async Task PrepareAsync(IScheduler scheduler, IEnumerable<PartitionLog> logs)
    {
        try
        {
            foreach (PartitionLog[] some in logs.Where(static log => log is { IsFirstAppendSlow: true, IsBlocked: false }).Chunk(AtOnce))
                await Task.WhenAll(Array.ConvertAll(some, log => scheduler.RunBlockingOn(log.Directory.Path, log.PrepareFirstAppend)));
        }
        catch (IOException)
        {
            // Each append reports its own failure.
        }
    }
}
